package text

import (
	"testing"
)

func TestSuggest(t *testing.T) {
	candidates := []string{"produce", "fetch", "init_producer_id", "list_offsets"}
	for word, want := range map[string]string{
		"produce": "produce", "PRODUCE": "produce", "prodcue": "produce", "pordcue": "produce", "produces": "produce",
		"InitProducerID": "init_producer_id", "list": "list_offsets", "fetching": "fetch", "fe": "", "": "", "consume": "",
	} {
		if got := Suggest(word, candidates); got != want {
			t.Errorf("near %q is %q, want %q", word, got, want)
		}
	}
}

func TestEdits(t *testing.T) {
	for _, test := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"abc", "abc", 0}, {"abc", "ab", 1}, {"ab", "abc", 1}, {"abc", "axc", 1}, {"abcd", "acbd", 1},
		{"abcd", "badc", 2}, {"kitten", "sitting", 3}, {"", "abc", 3},
	} {
		if got := Edits(test.a, test.b, 10); got != test.want {
			t.Errorf("from %q to %q: %d, want %d", test.a, test.b, got, test.want)
		}
	}
}
