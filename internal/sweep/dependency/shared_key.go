package dependency

import "slices"

// A SharedKey is an idempotency key that the calls of different input records have. Only the first of those calls counts.
type SharedKey struct {
	Pattern     string // of Options.Calls
	Header, Key string
}

// SharedKey returns the first such key of the run, or nil.
func (p *Proxy) SharedKey() *SharedKey {
	h, ok := p.handler.(*httpHandler)
	if !ok {
		return nil
	}
	h.accepted.mu.Lock()
	defer h.accepted.mu.Unlock()
	return h.accepted.sharedKey
}

// areOfDifferentRecords reports whether a call names an input record that an earlier call lacks, although that names some.
func (r Run) areOfDifferentRecords(earlier, call string) bool {
	known := r.carries([]byte(earlier)).Inputs
	if len(known) == 0 {
		return false
	}
	return slices.ContainsFunc(r.carries([]byte(call)).Inputs, func(input int) bool { return !slices.Contains(known, input) })
}
