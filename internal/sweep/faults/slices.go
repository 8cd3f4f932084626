package faults

import "slices"

// filter returns a copy of a slice with only the elements that pass a test.
func filter[T any](all []T, passes func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !passes(x) })
}

// every reports whether all elements of a slice pass a test.
func every[T any](all []T, passes func(T) bool) bool {
	return !slices.ContainsFunc(all, func(x T) bool { return !passes(x) })
}
