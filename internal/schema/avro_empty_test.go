package schema

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"
)

func TestEmptyItems(t *testing.T) {
	arrays := func(n int) []byte { // with one item each
		return append(append(binary.AppendVarint(nil, int64(n)), bytes.Repeat([]byte{2, 0}, n)...), 0)
	}
	for _, items := range []string{
		`"null"`,
		`{"type": "record", "name": "a", "fields": [{"name": "b", "type": {"type": "fixed", "name": "c", "size": 0}}, {"name": "d", "type": "c"}]}`,
	} {
		c, err := parseAvro(&source{text: `{"type": "array", "items": {"type": "array", "items": ` + items + `}}`})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.decode(arrays(10)); err != nil {
			t.Errorf("%s: a small record: %v", items, err)
		}
		if _, err := c.decode(arrays(1000)); !errors.Is(err, errEmptyItems) {
			t.Errorf("%s: a large record: %v", items, err)
		}
	}
	c, err := parseAvro(&source{text: `{"type": "array", "items": ["null", "int"]}`})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.decode(append(binary.AppendVarint(nil, 2000), make([]byte, 2001)...)); err != nil {
		t.Errorf("a union takes a byte: %v", err)
	}
}
