package optional

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
)

// A ruleSource is where a fault rule of a test was declared.
type ruleSource int

const (
	fromTest  ruleSource = iota
	fromClass            // or from a module
	fromFlags
)

// keptScope is the scope of a test whose suite empties nothing between its tests.
const keptScope = "kept"

// A suite is the web.Suite of a broker. The time before the first scenario counts as a test, because a global setup sends none.
type suite struct {
	server *server.Server

	mu sync.Mutex

	// These are about the running test.
	sources map[string]ruleSource // by the text of a rule
	hasOwn  bool                  // it has had a fault of its own or of its class
	counts  *verdict.SuiteCounts  // of its last verdict
	strict  bool
	scope   string // of its scenario

	expectsRecords bool // its scenario has a number of records; only with keptScope

	// These are about all tests.
	shared     fault.Tally         // of the rules from a class or the flags
	undone     map[string]bool     // the flags that a scenario has undone
	earlier    verdict.SuiteCounts // of the tests before the running one
	unreported bool                // nobody has asked for the warnings since the last test
}

func newSuite(s *server.Server) *suite {
	su := &suite{server: s, strict: s.Config.Criteria.Strict, scope: web.SuiteScope, undone: map[string]bool{}}
	su.sources = sourcesOf(su.rulesOfFlags(), fromFlags)
	return su
}

func (su *suite) rulesOfFlags() []fault.Rule {
	return slices.Concat(su.server.Config.Rules, su.server.Config.SharedRules())
}

func isFault(r fault.Rule) bool { return !r.IsObserver() }

func sourcesOf(rules []fault.Rule, source ruleSource) map[string]ruleSource {
	sources := make(map[string]ruleSource)
	for _, rule := range rules {
		sources[rule.String()] = source
	}
	return sources
}

// beginTest returns the rules that the next test shares with others. c has its scenario, and topics are those after the reset.
func (su *suite) beginTest(step web.ScenarioStep, c *server.Config, topics []broker.Topic) []fault.Rule {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.server.Usage.InitProducerID.Store(false)
	if step.When != web.BeforeTest { // Spring starts the application of a test before that step
		su.server.Usage.AnyRequest.Store(false)
	}
	su.earlier, su.counts = su.totalLocked(), nil
	su.hasOwn, su.strict, su.scope = slices.ContainsFunc(c.Rules, isFault), c.Criteria.Strict, step.Scope
	shared := su.rulesOfFlags()
	if step.Scope == "" {
		shared = su.server.Config.SharedRules()
	}
	shared = slices.DeleteFunc(shared, func(rule fault.Rule) bool {
		return slices.ContainsFunc(c.Rules, func(own fault.Rule) bool { return fault.Replaces(own, rule) })
	})
	su.sources = sourcesOf(shared, fromFlags)
	if step.Scope == "" {
		return shared
	}
	su.unreported = true
	for _, flag := range undoneFlags(su.server.Config, c.Expected, topics) {
		su.undone[flag] = true
	}
	if step.Scope == web.ClassScope {
		maps.Copy(su.sources, sourcesOf(c.Rules, fromClass))
	}
	return shared
}

// undoneFlags returns the flags of the start that do not hold with these expected numbers of records and these topics.
func undoneFlags(start *server.Config, expected map[string]uint64, topics []broker.Topic) (flags []string) {
	for _, want := range start.Topics {
		if !slices.ContainsFunc(topics, func(got broker.Topic) bool { return satisfies(got, want) }) {
			flags = append(flags, "--topic "+want.Name)
		}
	}
	for topic, want := range start.Expected {
		if got, ok := expected[topic]; !ok || got != want {
			flags = append(flags, fmt.Sprintf("--records %s=%d", topic, want))
		}
	}
	return flags
}

// satisfies reports whether a topic has all that want declares.
func satisfies(got, want broker.Topic) bool {
	if want.Partitions > 0 && got.Partitions != want.Partitions {
		return false
	}
	for name, value := range want.Configs {
		if got.Configs[name] != value {
			return false
		}
	}
	return got.Name == want.Name
}

// recordRules remembers what the shared rules have done, before they are removed.
func (su *suite) recordRules() {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.recordRulesLocked()
}

func (su *suite) recordRulesLocked() {
	isShared := func(rule string) bool { return su.sources[rule] != fromTest }
	for _, now := range su.server.Faults.StatusOf(isShared) {
		su.shared.Record(now)
	}
}

// BeforeOwnRule forgets the shared rules that the test's own rule is about to replace.
func (su *suite) BeforeOwnRule(own fault.Rule) {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.recordRulesLocked()
	su.hasOwn = su.hasOwn || isFault(own)
	delete(su.sources, own.String())
}

// Sharing has the rules of the flags. Those of a class are judged like a test's own, because its tests were written for them.
func (su *suite) Sharing() verdict.Sharing {
	su.mu.Lock()
	defer su.mu.Unlock()
	rules := slices.DeleteFunc(su.rulesOfFlags(), func(r fault.Rule) bool { return !isFault(r) || su.sources[r.String()] != fromFlags })
	return server.SharingOf(rules, len(rules) > 0 && !su.hasOwn)
}

func (su *suite) Count(of *verdict.SuiteCounts) (isWholeSuite bool) {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.counts = of
	if of == nil && !slices.ContainsFunc(su.server.Faults.Status(), su.isFaultOfFlagsLocked) {
		su.counts = &verdict.SuiteCounts{TestsWithoutRule: 1}
	}
	return su.scope == web.SuiteScope
}

func (su *suite) isFaultOfFlagsLocked(s fault.Status) bool {
	return isFault(s.Rule) && su.sources[s.Rule.String()] == fromFlags
}

func (su *suite) totalLocked() verdict.SuiteCounts {
	total := su.earlier
	total.Add(su.counts)
	return total
}

func (su *suite) Unfired() []fault.Status {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.unreported = true
	if su.scope == keptScope {
		return nil // a rule may be for a later test
	}
	return slices.DeleteFunc(su.server.Faults.Unfired(), func(status fault.Status) bool {
		source := su.sources[status.Rule.String()]
		if source == fromClass {
			return status.Seen == 0 && status.Matched == 0 // a rule for share_acknowledge also matches requests of another API
		}
		return source == fromFlags
	})
}

func (su *suite) MayWriteNothing() bool {
	su.mu.Lock()
	defer su.mu.Unlock()
	if su.strict {
		return false
	}
	rules := slices.DeleteFunc(su.server.Faults.Status(), func(status fault.Status) bool { return status.Rule.IsObserver() })
	has := func(source ruleSource) bool {
		return slices.ContainsFunc(rules, func(status fault.Status) bool { return su.sources[status.Rule.String()] == source })
	}
	if has(fromTest) {
		return false
	}
	if has(fromFlags) && su.scope == web.SuiteScope {
		return true // the user may have selected only tests that send nothing, as with pytest -k
	}
	if su.server.Usage.InitProducerID.Load() {
		return false // a producer has started, and the test may have forgotten to flush it
	}
	if has(fromFlags) && su.scope == web.ClassScope {
		return true // every test of the suite gets the broker, also one that only reads a setting
	}
	return su.HasRequests() // else the clients may use another broker
}

func (su *suite) HasRequests() bool { return su.server.Usage.AnyRequest.Load() }

func (su *suite) Warnings() (all []string) {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.recordRulesLocked()
	su.unreported = false
	for _, flag := range slices.Sorted(maps.Keys(su.undone)) {
		all = append(all, "the reset before a test undoes "+flag+": declare it in the topics of the test")
	}
	if total := su.totalLocked(); total.HasTestedNoRetry() {
		all = append(all, total.String()+"\n"+verdict.NoRetry)
	} else if total.Untested > 0 {
		all = append(all, total.String())
	}
	if su.scope == keptScope {
		return all // such a broker often serves a single class, which may send nothing
	}
	return append(all, su.shared.Unfired()...)
}

// Summary returns the last line of the suite, or "" if its rules have hit no batch.
func (su *suite) Summary() string {
	su.mu.Lock()
	defer su.mu.Unlock()
	if total := su.totalLocked(); total.Hits > 0 {
		return total.String()
	}
	return ""
}

// logWarnings logs the warnings unless a package has asked for them. Some test runners have no hook after their last test.
func (su *suite) logWarnings() {
	su.mu.Lock()
	unreported := su.unreported
	su.mu.Unlock()
	if !unreported {
		return
	}
	for _, warning := range su.Warnings() {
		su.server.Config.Log.Warn(warning)
	}
}
