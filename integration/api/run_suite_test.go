package api

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// unstableOutput matches the time and the log of a failed test, and a line number. Its groups are the parts that stay.
var unstableOutput = regexp.MustCompile(`(--- FAIL: \S+) .*(?:\n    .*)*|(\.go):\d+`)

// TestRunSuite runs the tests in testdata/suite, because a suite needs a process of its own.
func TestRunSuite(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "suite.exe")
	if out, err := exec.Command("go", "test", "-c", "-o", binary, "./testdata/suite").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const (
		lostAck   = "RULE=error REQUEST_TIMED_OUT after produce batch=new times=all"
		lostBatch = "RULE=error REQUEST_TIMED_OUT before produce batch=new times=all"
		misspelt  = "RULE=disconnect after produce topic=order"
	)
	// duplicate returns the patterns for a duplicate in a test, followed by others.
	duplicate := func(test string, others ...string) []string {
		return append([]string{`FAILED`, test + `\b.*suite_test.go:\d+`, `o-1`, `kgo.DisableIdempotentWrite`}, others...)
	}
	type patterns = []string
	for name, tt := range map[string]struct {
		flags string
		env   []string
		code  int
		want  patterns
		saves bool // the lines of the suite are compared with a saved text
	}{
		"correct tests":                   {"-test.run=Right -test.count=2", nil, 0, patterns{`^PASS\n`}, true},
		"correct tests, timeout":          {"-test.run=Right", []string{lostAck}, 0, patterns{`PASS`}, false},
		"correct tests, disconnect":       {"-test.run=Right", []string{"RULE=disconnect after produce batch=new times=all"}, 0, patterns{`PASS`}, false},
		"correct tests, lost batch":       {"-test.run=Right", []string{lostBatch}, 0, patterns{`PASS`}, false},
		"a doubt after a slow retry":      {"-test.run=SlowRetry", []string{lostAck}, 1, patterns{`UNDECIDED`, `400`, `--- FAIL: TestWrongSlowRetry`}, true},
		"a doubt with Strict":             {"-test.run=EqualRecords", []string{"STRICT=1"}, 1, patterns{`FAILED`, `kafkatest.ExpectRecords`, `--- FAIL: TestRightEqualRecords`, `\b2 batches; both\b.*\nRunSuite`}, false},
		"RunT fails its test":             {"-test.run=WrongWithT$|Right", nil, 1, duplicate("TestWrongWithT", `--- FAIL: TestWrongWithT `, `(?s)\nFAIL\n.*LeaveSuite`), true},
		"RunT fails its subtest":          {"-test.run=WrongSubtest -test.v", nil, 1, patterns{`--- FAIL: TestWrongSubtest/wrong .*\n +--- PASS: TestWrongSubtest/right`}, false},
		"Run fails its test":              {"-test.run=WrongWithoutT|Right", nil, 1, duplicate("TestWrongWithoutT", `--- FAIL: TestWrongWithoutT (.*\n)+FAIL\n`), true},
		"kfake fails its test":            {"-test.run=WrongWithKfake -test.v", nil, 1, duplicate("TestWrongWithKfake", `--- FAIL: TestWrongWithKfake`), false},
		"a wrapper of M":                  {"-test.run=WrongWithKfake", []string{"WRAPPER=struct"}, 1, patterns{`--- FAIL: TestWrongWithKfake`}, false},
		"M is out of reach":               {"-test.run=WrongWithKfake", []string{"WRAPPER=func"}, 1, duplicate("TestWrongWithKfake", `\nPASS\n`), false},
		"an exit before the end":          {"-test.run=ThenExit", []string{"EXIT=1"}, 7, duplicate("TestWrongThenExit"), false},
		"a panic in Intercept":            {"-test.run=ThenExit", []string{"EXIT=1"}, 7, patterns{`Intercept panicked at Produce: a mistake`}, false},
		"never closed":                    {"-test.run=NeverClosed$", nil, 1, duplicate("TestWrongNeverClosed"), true},
		"never closed in a bubble":        {"-test.run=NeverClosedInBubble", nil, 1, duplicate("TestWrongNeverClosedInBubble"), false},
		"in a bubble of a subtest":        {"-test.run=WrongInBubble", nil, 1, duplicate("TestWrongInBubble", `--- FAIL: TestWrongInBubble`), false},
		"before a reset":                  {"-test.run=BeforeReset", nil, 1, duplicate("TestWrongBeforeReset"), false},
		"a broker of TestMain":            {"-test.run=Shared", []string{"SHARED=1"}, 1, patterns{`FAILED`, `TestMain`}, true},
		"an own rule at Fetch":            {"-test.run=BesideOwnRule", nil, 1, duplicate("TestWrongBesideOwnRule"), false},
		"a probable duplicate":            {"-test.run=WrongLoop", []string{lostAck}, 1, patterns{`UNDECIDED`, `--- FAIL: TestWrongLoop`}, true},
		"a loss":                          {"-test.run=WithoutRetry", nil, 1, patterns{`FAILED`, `--- FAIL: TestWrongWithoutRetry`}, true},
		"no retry in some tests":          {"-test.run=WithoutRetry", []string{lostAck}, 0, patterns{`^PASS\n`}, true},
		"no retry in all tests":           {"", []string{lostAck, "WRAPPER=only", "ONLY=WithoutRetry"}, 3, patterns{`^PASS\n`, `UNDECIDED`}, true},
		"no records in all tests":         {"", []string{"WRAPPER=only", "ONLY=WithoutRecords"}, 0, patterns{`^PASS\n`}, true},
		"no broker in all tests":          {"", []string{"WRAPPER=only", "ONLY=none"}, 3, patterns{`UNDECIDED`}, true},
		"at least once":                   {"", []string{lostAck, "SHARED=1", "EXPECT=at-least-once"}, 0, patterns{`^PASS\n`}, false},
		"never fired":                     {"", []string{misspelt}, 3, patterns{`UNDECIDED`, `topic=orders`}, true},
		"never fired in some tests":       {"-test.run=Idempotent", []string{misspelt}, 0, patterns{`disconnect after produce topic=order`}, true},
		"only tests with their own rules": {"-test.run=OwnDuplicate", nil, 0, patterns{`nack after produce`}, true},
		"no test":                         {"-test.run=None", nil, 0, patterns{`PASS\nRunSuite`}, false},
		"a list":                          {"-test.list=Loop", nil, 0, patterns{`^TestWrongLoop\nRunSuite`}, false},
		"an invalid rule":                 {"", []string{"RULE=disconect after produce"}, 2, patterns{`^fencepost: RunSuite: .*did you mean "disconnect"`}, false},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.Command(binary, strings.Fields("-test.timeout=2m "+tt.flags)...)
			cmd.Env = append(os.Environ(), tt.env...)
			out, _ := cmd.CombinedOutput() // the exit code is compared
			code := cmd.ProcessState.ExitCode()
			isAbsent := func(pattern string) bool { return !regexp.MustCompile(pattern).Match(out) }
			if code != tt.code || slices.ContainsFunc(tt.want, isAbsent) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, tt.code, tt.want, out)
			}
			if tt.saves {
				savedtext.Check(t, "", unstableOutput.ReplaceAllString(string(out), "$1$2"))
			}
		})
	}
}
