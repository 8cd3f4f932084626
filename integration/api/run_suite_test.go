package api

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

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
		duplicate = ` \(suite_test.go:\d+\): orders is not exactly once .*\n  duplicated `
	)
	for name, tt := range map[string]struct {
		flags string
		env   []string
		code  int
		want  string // a pattern
	}{
		"correct tests":                   {"-test.run=Right -test.count=2", nil, 0, `^PASS\nfencepost: the suite's rules have hit \d+ batches: \d+ retries, 0 untested records, 5 tests without them\nRunSuite`},
		"correct tests, timeout":          {"-test.run=Right", []string{lostAck}, 0, `PASS`},
		"correct tests, disconnect":       {"-test.run=Right", []string{"RULE=disconnect after produce batch=new times=all"}, 0, `PASS`},
		"correct tests, lost batch":       {"-test.run=Right", []string{lostBatch}, 0, `PASS`},
		"a doubt after a slow retry":      {"-test.run=SlowRetry", []string{lostAck}, 1, `UNDECIDED in TestWrongSlowRetry (.*\n)+  note  a retry took 400 ms(.*\n)+--- FAIL: TestWrongSlowRetry`},
		"a doubt with Strict":             {"-test.run=EqualRecords", []string{"STRICT=1"}, 1, `FAILED in .*: orders fails the strict check(.*\n)+.* 2 retries`},
		"RunT fails its test":             {"-test.run=WrongWithT$|Right", nil, 1, `^fencepost: FAILED in TestWrongWithT` + duplicate + `(.*\n)+--- FAIL: TestWrongWithT (.*\n)+FAIL\nfencepost: .* needs LeaveSuite\n.*\nRunSuite`},
		"RunT fails its subtest":          {"-test.run=WrongSubtest -test.v", nil, 1, `--- FAIL: TestWrongSubtest/wrong .*\n +--- PASS: TestWrongSubtest/right`},
		"Run fails its test":              {"-test.run=WrongWithoutT|Right", nil, 1, `^fencepost: FAILED in TestWrongWithoutT` + duplicate + `(.*\n)+--- FAIL: TestWrongWithoutT .*\n.*\nFAIL\n`},
		"kfake fails its test":            {"-test.run=WrongWithKfake -test.v", nil, 1, `FAILED in TestWrongWithKfake .*\n +duplicated (.*\n)+--- FAIL: TestWrongWithKfake`},
		"a wrapper of M":                  {"-test.run=WrongWithKfake", []string{"WRAPPER=struct"}, 1, `--- FAIL: TestWrongWithKfake`},
		"M is out of reach":               {"-test.run=WrongWithKfake", []string{"WRAPPER=func"}, 1, `^fencepost: FAILED in TestWrongWithKfake` + duplicate + `(.*\n)+PASS\n`},
		"an exit before the end":          {"-test.run=ThenExit", []string{"EXIT=1"}, 7, `FAILED in TestWrongThenExit` + duplicate},
		"a panic in Intercept":            {"-test.run=ThenExit", []string{"EXIT=1"}, 7, `Intercept panicked at Produce: a mistake`},
		"never closed":                    {"-test.run=NeverClosed$", nil, 1, `FAILED in the broker that TestWrongNeverClosed \(suite_test.go:\d+\) has left open: .*\n  duplicated `},
		"never closed in a bubble":        {"-test.run=NeverClosedInBubble", nil, 1, `FAILED in the broker that TestWrongNeverClosedInBubble .*\n  duplicated `},
		"in a bubble of a subtest":        {"-test.run=WrongInBubble", nil, 1, `FAILED in TestWrongInBubble` + duplicate + `(.*\n)+--- FAIL: TestWrongInBubble`},
		"before a reset":                  {"-test.run=BeforeReset", nil, 1, `FAILED in TestWrongBeforeReset` + duplicate},
		"a broker of TestMain":            {"-test.run=Shared", []string{"SHARED=1"}, 1, `FAILED in the broker that TestMain has left open.*\n(  +[^ i].*\n)+fencepost: .* 0 tests without them`},
		"an own rule at Fetch":            {"-test.run=BesideOwnRule", nil, 1, `FAILED in TestWrongBesideOwnRule` + duplicate},
		"a probable duplicate":            {"-test.run=WrongLoop", []string{lostAck}, 1, `UNDECIDED in TestWrongLoop .*\n  probably duplicated`},
		"a loss":                          {"-test.run=WithoutRetry", nil, 1, `FAILED in TestWrongWithoutRetry .*\n  missing `},
		"no retry in some tests":          {"-test.run=WithoutRetry", []string{lostAck}, 0, `^PASS\nfencepost: warning: no client .*\n.* 0 retries, 1 untested record, `},
		"no retry in all tests":           {"", []string{lostAck, "WRAPPER=only", "ONLY=WithoutRetry"}, 3, `^PASS\nfencepost: UNDECIDED: no client has sent a batch again`},
		"no records in all tests":         {"", []string{"WRAPPER=only", "ONLY=WithoutRecords"}, 0, `^PASS\n.* hit 0 batches.*\nRunSuite`},
		"no broker in all tests":          {"", []string{"WRAPPER=only", "ONLY=none"}, 3, `UNDECIDED: in all tests, .*\n  no broker had it`},
		"at least once":                   {"", []string{lostAck, "SHARED=1", "EXPECT=at-least-once"}, 0, `^PASS\n`},
		"never fired":                     {"", []string{misspelt}, 3, `UNDECIDED: in all tests, fault .* never fired\n.*\n  did you mean topic=orders`},
		"never fired in some tests":       {"-test.run=Idempotent", []string{misspelt}, 0, `warning: in all tests, fault .* never fired`},
		"only tests with their own rules": {"-test.run=OwnDuplicate", nil, 0, `never fired\n  no broker had it(.*\n)+.* 1 test without them`},
		"no test":                         {"-test.run=None", nil, 0, `PASS\nRunSuite`},
		"a list":                          {"-test.list=Loop", nil, 0, `^TestWrongLoop\nRunSuite`},
		"an invalid rule":                 {"", []string{"RULE=disconect after produce"}, 2, `^fencepost: RunSuite: .*did you mean "disconnect"`},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.Command(binary, strings.Fields("-test.timeout=2m "+tt.flags)...)
			cmd.Env = append(os.Environ(), tt.env...)
			out, _ := cmd.CombinedOutput() // the exit code is compared
			code := cmd.ProcessState.ExitCode()
			if code != tt.code || !regexp.MustCompile(tt.want).Match(out) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, tt.code, tt.want, out)
			}
		})
	}
}
