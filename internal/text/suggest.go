package text

import "strings"

// maxSuggestLength is the length of the longest word that Suggest looks up, in bytes.
const maxSuggestLength = 100

// Suggest returns the candidate that a misspelt word was probably meant to be, or "".
// Case, underscores and dashes make no difference.
func Suggest(word string, candidates []string) string {
	if len(word) > maxSuggestLength {
		return ""
	}
	word = Fold(word)
	best, distance := "", maxEdits(word)+1
	for _, candidate := range candidates {
		if d := Edits(word, Fold(candidate), distance); d < distance {
			best, distance = candidate, d
		}
	}
	if best != "" || len(word) < 3 {
		return best
	}
	for _, candidate := range candidates {
		if c := Fold(candidate); len(c) >= 3 && (strings.HasPrefix(c, word) || strings.HasPrefix(word, c)) {
			return candidate
		}
	}
	return ""
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "")

// Fold returns a word in lower case, without underscores and dashes.
func Fold(word string) string { return withoutSeparators.Replace(strings.ToLower(word)) }

// maxEdits is how many typing errors a word of this length may have.
func maxEdits(word string) int {
	switch {
	case len(word) < 3:
		return 0
	case len(word) < 5:
		return 1
	default:
		return max(2, len(word)/4)
	}
}

// Edits returns the optimal string alignment distance of two words: how many bytes to
// insert, remove, replace or swap with the next one. It may return any number from limit
// on if the distance is not below limit.
func Edits(a, b string, limit int) int {
	if len(a)-len(b) >= limit || len(b)-len(a) >= limit {
		return limit
	}
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			same := 1
			if a[i-1] == b[j-1] {
				same = 0
			}
			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+same)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before, last, row = last, row, before
	}
	return last[len(b)]
}
