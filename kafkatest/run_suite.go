package kafkatest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// exitUsage is the exit code of the command for an invalid option.
const exitUsage = 2

// RunSuite takes the place of m.Run in TestMain, and drops acknowledgements in all tests of the package:
//
//	func TestMain(m *testing.M) { os.Exit(kafkatest.RunSuite(m)) }
//
// Each broker of the process rejects its first batch once. Then it stores each batch, and returns an error in place of the first
// acknowledgement, so that the client retries at once. The option [Fault] replaces these rules. Each broker gets the other options
// before its own, but one that TestMain has started earlier gets only Expect, Identity, Ignore and Strict.
//
// A duplicate, a loss or a doubt that the rules have caused fails the test whose broker has it. If the broker outlives its test, it
// fails the run. What a test does on purpose fails nothing, unless the suite has the option [Strict].
// A run of all tests is UNDECIDED if it has started no broker, or if it has produced records and tested no retry.
//
// A broker's own rule replaces those of the suite that could hit the same request. A sweep gets none. See also LeaveSuite.
//
// RunSuite returns the exit code: that of m.Run if a test has failed, else 0 for PASSED, 1 for FAILED, 2 for an invalid option, and 3 for UNDECIDED.
func RunSuite(m interface{ Run() int }, options ...Option) int {
	code := runSuite(m, options)
	setExitCode(m, code)
	return code
}

func runSuite(m interface{ Run() int }, options []Option) int {
	s, err := beginSuite(options)
	if err != nil {
		fmt.Fprintf(os.Stderr, "fencepost: RunSuite: %s\n", verdict.SentenceInGo(err.Error()))
		return exitUsage
	}
	defer watchTests(m)()
	code := m.Run()
	return cmp.Or(code, s.end(code != 0).ExitCode())
}

// LeaveSuite keeps the faults of RunSuite from the brokers that a test and its subtests start, and RunSuite does not judge them.
// Call it in the first line of the test. It has no effect on a broker that other tests share.
func LeaveSuite(t TB) {
	id := ownGoroutine().id
	process.mu.Lock()
	process.left[id] = true
	started := slices.Clone(process.open)
	process.mu.Unlock()
	for _, m := range started {
		if m.starter.id == id {
			m.leave()
		}
	}
	t.Cleanup(func() {
		process.mu.Lock()
		defer process.mu.Unlock()
		delete(process.left, id)
	})
}

// beginSuite also gives the suite to the brokers that are running.
func beginSuite(options []Option) (*suiteRun, error) {
	c, err := server.NewConfig(options)
	if err != nil {
		return nil, err
	}
	rules := c.Rules
	if !slices.ContainsFunc(rules, func(r fault.Rule) bool { return !r.IsObserver() }) {
		rules = append(rules, fault.DropAcks()...)
	}
	s := &suiteRun{Suite: suite.New(rules), options: options, rules: rules}
	process.mu.Lock()
	defer process.mu.Unlock()
	if process.suite != nil {
		return nil, errors.New("a suite is running already: call it only once, in TestMain")
	}
	for _, m := range process.open {
		if err := m.joinRunning(s); err != nil {
			return nil, err
		}
	}
	process.suite = s
	return s, nil
}

// end judges the brokers that are still open, prints the last lines, and returns the result of what has failed no test.
func (s *suiteRun) end(hasFailedTest bool) suite.Ending {
	process.mu.Lock()
	process.suite = nil
	open := slices.Clone(process.open)
	process.mu.Unlock()
	for _, m := range open {
		m.finishLeftOpen()
	}

	extent := suite.Partial
	if !hasFailedTest && ranAllTests() {
		extent = suite.Whole
	}
	e := s.End(extent)
	if extent == suite.Partial && !e.HadClient {
		return e
	}
	if hasFailedTest && e.Counts.Hits > 0 {
		fmt.Fprintln(os.Stderr, "fencepost: the tests have run with the faults of RunSuite, so clients have retried. "+
			"A client that has given up needs more retries, and a test that counts requests needs LeaveSuite")
	}
	for _, remark := range e.Untested {
		fmt.Fprintf(os.Stderr, "fencepost: %s\n", remark)
	}
	fmt.Fprintf(os.Stderr, "fencepost: %s\n", e.Summary)
	return e
}

// wholeRun has the flags of go test that leave out tests, with the values that leave out none.
var wholeRun = map[string][]string{
	"test.run": {"", ".", ".*", "Test", "^Test"}, "test.skip": {""}, "test.list": {""}, "test.fuzz": {""}, "test.short": {"false"},
}

// ranAllTests may be called after m.Run, which parses the flags.
func ranAllTests() bool {
	for name, whole := range wholeRun {
		if f := flag.Lookup(name); f != nil && !slices.Contains(whole, f.Value.String()) {
			return false
		}
	}
	count := flag.Lookup("test.count")
	return count == nil || count.Value.String() != "0"
}
