package compare

import "testing"

// TestMayBeValue has names that look like hex numbers. A key or a route with one is still that of any customer.
func TestMayBeValue(t *testing.T) {
	var input []Input
	for i, name := range []string{"ada", "bob", "ada", "bob"} {
		input = append(input, Input{Record: Record{Value: []byte(`{"id": "o-0` + string(rune('1'+i)) + `", "face": "` + name + `"}`)}})
	}
	x := NewIndex(input)
	for word, want := range map[string]bool{"ada": true, "bob": true, "face": false, "dee": false} {
		if got := x.MayBeValue(word); got != want {
			t.Errorf("%s: got %v", word, got)
		}
	}
}
