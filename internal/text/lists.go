package text

import (
	"fmt"
	"slices"
	"strings"
)

// This file builds lists for people: each entry once, and of a long list only the first entries.

// AppendNew appends a value that a list does not have yet.
func AppendNew[T comparable](list []T, value T) []T {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}

// AppendMore appends the word "3 more" for that many words that are left out. It does not change the words that it gets.
func AppendMore(words []string, more int) []string {
	if more <= 0 {
		return words
	}
	return append(slices.Clip(words), fmt.Sprint(more, " more"))
}

// FirstFew returns the first n words, and then a word such as "3 more" for the rest.
func FirstFew(words []string, n int) []string {
	return AppendMore(words[:min(n, len(words))], len(words)-n)
}

// ListMore joins words with commas, and counts those that are left out, such as: a, b and 3 more.
func ListMore(words []string, more int) string {
	if more <= 0 {
		return strings.Join(words, ", ")
	}
	return JoinAnd(AppendMore(words, more))
}

// ListFew is ListMore for the first n words.
func ListFew(words []string, n int) string { return ListMore(words[:min(n, len(words))], len(words)-n) }
