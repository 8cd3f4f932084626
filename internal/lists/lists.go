// Package lists has the few things for lists that package slices lacks.
package lists

import "slices"

// Filter returns the items that keep selects, in a new slice.
func Filter[T any](items []T, keep func(T) bool) []T {
	kept := slices.Clone(items[:0]) // nil only if items is
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// Every reports whether all items pass a test.
func Every[T any](items []T, test func(T) bool) bool {
	for _, item := range items {
		if !test(item) {
			return false
		}
	}
	return true
}

// Count returns how many items pass a test.
func Count[T any](items []T, test func(T) bool) (n int) {
	for _, item := range items {
		if test(item) {
			n++
		}
	}
	return n
}
