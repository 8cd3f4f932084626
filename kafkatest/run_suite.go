package kafkatest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// The exit codes of RunSuite are those of the command.
const (
	exitFailed    = 1
	exitUsage     = 2
	exitUndecided = 3
)

// RunSuite takes the place of m.Run in TestMain. It gives its options to each broker of the process, before the broker's own:
//
//	func TestMain(m *testing.M) {
//		os.Exit(kafkatest.RunSuite(m, kafkatest.Fault("error REQUEST_TIMED_OUT after produce batch=new times=all")))
//	}
//
// A duplicate or a loss that one of its rules has caused fails the test of RunT. For any other broker it fails the run, with
// the name of the test. A rule need not fire in each test, but a run of all tests in which it never fires is UNDECIDED.
//
// A broker with a fault rule of its own does not get the suite's faults, and neither does a sweep. See also LeaveSuite.
//
// A test passes if it ends before its client retries a stored batch, unless the suite has the option [Strict]. A broker that
// TestMain has started earlier gets only the rules, Expect, Identity, Ignore and Strict.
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
		fmt.Fprintf(os.Stderr, "fencepost: RunSuite: %s\n", verdict.SentenceInGo(err.Error(), "kafkatest"))
		return exitUsage
	}
	code := m.Run()
	result := s.end(code != 0)
	switch {
	case code != 0:
		return code
	case result == verdict.ResultFailed:
		return exitFailed
	case result == verdict.ResultUndecided:
		return exitUndecided
	}
	return 0
}

// setExitCode lets the run fail also if TestMain returns without os.Exit, as it may after m.Run. The main function that go test
// generates then exits with this field of testing.M.
func setExitCode(m any, code int) {
	value := reflect.Indirect(reflect.ValueOf(m))
	if value.Kind() != reflect.Struct || value.Type().PkgPath() != "testing" {
		return
	}
	if field := value.FieldByName("exitCode"); field.IsValid() && field.CanInt() {
		reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().SetInt(int64(code))
	}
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
func beginSuite(options []Option) (*suite, error) {
	c, err := server.NewConfig(options)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(c.Rules, func(r fault.Rule) bool { return !r.IsObserver() }) {
		return nil, errors.New("the suite has no fault, so it would test nothing: add the option Fault")
	}
	s := &suite{options: options, rules: c.Rules}
	for _, rule := range s.rules {
		s.tally.Record(fault.Status{Rule: rule, NearMiss: "no broker had it: do the tests use Fencepost, without rules of their own?"})
	}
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

// end judges the brokers that are still open, prints what no test has reported, and returns the result of that.
func (s *suite) end(hasFailedTest bool) verdict.Result {
	process.mu.Lock()
	process.suite = nil
	open := slices.Clone(process.open)
	process.mu.Unlock()
	for _, m := range open {
		m.finish()
		m.passToSuite("the broker that " + m.test + " has left open") // later tests may have used it, too
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if hasFailedTest && len(s.tally.Unfired()) == 0 && s.hadBroker {
		fmt.Fprintln(os.Stderr, "fencepost: the tests have run with the faults of RunSuite, so clients have retried. A test that counts requests calls LeaveSuite")
	}
	result := verdict.ResultPassed
	for _, j := range slices.Concat(s.judgements, s.judgeUnfiredLocked(hasFailedTest)) {
		fmt.Fprintf(os.Stderr, "fencepost: %s\n", j)
		result = verdict.Worse(result, j.result)
	}
	return result
}

// judgeUnfiredLocked returns a judgement for each rule that has fired in no test.
func (s *suite) judgeUnfiredLocked(hasFailedTest bool) (all []judgement) {
	result := verdict.ResultUndecided
	if hasFailedTest || !ranAllTests() { // the rule may be for a test that did not get so far
		result = verdict.ResultPassed
	}
	if result == verdict.ResultPassed && !s.hadBroker {
		return nil
	}
	for _, report := range s.tally.Unfired() {
		all = append(all, judgement{result: result, text: report})
	}
	return all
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
