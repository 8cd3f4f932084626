package schema

import (
	"encoding/hex"
	"strings"
	"testing"
)

const (
	avroPrice  = `{"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 2}`
	avroState  = `{"type": "enum", "name": "shop.State", "symbols": ["NEW", "PAID"], "default": "NEW"}`
	avroEvents = `[
		{"type": "record", "name": "shop.Placed", "fields": [{"name": "n", "type": "int"}]},
		{"type": "record", "name": "shop.Named", "fields": [{"name": "n", "type": "string"}]},
		{"type": "record", "name": "shop.Paid", "fields": [{"name": "n", "type": "int"}, {"name": "price", "type": ` + avroPrice + `}]},
		{"type": "record", "name": "shop.Wrapped", "fields": [{"name": "Named", "type": "int"}]}]`
)

func encodeAvro(t *testing.T, schema, in string) (string, error) {
	t.Helper()
	encoded, _, err := mustLoad(t, writeFiles(t, "s.avsc", schema), "t=bare:s.avsc").Encode("t", false, []byte(in))
	return hex.EncodeToString(encoded), err
}

func TestAvroFromPlain(t *testing.T) {
	for _, c := range []struct{ schema, in, hex string }{
		{avroEvents, `{"n": 1}`, "0002"},
		{avroEvents, `{"n": "a"}`, "020261"},
		{avroEvents, `{"n": 1, "price": "4.99"}`, "04020401f3"},
		{avroEvents, `{"Named": {"n": "a"}}`, "020261"},
		{avroEvents, `{"Named": 1}`, "0602"},
		{`["null", ` + avroState + `]`, `{"State": "PAID"}`, "0202"},
		{`["null", ` + avroState + `, "string"]`, `"x"`, "040278"},
		{`["null", "double", "string"]`, `"NaN"`, "04064e614e"},
		{`["null", "double"]`, `null`, "00"},
		{`["null", "double"]`, `"Infinity"`, "02000000000000f07f"},
		{`["int", "long"]`, `4294967296`, "028080808020"},
		{`["null", {"type": "int", "logicalType": "date"}]`, `{"int.date": "1970-01-02"}`, "0202"},
		{`{"type": "int", "logicalType": "time-millis"}`, `"00:00:01.5"`, "b817"},
		{`{"type": "long", "logicalType": "time-micros"}`, `"00:01"`, "809c9c39"},
		{`{"type": "long", "logicalType": "local-timestamp-millis"}`, `"1970-01-01T00:01"`, "c0a907"},
		{`{"type": "long", "logicalType": "timestamp-millis"}`, `"1970-01-01T01:01+01:00"`, "c0a907"},
		{avroPrice, `"1E+1"`, "0403e8"},
		{avroPrice, `4.9900`, "0401f3"},
		{avroPrice, `-9999999999.99`, "0cff172b5af001"},
		{avroPrice, `0.00e99`, "0200"},
	} {
		if got, err := encodeAvro(t, c.schema, c.in); err != nil || got != c.hex {
			t.Errorf("%s as %.60s: got %s, %v; want %s", c.in, c.schema, got, err, c.hex)
		}
	}
}

func TestAvroFromPlainErrors(t *testing.T) {
	const digits = "precision 12 and scale 2 has at most 10 digits before the point and 2 after it"
	for _, c := range []struct{ schema, in, want string }{
		{`"float"`, `null`, "null is not allowed"},
		{`["null", "double"]`, `{"double": null}`, "null is not allowed"},
		{`["double", "string"]`, `null`, "null is not allowed"},
		{`{"type": "array", "items": "double"}`, `[1, null]`, "null is not allowed"},
		{`{"type": "map", "values": "double"}`, `{"a": null}`, "null is not allowed"},
		{`"float"`, `1e39`, "too large for a float"},
		{`["null", "double"]`, `1e999`, "too large for a double"},
		{avroState, `"PAYED"`, "want NEW or PAID"},
		{avroPrice, `"4,99"`, "invalid decimal"},
		{avroPrice, `"$4.99"`, "invalid decimal"},
		{avroPrice, `""`, "invalid decimal"},
		{avroPrice, `4.999`, digits},
		{avroPrice, `1e999999999999`, digits},
		{`["null", ` + avroPrice + `]`, `10000000000`, digits},
		{avroEvents, `{"n": 1, "price": 0.001}`, "field price: a decimal"},
		{avroEvents, `{"n": 1, "price": 1, "prize": 1}`, "prize"},
		{avroEvents, `{"n": 1, "price": 1, "rebate": 1, "coupon": 1}`, `no fields "coupon", "rebate"`},
		{`["null", {"type": "int", "logicalType": "date"}]`, `"31.12.2026"`, `invalid date: want a number, or text such as "2026-12-31"`},
	} {
		schema, in := `{"type": "record", "name": "R", "fields": [{"name": "f", "type": `+c.schema+`}]}`, `{"f": `+c.in+`}`
		got, err := encodeAvro(t, schema, in)
		if want := strings.Replace(c.want, "field ", "field f.", 1); err == nil || !strings.Contains(err.Error(), "field f") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s as %.60s: got %s, %v; want %s", c.in, c.schema, got, err, want)
		}
	}
}

func TestAvroTypesOfOtherFiles(t *testing.T) {
	const line = `{"sku":"a"}`
	for file, value := range map[string]string{
		"order.avsc": `{"id":"o-1","lines":[` + line + `]}`,
		"map.avsc":   `{"lines":{"a":` + line + `}}`,
		"field.avsc": `{"line":` + line + `}`,
		"union.avsc": `{"line":` + line + `}`,
	} {
		s := mustLoad(t, "testdata/several", "t="+file)
		encoded, _, err := s.Encode("t", false, []byte(value))
		if got, _ := NewRegistry(s).Decode("t", false, encoded); err != nil || string(got) != value {
			t.Errorf("%s: got %s, %v", file, got, err)
		}
	}
	t.Run("in a list of types", func(t *testing.T) {
		mustLoad(t, writeFiles(t, "events.avsc", avroEvents, "log.avsc", `{"type": "array", "items": ["shop.Paid", "shop.Named"]}`), "t=log.avsc")
	})
	t.Run("in a broken file", func(t *testing.T) {
		_, err := Load(Flags{Values: []string{"t=a.avsc"}}, writeFiles(t, "a.avsc", `["B"]`, "b.avsc", "{\n,"))
		if err == nil || !strings.Contains(err.Error(), "b.avsc:2: invalid JSON") {
			t.Errorf("got %v", err)
		}
	})
}
