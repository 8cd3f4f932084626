package text

import (
	"slices"
	"testing"
)

func TestListFew(t *testing.T) {
	words := []string{"a", "b", "c", "d"}
	for n, want := range map[int]string{1: "a and 3 more", 3: "a, b, c and 1 more", 4: "a, b, c, d", 5: "a, b, c, d"} {
		if got := ListFew(words, n); got != want {
			t.Errorf("ListFew with %d = %q, want %q", n, got, want)
		}
	}
	if got := FirstFew(words, 2); !slices.Equal(got, []string{"a", "b", "2 more"}) || words[2] != "c" {
		t.Errorf("FirstFew = %q, and its argument is then %q", got, words)
	}
}
