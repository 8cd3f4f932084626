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
	"github.com/fencepostmq/fencepost/internal/suite"
)

// A suiteRun is one call of RunSuite.
type suiteRun struct {
	*suite.Suite
	options []Option
	rules   []fault.Rule

	withoutRule sync.Map // the names of the tests that were counted as such
}

func (s *suiteRun) countWithoutRule(test string) {
	if _, isCounted := s.withoutRule.LoadOrStore(test, true); !isCounted {
		s.CountTestWithoutRules()
	}
}

// config returns that of a broker with its own options. Its Rules lack those of the suite, which the broker gets as shared rules.
func (s *suiteRun) config(own []Option) (*server.Config, error) {
	withoutRules := func(c *server.Config) error { c.Rules = nil; return nil }
	return server.NewConfig(slices.Concat(s.options, []Option{withoutRules}, own))
}

// report prints damage at once, and fails the test, or else the run. test may be nil.
func (s *suiteRun) report(damage suite.Remark, test *runningTest) {
	whole := "fencepost: " + damage.String()
	if isVerbose() && test.fail(whole) {
		return
	}
	// Without -v, Go prints the errors of a test only at its end, which a timeout or os.Exit may prevent.
	fmt.Fprintln(os.Stderr, whole)
	if headline, _, _ := strings.Cut(whole, "\n"); !test.fail(headline) {
		s.Fail(damage)
	}
}

func isVerbose() bool {
	f := flag.Lookup("test.v")
	return f != nil && f.Value.String() != "false"
}
