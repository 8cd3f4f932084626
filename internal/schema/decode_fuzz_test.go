package schema

import (
	"bytes"
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// fuzzedSchemas have each kind of type, and nest themselves.
var fuzzedSchemas = map[string]string{
	"all.proto": `syntax = "proto3"; import "google/protobuf/any.proto"; import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
		message All {
			string id = 1; repeated sint64 counts = 2; map<string, All> children = 3; bytes blob = 4; double price = 5; Kind kind = 6;
			google.protobuf.Any any = 7; google.protobuf.Timestamp at = 8; google.protobuf.Value value = 9; oneof one { Line line = 10; bool none = 11; }
			enum Kind { NEW = 0; }
			message Line { message Part { fixed32 n = 1; } Part part = 1; }
		}`,
	"all.avsc": `{"type": "record", "name": "All", "fields": [
		{"name": "id", "type": "string"},
		{"name": "items", "type": {"type": "array", "items": ["null", "All", "double", "float", "boolean", "bytes",
			{"type": "map", "values": "long"}, {"type": "enum", "name": "Kind", "symbols": ["NEW"]},
			{"type": "fixed", "name": "Span", "size": 12, "logicalType": "duration"},
			{"type": "fixed", "name": "Money", "size": 2, "logicalType": "decimal", "precision": 4, "scale": 2},
			{"type": "long", "logicalType": "timestamp-micros"}, {"type": "int", "logicalType": "date"}, {"type": "string", "logicalType": "uuid"}]}}]}`,
	"all.json": `{"type": "object"}`,
}

func fuzzedSet(f *testing.F) *Set {
	dir := f.TempDir()
	for name, content := range fuzzedSchemas {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			f.Fatal(err)
		}
	}
	s, err := Load(Flags{Values: []string{
		"proto=all.proto:All", "avro=all.avsc", "json=all.json", "bare-proto=bare:all.proto:All", "bare-avro=bare:all.avsc", "short=short", "double=double",
	}}, dir)
	if err != nil {
		f.Fatal(err)
	}
	return s
}

// FuzzDecode has the records that a service writes: with the id of each schema, with any framing, and with the framing in a header.
func FuzzDecode(f *testing.F) {
	s := fuzzedSet(f)
	for topic, plain := range map[string]string{
		"bare-proto": `{"id": "o-001", "counts": [1], "children": {"a": {"line": {"part": {"n": 1}}}}, "at": "2026-01-01T00:00:00Z", "value": {"a": [1]}}`,
		"bare-avro":  `{"id": "o-001", "items": [null, {"double": 1.5}, {"map": {"a": 1}}, {"All": {"id": "", "items": []}}]}`,
	} {
		data, _, err := s.Encode(topic, false, []byte(plain))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Add([]byte("\x06\x00\x00\x00\x0d\x01\x00\x00\x00"))
	f.Add([]byte(`{"id": "o-001"}`))
	r := NewRegistry(s)
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, b := range s.all() {
			framing, _ := header.AppendEncode(nil, b.id, nil)
			for _, value := range [][]byte{data, slices.Concat(framing, data)} {
				plain, ok := r.Decode(b.topic, false, value)
				if again, _ := r.Decode(b.topic, false, value); ok && (!json.Valid(plain) || !bytes.Equal(plain, again)) {
					t.Errorf("%s: got %q, and then %q", b.topic, plain, again)
				}
			}
		}
		r.DecodeRecord("proto", readback.Record{Value: data, Headers: []readback.Header{{Key: "__value_schema_id", Value: data}}})
	})
}

// FuzzServe has the requests that a service sends to the registry.
func FuzzServe(f *testing.F) {
	s := fuzzedSet(f)
	f.Add(byte(0), "/schemas/ids/1", "format=serialized", []byte(nil))
	f.Add(byte(0), "/subjects/proto-value/versions/latest", "deleted=true", []byte(nil))
	f.Add(byte(1), "/subjects/avro-value", "normalize=true", []byte(`{"schema": "\"string\""}`))
	f.Add(byte(1), "/subjects/a/versions", "", []byte(`{"schema": "\"All\"", "references": [{"name": "All", "subject": "avro-value", "version": 1}]}`))
	f.Add(byte(1), "/compatibility/subjects/proto-value/versions/1", "", []byte(`{"schemaType": "PROTOBUF", "schema": "message A {}"}`))
	f.Add(byte(2), "/config/a", "", []byte(`{"compatibility": "NONE"}`))
	f.Add(byte(3), "/subjects/avro-value", "permanent=true", []byte(nil))
	f.Fuzz(func(t *testing.T, method byte, path, query string, body []byte) {
		request := httptest.NewRequest([]string{"GET", "POST", "PUT", "DELETE"}[method%4], "/", bytes.NewReader(body))
		request.URL.Path, request.URL.RawQuery = path, query
		response := httptest.NewRecorder()
		if NewRegistry(s).ServeHTTP(response, request); response.Code == 200 && response.Body.Len() == 0 {
			t.Error("the response is empty")
		}
	})
}
