package recordfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/schema"
)

func TestExports(t *testing.T) {
	for _, c := range []struct{ format, file, want string }{
		{"rpk", "{\n" + `"topic": "t", "key": "o-1", "value": "{\"n\": 1}", "headers": [{"key": "h", "value": "1"}], "timestamp": 1000, "partition": 2, "offset": 0` + "\n}\n" +
			"{\n" + `"topic": "t", "key": "o-2", "timestamp": 2000, "partition": 0, "offset": 1` + "\n}\n",
			`1 1000 partition 2 offset 0 key o-1 h=1: {"n": 1}|4 2000 partition 0 offset 0 key o-2: null`},
		{"kafka-ui", "{\n" + `"Value": "v", "Offset": 7, "Key": "o-1", "Partition": 1, "Headers": {"h": "1"}, "Timestamp": "1970-01-01T00:00:01.000Z"` + "\n}",
			`1 1000 partition 1 offset 0 key o-1 h=1: v`},
		{"kafka-ui", `[{"Value": {"n": 1}, "Offset": 7, "Key": null, "Partition": 1, "Headers": {}, "Timestamp": "1000"}]`, `1 1000 partition 1 offset 0: {"n": 1}`},
		{"console", "o-1\t{\"n\": 1}\n\nnull\tnull\nv\nProcessed a total of 3 messages\n",
			`1 0 partition -1 offset 0 key o-1: {"n": 1}|3 0 partition -1 offset 0: null|4 0 partition -1 offset 0: v`},
		{"console", "CreateTime:1000\tPartition:1\tOffset:7\th:1,i:a,b\to-1\t{}\nNO_TIMESTAMP\tNO_HEADERS\to-2\ta\tb",
			`1 1000 partition 1 offset 0 key o-1 h=1 i=a,b: {}|2 0 partition -1 offset 0 key o-2: "a\tb"`},
		{"console", "type:paid,by:shop\t{}\nNO_HEADERS\t{}", `1 0 partition -1 offset 0 type=paid by=shop: {}|2 0 partition -1 offset 0: {}`},
		{"console", "order:1\t{}\norder:2\tNO_HEADERS", `1 0 partition -1 offset 0 key order:1: {}|2 0 partition -1 offset 0 key order:2: NO_HEADERS`},
		{"control-center", `[{"topic": "t", "partition": 1, "offset": 7, "timestamp": 1000, "timestampType": "CREATE_TIME", ` +
			`"headers": [{"key": "h", "stringValue": "1"}, {"key": "i", "stringValue": null}], "key": "o-1", "value": {"n": 1}, "__confluent_index": 0}]`,
			`1 1000 partition 1 offset 0 key o-1 h=1 i=null: {"n": 1}`},
		{"redpanda-console", redpandaExport(`"key": {"payload": "o-1", "encoding": "text"}, "value": {"payload": {"n": 1}, "encoding": "json"}, "headers": [` +
			`{"key": "h", "value": {"payload": "\"a\"", "encoding": "text", "size": 1}}, {"key": "i", "value": {"payload": "\"b\"", "encoding": "text", "size": 3}}]`),
			`1 1000 partition 1 offset 0 key o-1 h=a i="b": {"n": 1}`},
		{"redpanda-console", redpandaExport(`"key": {"payload": "", "encoding": "null"}, "value": {"payload": "?", "rawPayload": "AP8=", "encoding": "binary"}`),
			`1 1000 partition 1 offset 0: "\x00\xff"`},
	} {
		f, err := Parse([]byte(c.file), Options{Format: c.format})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for i, r := range f.Records {
			got = append(got, fmt.Sprint(f.Lines[i], max(r.Timestamp.UnixMilli(), 0), r))
		}
		if strings.Join(got, "|") != c.want || f.Note != "" {
			t.Errorf("%s: got %s, note %q\nwant %s", c.format, strings.Join(got, "|"), f.Note, c.want)
		}
		if f, err = Parse([]byte(c.file), Options{}); err != nil || f.Whole || !strings.HasSuffix(f.Note, "--input-format "+c.format) {
			t.Errorf("%s without the format: got %+v, %v", c.format, f, err)
		}
	}
}

func redpandaExport(fields string) string {
	return `[{"partitionID": 1, "offset": 7, "timestamp": 1000, ` + fields + `}]`
}

func TestRedpandaConsole(t *testing.T) {
	for file, want := range map[string]string{
		redpandaExport(`"value": {"payload": 7, "encoding": "uint"}`):                   "Include raw data",
		redpandaExport(`"value": {"payload": {}, "encoding": "avro"}`):                  "--schema",
		redpandaExport(`"value": {"payload": "", "encoding": "json", "size": 2000000}`): "too large",
		`{"partition": 1, "offset": 7, "value": "v"}`:                                   "not a message of Redpanda Console",
	} {
		if _, err := Parse([]byte(file), Options{Format: "redpanda-console"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
	f, err := Parse([]byte(redpandaExport(`"value": {"payload": 7}`)), Options{Format: "rpk"})
	if err != nil || string(f.Records[0].Value) != `{"payload": 7}` || !strings.HasSuffix(f.Note, "--input-format redpanda-console") {
		t.Errorf("as an export of rpk: got %+v, %v", f, err)
	}
}

func TestExportErrors(t *testing.T) {
	if _, err := Parse([]byte("\n"+`{"id": 1}`), Options{Format: "rpk"}); err == nil || !strings.HasPrefix(err.Error(), "line 2: not an exported record") {
		t.Errorf("a value as an export: got %v", err)
	}
	if _, err := Parse([]byte(`{"Value": "v", "Offset": "7"}`), Options{Format: "kafka-ui"}); err == nil || err.Error() != `line 1: unexpected string in "offset": want a whole number` {
		t.Errorf("a wrong type: got %v", err)
	}
	if _, err := Parse([]byte("o-1\t{\"id\": 1}"), Options{Key: "id"}); err == nil || !strings.HasSuffix(err.Error(), "--input-format console") {
		t.Errorf("an export as a value: got %v", err)
	}
	if _, err := ReadWith("orders.json", Options{Format: "kcat"}); err == nil || !strings.HasSuffix(err.Error(), "want rpk, kafka-ui, redpanda-console, control-center or console") {
		t.Errorf("an unknown format: got %v", err)
	}
}

func TestSchemas(t *testing.T) {
	dir := t.TempDir()
	const order = `{"type": "record", "name": "Order", "fields": [{"name": "id", "type": ["null", "int"]}]}`
	if err := os.WriteFile(filepath.Join(dir, "order.avsc"), []byte(order), 0o600); err != nil {
		t.Fatal(err)
	}
	set, err := schema.Load(schema.Flags{Values: []string{"orders=order.avsc"}, Keys: []string{"orders=short"}}, dir)
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Key: "id", Schemas: set, Topic: "orders"}
	f, err := Parse([]byte("\n"+`{"id": {"int": 3}}`), o)
	if err != nil {
		t.Fatal(err)
	}
	got := []string{string(f.Records[0].Key), string(f.Records[0].Value), string(f.Plain[0].Key), string(f.Plain[0].Value)}
	if want := []string{"\x00\x03", "\x00\x00\x00\x00\x01\x02\x06", "3", `{"id":3}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	decoded := redpandaExport(`"value": {"payload": {"id": 3}, "encoding": "avro"}`)
	if f, err = Parse([]byte(decoded), Options{Format: "redpanda-console", Schemas: set, Topic: "orders"}); err != nil || string(f.Records[0].Value) != got[1] {
		t.Errorf("Avro that Redpanda Console has decoded: got %+v, %v", f, err)
	}
	if f, err = Parse([]byte(`{"id": 1}`), Options{Schemas: set, Topic: "order"}); err != nil || !strings.Contains(f.Note, `is for topic "orders"`) {
		t.Errorf("a misspelt topic: got %+v, %v", f, err)
	}
	if f, err = Parse([]byte(`[{"key": 1, "value": null}]`), Options{Schemas: set, Topic: "orders"}); err != nil || f.Records[0].Value != nil {
		t.Errorf("a tombstone: got %+v, %v", f, err)
	}
	if _, err = Parse([]byte(`{"id": 1}`+"\n"+`{"id": "x"}`), o); err == nil || !strings.HasPrefix(err.Error(), "line 2: the value does not fit order.avsc: field id: ") {
		t.Errorf("a value that does not fit: got %v", err)
	}
}
