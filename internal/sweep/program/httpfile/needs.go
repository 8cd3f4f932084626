package httpfile

import "slices"

// LastNeeded returns the index of the last request from whose response a request takes a value, or -1.
func (f *File) LastNeeded(i int) int {
	t, last := &f.templates[i], -1
	parts := slices.Concat(t.url, t.body)
	for _, h := range t.headers {
		parts = append(parts, h.value...)
	}
	for _, p := range parts {
		if p.response != nil {
			last = max(last, p.response.request)
		}
	}
	return last
}
