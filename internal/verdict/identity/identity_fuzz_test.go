package identity

import (
	"bytes"
	"testing"
)

// FuzzOf has the records that a service writes. Each has the same identity whenever it is read.
func FuzzOf(f *testing.F) {
	f.Add([]byte(`{"order": {"id": "o-1"}}`))
	f.Add([]byte("\x00\x00\x00\x00\x01" + `{"order": {"id": 1e3}, "order.id": null}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, id := range []Identity{Key, Value, "header=id", "field=order.id"} {
			value := bytes.Clone(data)
			first, _ := id.Of(value, value, []Header{{Key: "id", Value: value}})
			if again, _ := id.Of(value, value, []Header{{Key: "id", Value: value}}); !bytes.Equal(first, again) || !bytes.Equal(value, data) {
				t.Errorf("%s: got %q and %q, and the record became %q", id, first, again, value)
			}
		}
	})
}
