package identity

import (
	"strings"
	"testing"
)

func TestOf(t *testing.T) {
	const missing = "(none)"
	headers := []Header{{Key: "null"}, {Key: "a:b", Value: []byte("h-1")}, {Key: "a:b", Value: []byte("h-2")}}
	for _, c := range []struct{ id, value, want string }{
		{"none", "v", missing},
		{"key", "v", "k"},
		{"value", "v", "v"},
		{"header=a:b", "v", "h-1"},
		{"header=null", "v", missing},
		{"header=other", "v", missing},
		{"field=id", `{"id": "o-\u0031"}`, "o-1"},
		{"field=id", `{"id": ""}`, ""},
		{"field=id", `{"id": 9007199254740993}`, "9007199254740993"},
		{"field=id", `{"id": {"a": [1, 2]}}`, `{"a":[1,2]}`},
		{"field=id", "\x00\x00\x00\x00\x07" + `{"id": 1}`, "1"},
		{"field=id", `{"id": null}`, missing},
		{"field=id", `{"ID": 1}`, missing},
		{"field=id", `{"id": 1`, missing},
		{"field=id", `[1]`, missing},
		{"field=id", ``, missing},
		{"field=order.id", `{"id": 1, "order": {"id": 2}}`, "2"},
		{"field=order.id", `{"order.id": 3}`, "3"},
		{"field=order.id", `{"id": 1, "order": 2}`, missing},
		{"field=order.id", `{"id": 1}`, missing},
	} {
		id, err := Parse(c.id)
		if err != nil {
			t.Fatal(err)
		}
		got, ok := id.Of([]byte("k"), []byte(c.value), headers)
		if !ok {
			got = []byte(missing)
		}
		if string(got) != c.want {
			t.Errorf("%s of %q: got %q, want %q", c.id, c.value, got, c.want)
		}
	}
}

func TestSet(t *testing.T) {
	for _, c := range []struct {
		texts         string
		orders, audit Identity
	}{
		{"", None, None},
		{"key value", Value, Value},
		{"key none", None, None},
		{"header=orders:key", "header=orders:key", "header=orders:key"},
		{"orders:field=a:b", "field=a:b", None},
		{"orders:key value", Key, Value},
		{"key orders:none", None, Key},
		{"*:key ord*:value", Value, Key},
	} {
		var s Set
		for text := range strings.FieldsSeq(c.texts) {
			var err error
			if s, err = s.With(text); err != nil {
				t.Fatal(err)
			}
		}
		for topic, want := range map[string]Identity{"orders": c.orders, "audit": c.audit} {
			if got, ok := s.For(topic); got != want || ok != (want != None) {
				t.Errorf("%s: %s has %q, %v; want %q", c.texts, topic, got, ok, want)
			}
		}
		if want := c.orders == None && c.audit == None; s.Empty() != want {
			t.Errorf("%s: Empty is not %v", c.texts, want)
		}
	}
}

func TestInvalid(t *testing.T) {
	for _, text := range []string{"id", "header=", "field=", "field=a..b", "field=a" + strings.Repeat(".a", maxDepth), "orders:", ":key", "orders:id", "[:key"} {
		if _, err := (Set{}).With(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
