package recordfile

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"pgregory.net/rapid"
)

const (
	printed = `{"partition":2,"offset":7,"time":"2026-01-02T03:04:05.123Z","key":"k","value":{"base64":"Yf8="},"headers":[{"key":"a","value":"1"},{"key":"b","value":null}]}`
	kcat    = `{"topic":"o","partition":2,"offset":7,"tstype":"create","ts":1767323045123,"broker":1,"headers":["a","1","b",null],"key":"k","payload":"a` + "\xff" + `"}`
	// Both of them, as describe prints them.
	described = `partition 2 offset 0 key k a=1 b=null: "a\xff" at 2026-01-02T03:04:05.123Z`
)

func describe(records []readback.Record) string {
	var all []string
	for _, r := range records {
		s := strings.TrimPrefix(strings.TrimPrefix(r.String(), "partition -1 offset 0"), ": ")
		if !r.Timestamp.IsZero() {
			s += " at " + r.Timestamp.UTC().Format(time.RFC3339Nano)
		}
		all = append(all, s)
	}
	return strings.Join(all, " | ")
}

func TestParse(t *testing.T) {
	for _, c := range []struct {
		name, file, want string
		whole            bool
		note             string
	}{
		{name: "empty", file: " \n\n"},
		{name: "text", file: "a b\n\n  c \n[INFO] d", want: "a b |   c  | [INFO] d"},
		{name: "log lines", file: "[INFO] a\n[WARN] b\n", want: "[INFO] a | [WARN] b"},
		{name: "JSON lines", file: `{"b": 1.0,  "a": "\u00fc"}` + "\n7\n", want: `{"b": 1.0,  "a": "\u00fc"} | 7`},
		{name: "lists as values", file: "[{\"a\":1}]\n[{\"a\":2}]", want: `[{"a":1}] | [{"a":2}]`},
		{name: "a broken line on purpose", file: "{\"id\":1\n{\"id\":2}", want: `{"id":1 | {"id":2}`, note: "line 1 is not JSON"},
		{name: "a comment before a list", file: "// orders\n[\n]", want: "// orders | [ | ]", note: "line 1 is not JSON"},
		{name: "orders with a value", file: `{"id":1,"key":"a","value":9}`, want: `{"id":1,"key":"a","value":9}`},
		{name: "orders with only a key and a value", file: `{"key":"a","value":9}`, want: `{"key":"a","value":9}`, note: "put them in a list"},
		{
			name: "readings with the fields of a record", file: `{"disk":"a","partition":1,"offset":2,"time":3,"value":4}`,
			want: `{"disk":"a","partition":1,"offset":2,"time":3,"value":4}`, note: "fields that a whole record does not have",
		},
		{name: "indented objects", file: "{\n  \"a\": \"x y\"\n}\n{\"a\": 2,\n \"b\": 3}\n", want: `{"a":"x y"} | {"a":2,"b":3}`},
		{name: "a list of orders", file: "[\n {\"id\": 1},\n {\"id\":\n 2}\n]", want: `{"id": 1} | {"id":2}`, note: "each element"},
		{name: "an empty list", file: "[]\n"},
		{name: "a list of records", file: `[{"key":"a","value":{"id":1}}]`, want: ` key a: {"id":1}`, whole: true, note: "whole records"},
		{name: "GET /records", file: "[" + printed + ",\n" + printed + "]\n", want: described + " | " + described, whole: true},
		{name: "fencepost records", file: printed + "\n" + `{"value":"more"}`, want: described + " | more", whole: true},
		{name: "kcat", file: kcat + "\n", want: described, whole: true},
		{name: "a tombstone of kcat", file: `{"partition":0,"offset":1,"ts":-1,"key":"k","payload":null}`, want: "partition 0 offset 0 key k: null", whole: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, file := range savedAs(c.file) {
				f, err := Parse([]byte(file), Options{})
				if err != nil {
					t.Fatalf("%q: %v", file, err)
				}
				if got := describe(f.Records); got != c.want || f.Whole != c.whole || !strings.Contains(f.Note, c.note) || (f.Note == "") != (c.note == "") {
					t.Errorf("%q: got %s, whole %t, note %q", file, got, f.Whole, f.Note)
				}
			}
		})
	}
}

// savedAs returns a file as several editors save it.
func savedAs(file string) []string {
	all := []string{file, "\ufeff" + strings.ReplaceAll(file, "\n", "\r\n"), strings.ReplaceAll(file, "\n", "\r")}
	if strings.Contains(file, "\xff") {
		return all
	}
	var wide []byte
	for _, u := range utf16.Encode([]rune(all[1])) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	return append(all, string(wide))
}

func TestParseErrors(t *testing.T) {
	for file, want := range map[string]string{
		"a\n\nM\xfcller":                           "line 3: the text is not UTF-8: save it as UTF-8",
		"[\n{\"a\":\n\"M\xfcller\"}]":              "line 3: the text is not UTF-8: save it as UTF-8",
		printed + "\n" + `{"id":1}`:                `line 2: unknown field "id": want key, value, headers, partition or time; the file begins with a whole record, so all must be`,
		printed + "\n" + `{"key":"a"}`:             `line 2: no field "value"; the file begins with a whole record, so all must be`,
		printed + "\n" + printed + printed:         "line 2: there is more text after the record; the file begins with a whole record, so all must be",
		"% Reached the end\n" + printed:            "line 2: a whole record, but the file begins with a value: want one kind in a file",
		"[" + printed + ",\n" + printed + ",\n":    "line 2: invalid JSON: the text ends too early",
		"[" + printed + "]\n[" + printed + "]\n":   "line 2: there is more text after the list",
		"[\n{\"a\":1},\n{\"a\":2},\n{\"a\":\nx}]":  "line 5: invalid JSON: invalid character 'x' looking for beginning of value",
		"[\n{\"a\":1}\n{\"a\":2}]":                 "line 3: invalid JSON: invalid character '{' after array element",
		"{\n\"a\":1}\n{\"a\":\n2,\n}":              "line 5: invalid JSON: invalid character '}' looking for beginning of object key string",
		"[\n{“a”:1}]":                              "line 2: invalid JSON: invalid character '“' looking for beginning of object key string",
		"{\n\"a\":1}\n}":                           "line 3: invalid JSON: a closing bracket without an opening one",
		kcat[:len(kcat)-1] + `,"key_schema_id":1}`: "line 1: kcat has turned this record from Avro into JSON: print the topic without -s, to keep its bytes",
		strings.Repeat("a\n", MaxRecords+1):        "more than 5000000 records",
	} {
		if _, err := Parse([]byte(file), Options{}); err == nil || err.Error() != want {
			t.Errorf("%.80q: got %v, want %s", file, err, want)
		}
	}
}

func TestKeyField(t *testing.T) {
	f, err := Parse([]byte(`{"order":{"id":"o-1"}}`+"\n"+`{"order.id":12345678901234567890}`), Options{Key: "order.id"})
	if err != nil || string(f.Records[0].Key) != "o-1" || string(f.Records[1].Key) != "12345678901234567890" {
		t.Errorf("got %+v, %v", f, err)
	}
	for file, want := range map[string]string{
		`{"id":1}` + "\n" + `{"ID":2}`: `line 2: the value has no field "id" for the key`,
		"an order":                     `line 1: the value is not a JSON object, so it has no field "id" for the key`,
	} {
		if _, err := Parse([]byte(file), Options{Key: "id"}); err == nil || err.Error() != want {
			t.Errorf("%s: got %v", file, err)
		}
	}
}

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "orders.jsonl")
	read := func(content string) (*File, error) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadWith(path, Options{})
	}
	if _, err := read("a\nM\xfcller"); err == nil || !strings.HasPrefix(err.Error(), path+":2: ") {
		t.Errorf("got %v", err)
	}
	if f, err := read(`{"value":1}`); err != nil || !strings.HasPrefix(f.Note, path+": ") {
		t.Errorf("got %+v, %v", f, err)
	}
	if !tier.Runs(tier.EndToEnd) {
		return
	}
	const many = 1_000_000
	if f, err := read(strings.Repeat(`{"id":1}`+"\n", many)); err != nil || len(f.Records) != many {
		t.Errorf("a large file: %v", err)
	}
}

func TestParseBody(t *testing.T) {
	deep := strings.Repeat("[", 30_000)
	tooDeep := json.Unmarshal([]byte(deep), new(any)) // its words depend on the version of Go
	for body, want := range map[string]string{
		`null`:                           "",
		`[{}, {"Value": "a"}]`:           "null | a",
		"{\"value\":\"a\"}\n{\"key\":7}": "a |  key 7: null",
		`[{"value": {"id": 1}}]`:         `{"id": 1}`,
		`{"value": {"base64": "YQ==", "name": "a"}}`:                                   `{"base64": "YQ==", "name": "a"}`,
		`[{"value": "\ud83d\ude42\/\u00fc"}]`:                                          "🙂/ü",
		`[{"headers": {"b": "1", "a": 2, "b": null}}]`:                                 " b=1 a=2 b=null: null",
		`[{"partition": -2, "time": null, "headers": null}]`:                           "null",
		`{"time": "2026-01-02 04:04:05.5+01:00"} {"time": "2026-01-02T03:04:05+0000"}`: "null at 2026-01-02T03:04:05.5Z | null at 2026-01-02T03:04:05Z",

		kcat: described,

		"":                                 "there is no text",
		`[{"value":"a"}]` + "\n" + `[{}]`:  "line 2: there is more text after the list",
		"[{},\n{\"value\":\"M\xfcller\"}]": "line 2: the text is not UTF-8: save it as UTF-8",
		"{\"payload\":\"M\xfcller\"}":      "line 1: the text is not UTF-8: save it as UTF-8",
		`["a"]`:                            "line 1: record 1: unexpected string: want a JSON object",
		`[{}, {"valeu": 1}]`:               `line 1: record 2: unknown field "valeu": want key, value, headers, partition or time`,
		`[{"partition": "1"}]`:             `line 1: record 1: unexpected string in "partition": want a whole number`,
		`[{"time": 5}]`:                    `line 1: record 1: invalid time: want a time with its zone, such as "2026-01-02T03:04:05Z"`,
		`[{"value": {"base64": "!"}}]`:     `line 1: record 1: invalid value: "base64" is not base64`,
		`[{"key": "\ud83d"}]`:              `line 1: record 1: invalid key: \ud83d is half of a surrogate pair: want text, or {"base64": "..."}`,
		`[{"headers": ["a"]}]`:             "line 1: record 1: invalid headers: " + errHeaders.Error(),
		`[{"headers": [{"id": "1"}]}]`:     "line 1: record 1: invalid headers: " + errHeaders.Error(),
		`[{"value": "a", "payload": "b"}]`: `line 1: record 1: both "value" and "payload": want one of them`,
		deep:                               "line 1: invalid JSON: " + tooDeep.Error(),
	} {
		records, err := ParseBody([]byte(body))
		got := describe(records)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%.80s: got %s, want %s", body, got, want)
		}
	}
}

func TestPrintedRecordsAreReadBack(t *testing.T) {
	bytes := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()), rapid.Map(rapid.String(), func(s string) []byte { return []byte(s) }))
	tier.Check(t, func(t *rapid.T) {
		want := readback.Record{
			Partition: rapid.Int32Min(0).Draw(t, "partition"), Timestamp: time.UnixMilli(rapid.Int64Range(0, 1<<42).Draw(t, "time")).UTC(),
			Key: bytes.Draw(t, "key"), Value: bytes.Draw(t, "value"),
			Headers: []readback.Header{{Key: rapid.String().Draw(t, "name"), Value: bytes.Draw(t, "header")}},
		}
		line, _ := json.Marshal(want)
		if f, err := Parse(line, Options{}); err != nil || !reflect.DeepEqual(f.Records, []readback.Record{want}) {
			t.Fatalf("%s: got %+v, %v", line, f, err)
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{printed, kcat, "[" + printed + "]", "a\nb", "{\n\"a\":{\"b\":\"\\ud83d\\ude42\"}}", `[{"headers":{"a":1}}]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data string) {
		_, _ = Parse([]byte(data), Options{Key: "a.b"})
		_, _ = Parse([]byte(data), Options{})
		records, _ := ParseBody([]byte(data))
		for _, r := range records {
			all := fmt.Sprintf("%s %s %s", r.Key, r.Value, r.Headers)
			if strings.Contains(all, "\ufffd") && !strings.ContainsAny(data, "\ufffd\x00") && !strings.Contains(strings.ToLower(data), "fffd") && !strings.Contains(strings.ToLower(data), "base64") {
				t.Errorf("U+FFFD in %q", all)
			}
		}
	})
}
