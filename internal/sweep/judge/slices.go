package judge

// filter returns a new slice with the elements that match.
func filter[T any](all []T, matches func(T) bool) (kept []T) {
	for _, x := range all {
		if matches(x) {
			kept = append(kept, x)
		}
	}
	return kept
}

// every reports whether all elements match.
func every[T any](all []T, matches func(T) bool) bool {
	for _, x := range all {
		if !matches(x) {
			return false
		}
	}
	return true
}
