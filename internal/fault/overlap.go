package fault

import (
	"slices"
	"strings"
)

// mayHitSameRequest reports whether some request matches both rules. Their phases and schedules do not matter.
func mayHitSameRequest(a, b *Rule) bool {
	if !a.covers(b.API) && !b.covers(a.API) {
		return false
	}
	for i := range matchers {
		if m := &matchers[i]; m.rulesOutAPI(a, b) || m.rulesOutAPI(b, a) || m.isDisjoint(a, b) {
			return false
		}
	}
	return true
}

// rulesOutAPI reports whether a rule has a condition that no request of the other rule's API meets, as group= for a Produce.
func (m *matcher) rulesOutAPI(r, other *Rule) bool {
	if !m.isSet(r) || other.API == AllAPIs {
		return false
	}
	return findKey(m.key).needs(&Rule{API: other.API, Phase: r.Phase}) != ""
}

// isDisjoint reports whether both rules have the condition, and no value meets both.
func (m *matcher) isDisjoint(a, b *Rule) bool {
	if !m.isSet(a) || !m.isSet(b) {
		return false
	}
	if m.names == nil {
		return !slices.ContainsFunc(m.ranges(a), m.ranges(b).overlaps)
	}
	for _, glob := range m.names(a) {
		if slices.ContainsFunc(m.names(b), func(other string) bool { return mayShareName(glob, other) }) {
			return false
		}
	}
	return true
}

// mayShareName reports whether some name may match two globs. It takes that for granted if both have wildcards.
func mayShareName(a, b string) bool {
	const wildcards = "*?"
	return strings.ContainsAny(a, wildcards) && strings.ContainsAny(b, wildcards) || matchGlob(a, b) || matchGlob(b, a)
}
