package verdict

import (
	"path"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// clientPrefix begins a pattern of Criteria.Ignore that is for client ids. No topic has an equals sign in its name.
const clientPrefix = "client="

// Exempts reports whether one of the patterns is for a client. Its batches are not judged, and the rules of a suite leave it alone.
func Exempts(patterns []string, client string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		id, isForClients := strings.CutPrefix(pattern, clientPrefix)
		if !isForClients {
			return false
		}
		matches, _ := path.Match(id, client) // CheckIgnore has accepted it
		return matches || id == client
	})
}

// An exemption is what exempt clients have written to one topic.
type exemption struct {
	batches int
	isAll   bool // no other client has written
}

// removeExempt takes the batches of exempt clients out of a history.
func removeExempt(h *facts.History, patterns []string) map[facts.Topic]exemption {
	isExempt := func(d facts.Delivery) bool { return Exempts(patterns, d.Client) }
	if len(patterns) == 0 || !slices.ContainsFunc(h.Deliveries, isExempt) {
		return nil
	}
	found, hasOthers := map[facts.Topic]exemption{}, map[facts.Topic]bool{}
	var kept []facts.Delivery
	for _, d := range h.Deliveries {
		if isExempt(d) {
			found[d.Topic] = exemption{batches: found[d.Topic].batches + 1}
		} else {
			kept, hasOthers[d.Topic] = append(kept, d), true
		}
	}
	for topic, e := range found {
		found[topic] = exemption{e.batches, !hasOthers[topic]}
	}
	h.Deliveries = kept
	return found
}
