package optional

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file is for a suite that empties nothing between its tests, as with Spring's @EmbeddedKafka.

// keptScope is the scope of a test that has begun without a scenario.
const keptScope = "kept"

// Next begins a verdict, and renews the rules of the flags. A test's own rules stay, because nothing else is undone either.
func (su *suite) Next(isAlone bool) error {
	su.mu.Lock()
	defer su.mu.Unlock()
	faults := su.server.Faults
	su.recordRulesLocked()
	for _, status := range faults.Status() {
		if rule := status.Rule.String(); su.sources[rule] == fromFlags {
			faults.Remove(rule) //nolint:errcheck // a test may have removed it meanwhile
		}
	}
	su.server.Journal.Reset()
	su.earlier, su.counts = su.totalLocked(), nil
	su.scope, su.unreported = keptScope, true
	own := faults.OwnStatus()
	su.hasOwn = len(own) > 0
	shared := slices.DeleteFunc(su.rulesOfFlags(), func(rule fault.Rule) bool {
		return isAlone || slices.ContainsFunc(own, func(s fault.Status) bool { return fault.Replaces(s.Rule, rule) })
	})
	su.sources = sourcesOf(shared, fromFlags)
	if isAlone {
		su.counts = &verdict.SuiteCounts{TestsWithoutRule: 1} // nobody asks for its verdict
	}
	return su.server.ShareRules(shared)
}

func (su *suite) KeepsRecords() bool {
	su.mu.Lock()
	defer su.mu.Unlock()
	return su.scope == keptScope
}
