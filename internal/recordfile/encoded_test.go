package recordfile

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/schema"
)

// readEncoded reads a file of testdata with the schemas of its values and its keys, which may be "".
func readEncoded(t *testing.T, file, format, values, keys string) (*File, error) {
	t.Helper()
	var flags schema.Flags
	if values != "" {
		flags.Values = []string{"t=" + values}
	}
	if keys != "" {
		flags.Keys = []string{"t=" + keys}
	}
	set, err := schema.Load(flags, "testdata")
	if err != nil {
		t.Fatal(err)
	}
	return ReadWith("testdata/"+file, Options{Format: format, Schemas: set, Topic: "t"})
}

func TestEncodedFiles(t *testing.T) {
	for _, c := range []struct{ file, format, values, keys, want string }{
		{"kafka-ui-avro.json", "kafka-ui", "kinds.avsc", "", `o-1 {"id":"o-1","address":{"city":"Oslo"},"state":null,`},
		{"paid.jsonl", "", "two-events.avsc", "", ` {"id":"o-1","cents":499}|`},
		{"kcat-bare-protobuf.jsonl", "", "bare:order.proto", "long", `7 {"id":"o-1","cents":"499"}|-7 {"id":"o-2","cents":"-70000"}|`},
		{"kcat-int-keys.jsonl", "", "", "int", `7 {"id":"o-1","cents":499}|-7 {"id":"o-2","cents":-70000}|`},
	} {
		f, err := readEncoded(t, c.file, c.format, c.values, c.keys)
		if err != nil {
			t.Error(err)
			continue
		}
		got := ""
		for _, r := range f.Plain {
			got += string(r.Key) + " " + string(r.Value) + "|"
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.file, got, c.want)
		}
	}
}

func TestEncodedFileErrors(t *testing.T) {
	for _, c := range []struct{ file, format, values, want string }{
		{"rpk-avro.json", "rpk", "order.avsc", ":1: the value is binary, and the export has U+FFFD"},
		{"rpk-avro.json", "rpk", "", "kcat -J"},
		{"rpk-meta-only.json", "rpk", "", "without --meta-only"},
		{"null-price.jsonl", "", "double.avsc", "field price: null is not allowed"},
		{"kcat-bare-protobuf.jsonl", "", "order.proto", "put bare: before the file"},
	} {
		if _, err := readEncoded(t, c.file, c.format, c.values, ""); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.file, err, c.want)
		}
	}
}

func TestReplacedBytes(t *testing.T) {
	if _, err := Parse([]byte(`{"key": "\ufffd\ufffd\ufffd\ufffd", "value": "v"}`), Options{Format: "rpk"}); err == nil || !strings.Contains(err.Error(), "the key is binary") {
		t.Errorf("a negative int as the key: got %v", err)
	}
	for _, export := range []string{`{"value": "caf\ufffd\n"}`, `{"value": "v", "headers": [{"key": "h", "value": "\u0000\ufffd"}]}`} {
		if f, err := Parse([]byte(export), Options{Format: "rpk"}); err != nil || !strings.Contains(f.Note, "line 1 may differ") {
			t.Errorf("%s: got %+v, %v; want a note", export, f, err)
		}
	}
}

func TestListThatFitsItsSchema(t *testing.T) {
	for values, hasNote := range map[string]bool{"": true, "upload.proto:Upload": false} {
		if f, err := readEncoded(t, "upload.json", "", values, ""); err != nil || (f.Note != "") != hasNote {
			t.Errorf("with the schema %q: got %+v, %v", values, f, err)
		}
	}
}
