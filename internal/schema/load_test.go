package schema

import (
	"encoding/binary"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/sr"
)

// registered returns the names and the texts of a subject's schema and of all that it refers to.
func registered(r *Registry, subject string) (names, texts []string) {
	_, _, got := call(r, "GET", "/subjects/"+url.PathEscape(subject)+"/versions/latest", nil)
	texts = []string{got.Schema.Schema}
	for _, ref := range got.References {
		innerNames, innerTexts := registered(r, ref.Subject)
		names, texts = append(append(names, ref.Name), innerNames...), append(texts, innerTexts...)
	}
	return names, texts
}

func TestJSONSchemaReferences(t *testing.T) {
	names, texts := registered(NewRegistry(mustLoad(t, "testdata/json", "t=ref-order.json")), "t-value")
	if !slices.Equal(names, []string{"customer.json"}) || !strings.Contains(texts[1], `"Customer"`) {
		t.Errorf("got %q, %q", names, texts)
	}
	dir := writeFiles(t,
		"order.json", `{"anyOf": [{"$ref": "common/a.json#/$defs/x"}, {"$ref": "common/a.json"}, {"$ref": "#/anyOf/0"}, {"$ref": "urn:b"}, {"$ref": "an-id"}]}`,
		"common/a.json", `{"anyOf": [{"$ref": "b.json"}, {"$ref": "../order.json"}]}`,
		"common/b.json", `{"type": "string"}`)
	if names, _ := registered(NewRegistry(mustLoad(t, dir, "t=order.json")), "t-value"); !slices.Equal(names, []string{"common/a.json", "common/b.json"}) {
		t.Errorf("got %q", names)
	}
}

// TestLookUpAsSaved has a client that sends the file as it is on the disk.
func TestLookUpAsSaved(t *testing.T) {
	for file, s := range map[string]sr.Schema{
		"a.avsc":  {Schema: "{\r\n\"type\": \"string\"\r\n}\r\n"},
		"a.json":  {Type: sr.TypeJSON, Schema: "{\r\n\"type\": \"object\"\r\n}\r\n"},
		"a.proto": {Type: sr.TypeProtobuf, Schema: "\ufeffsyntax = 'proto3'; // a\r\nmessage A {}\r\n"},
	} {
		r := NewRegistry(mustLoad(t, writeFiles(t, file, s.Schema), "t="+file))
		if _, body, got := call(r, "POST", "/subjects/t-value", &s); got.ID != 1 {
			t.Errorf("%s: got %s", file, body)
		}
	}
}

func TestLoadAsSaved(t *testing.T) {
	asUTF16 := func(order binary.AppendByteOrder, mark string) func(string) string {
		return func(s string) string {
			var b []byte
			for _, u := range utf16.Encode([]rune(mark + strings.ReplaceAll(s, "\n", "\r\n"))) {
				b = order.AppendUint16(b, u)
			}
			return string(b)
		}
	}
	load := func(save func(string) string) (all []string) {
		dir := writeFiles(t,
			"a.avsc", save("/* a {\n© license */ // it's\n"+`{"type": "record", "name": "A", "doc": "é \" //",`+"\n"+`"fields": [{"name": "n", "type": "B"}]}`),
			"b.avsc", save("// ©\n"+`{"type": "enum", "name": "B", "doc": "é", "symbols": ["X"]}`+"\n"),
			"a.json", save(`{"title": "é",`+"\n"+`"properties": {"n": {"$ref": "b.json"}}}`+"\n"),
			"b.json", save(`{"title": "é"}`+"\n"),
			"a.proto", save("syntax = 'proto3'; // ©\nimport 'b.proto';\nmessage A { B n = 1; }"),
			"b.proto", save("syntax = 'proto3'; // ©\nenum B { X = 0; }\n"))
		s := mustLoad(t, dir, "avro=a.avsc", "json=a.json", "proto=a.proto")
		for _, topic := range s.Topics() {
			encoded, plain, err := s.Encode(topic, false, []byte(`{"n": "X"}`))
			if err != nil || string(plain) != `{"n":"X"}` {
				t.Errorf("%s: got %s, %v", topic, plain, err)
			}
			_, texts := registered(NewRegistry(s), topic+"-value")
			all = append(all, fmt.Sprintf("%x %s", encoded, strings.Fields(strings.Join(texts, " "))))
		}
		return all
	}
	want := load(func(s string) string { return s })
	for name, save := range map[string]func(string) string{
		"a byte order mark":        func(s string) string { return "\ufeff" + s },
		"CRLF":                     func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"CR":                       func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
		"comments in Windows-1252": func(s string) string { return strings.ReplaceAll(s, "©", "\xa9") },
		"UTF-16":                   asUTF16(binary.LittleEndian, "\ufeff"),
		"big-endian UTF-16":        asUTF16(binary.BigEndian, "\ufeff"),
	} {
		if got := load(save); !slices.Equal(got, want) {
			t.Errorf("%s: got %s\nwant %s", name, got, want)
		}
	}
}
