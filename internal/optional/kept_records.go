package optional

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file is for a suite that empties nothing between its tests, as with Spring's @EmbeddedKafka.

var errSetsUp = errors.New("this test shares its broker's state, so its scenario can only say what passes: add a fault rule in the test itself")

// Begin begins a verdict, and renews the rules of the flags. A test's own rules stay, because nothing else is undone either.
func (su *suite) Begin(text []byte, isAlone bool) error {
	s, err := scenario.Parse("", text)
	if err != nil {
		return err
	}
	if len(s.Faults)+len(s.GroupConfig)+len(s.BrokerConfig) > 0 {
		return errSetsUp
	}
	c := *su.server.Config
	c.Topics, c.Expected = nil, map[string]uint64{}
	if err := ApplyScenario(&c, s); err != nil {
		return err
	}
	su.mu.Lock()
	defer su.mu.Unlock()
	su.server.Journal.ResetTo(c.Criteria)
	su.beginVerdictLocked(c.Expected)
	su.scope, su.strict, su.unreported = keptScope, c.Criteria.Strict, true
	if isAlone {
		su.counts = &verdict.SuiteCounts{TestsWithoutRule: 1} // nobody asks for its verdict
	}
	return su.renewRulesLocked(isAlone)
}

// End keeps the rules and the criteria, because the test may still have records on their way.
func (su *suite) End() {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.server.Journal.Reset()
	su.beginVerdictLocked(nil)
}

func (su *suite) beginVerdictLocked(expected map[string]uint64) {
	su.server.Journal.ExpectOnly(expected)
	su.earlier, su.counts, su.expectsRecords = su.totalLocked(), nil, len(expected) > 0
}

func (su *suite) renewRulesLocked(isAlone bool) error {
	faults := su.server.Faults
	su.recordRulesLocked()
	for _, status := range faults.Status() {
		if rule := status.Rule.String(); su.sources[rule] == fromFlags {
			faults.Remove(rule) // a test may have removed it meanwhile
		}
	}
	own := faults.OwnStatus()
	shared := slices.DeleteFunc(su.rulesOfFlags(), func(rule fault.Rule) bool {
		return isAlone || slices.ContainsFunc(own, func(s fault.Status) bool { return fault.Replaces(s.Rule, rule) })
	})
	su.hasOwn, su.sources = len(own) > 0, sourcesOf(shared, fromFlags)
	return su.server.ShareRules(shared)
}

func (su *suite) MayBeIdle() bool {
	su.mu.Lock()
	defer su.mu.Unlock()
	return su.scope == keptScope && !su.expectsRecords
}
