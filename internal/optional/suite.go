package optional

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/web"
)

// A ruleSource is where a fault rule of a test was declared.
type ruleSource int

const (
	fromTest  ruleSource = iota
	fromClass            // or from a module
	fromFlags
)

// A suite is the web.Suite of a broker. The time before the first scenario counts as a test, because a global setup sends none.
type suite struct {
	server *server.Server

	mu sync.Mutex

	// These are about the running test.
	sources  map[string]ruleSource // by the text of a rule
	defaults []fault.Rule          // the rules of the flags that none of its own has replaced
	strict   bool
	scope    string // of its scenario

	// These are about all tests.
	shared     fault.Tally     // of the rules from a class or the flags
	undone     map[string]bool // the flags that a scenario has undone
	unreported bool            // nobody has asked for the warnings since the last test
}

func newSuite(s *server.Server) *suite {
	su := &suite{server: s, strict: s.Config.Criteria.Strict, scope: web.SuiteScope, undone: map[string]bool{}}
	su.sources = sourcesOf(s.Config.Rules, fromFlags)
	return su
}

func sourcesOf(rules []fault.Rule, source ruleSource) map[string]ruleSource {
	sources := make(map[string]ruleSource)
	for _, rule := range rules {
		sources[rule.String()] = source
	}
	return sources
}

// beginTest returns the rules of the next test. c has its scenario, and topics are those after the reset.
func (su *suite) beginTest(step web.ScenarioStep, c *server.Config, topics []broker.Topic) []fault.Rule {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.server.Usage.InitProducerID.Store(false)
	if step.When != web.BeforeTest { // Spring starts the application of a test before that step
		su.server.Usage.AnyRequest.Store(false)
	}
	su.sources, su.defaults, su.strict, su.scope = nil, nil, c.Criteria.Strict, step.Scope
	if step.Scope == "" {
		return c.Rules
	}
	su.unreported = true
	for _, flag := range undoneFlags(su.server.Config, c.Expected, topics) {
		su.undone[flag] = true
	}
	for _, rule := range su.server.Config.Rules {
		if !slices.ContainsFunc(c.Rules, func(own fault.Rule) bool { return fault.Replaces(own, rule) }) {
			su.defaults = append(su.defaults, rule)
		}
	}
	su.sources = sourcesOf(su.defaults, fromFlags)
	if step.Scope == web.ClassScope {
		maps.Copy(su.sources, sourcesOf(c.Rules, fromClass))
	}
	return slices.Concat(su.defaults, c.Rules)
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

// BeforeOwnRule removes the default rules that the test's own rule replaces.
func (su *suite) BeforeOwnRule(own fault.Rule) {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.recordRulesLocked()
	var kept []fault.Rule
	for _, rule := range su.defaults {
		if fault.Replaces(own, rule) {
			su.server.Faults.Remove(rule.String()) //nolint:errcheck // the test may have removed it
		} else {
			kept = append(kept, rule)
		}
	}
	su.defaults = kept
	delete(su.sources, own.String())
}

func (su *suite) Unfired() []fault.Status {
	su.mu.Lock()
	defer su.mu.Unlock()
	su.unreported = true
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
	return append(all, su.shared.Unfired()...)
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
