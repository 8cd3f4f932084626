package schema

import (
	"fmt"
	"strings"
	"testing"
)

// TestProtobufWithoutIndex has the framing of kafkajs. The tag and the length of the first string also look like an index.
func TestProtobufWithoutIndex(t *testing.T) {
	const file = `syntax = "proto3"; message Order { string id = 1; int64 cents = 2; message Line { string sku = 1; } }`
	s := mustLoad(t, writeFiles(t, "order.proto", file), "t=order.proto:Order")
	r := NewRegistry(s)
	for length := 1; length < 128; length++ {
		id := strings.Repeat("o", length)
		data := fmt.Appendf(nil, "\x00\x00\x00\x00\x01\x0a%c%s\x10\x07", length, id)
		got, _ := r.Decode("t", false, data)
		_, asInput, err := s.Encode("t", false, data)
		if want := `{"id":"` + id + `","cents":"7"}`; string(got) != want || string(asInput) != want {
			t.Fatalf("an id of %d characters: got %s, and as input %s, %v", length, got, asInput, err)
		}
	}
	if got, ok := r.Decode("t", false, []byte("\x00\x00\x00\x00\x01\x02\x01\x10\x07")); ok {
		t.Errorf("the index -1 gives %s", got)
	}
}
