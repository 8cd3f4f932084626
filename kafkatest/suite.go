package kafkatest

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A suite is one call of RunSuite.
type suite struct {
	options []Option
	rules   []fault.Rule
	tally   fault.Tally

	mu          sync.Mutex
	hadBroker   bool
	hasProduced bool
	counts      verdict.SuiteCounts
	withoutRule map[string]bool // the names of tests
	result      verdict.Result  // of the judgements that have failed no test
}

func (s *suite) countWithoutRule(test string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.withoutRule[test] = true
}

// config returns that of a broker with its own options. Its Rules lack those of the suite, which the broker gets as shared rules.
func (s *suite) config(own []Option) (*server.Config, error) {
	withoutRules := func(c *server.Config) error { c.Rules = nil; return nil }
	return server.NewConfig(slices.Concat(s.options, []Option{withoutRules}, own))
}

// A judgement is what the suite has to say about a topic of a test, or about a rule. With ResultPassed it is a warning.
type judgement struct {
	result verdict.Result
	test   string // "" for a rule
	text   string
}

func (j judgement) String() string {
	word := j.result.Word()
	if j.result == verdict.ResultPassed {
		word = "warning"
	}
	if j.test != "" {
		word += " in " + j.test
	}
	return word + ": " + strings.TrimSuffix(j.text, "\n")
}

// report prints a judgement at once, and fails the test, or else the run. test may be nil.
func (s *suite) report(j judgement, test *runningTest) {
	whole := "fencepost: " + j.String()
	if isVerbose() && test.fail(whole) {
		return
	}
	// Without -v, Go prints the errors of a test only at its end, which a timeout or os.Exit may prevent.
	fmt.Fprintln(os.Stderr, whole)
	if headline, _, _ := strings.Cut(whole, "\n"); test.fail(headline) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.result = verdict.Worse(s.result, j.result)
}

func isVerbose() bool {
	f := flag.Lookup("test.v")
	return f != nil && f.Value.String() != "false"
}
