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
		"correct tests":                   {"-test.run=Right -test.count=2", []string{lostAck}, 0, `^(fencepost: warning.*\n(  .*\n)*|PASS\n)+RunSuite`},
		"correct tests, disconnect":       {"-test.run=Right", []string{"RULE=disconnect after produce batch=new times=all"}, 0, `PASS`},
		"correct tests, lost batch":       {"-test.run=Right", []string{lostBatch}, 0, `PASS`},
		"a doubt is a warning":            {"-test.run=EqualRecords -test.v", []string{lostAck}, 0, `warning: orders is in doubt`},
		"a doubt with Strict":             {"-test.run=EqualRecords", []string{lostAck, "STRICT=1"}, 1, `FAILED: orders fails the strict check`},
		"RunT fails its test":             {"-test.run=WrongWithT$|Right", []string{lostAck}, 1, `^--- FAIL: TestWrongWithT .*\n.*FAILED: orders .*\n +duplicated (.*\n)+FAIL\nfencepost: .* calls LeaveSuite\nRunSuite`},
		"Run fails the run":               {"-test.run=WrongWithoutT|Right", []string{lostAck}, 1, `^PASS\nfencepost: FAILED in TestWrongWithoutT` + duplicate},
		"kfake fails the run":             {"-test.run=WrongWithKfake", []string{lostAck}, 1, `FAILED in TestWrongWithKfake` + duplicate},
		"never closed":                    {"-test.run=NeverClosed$", []string{lostAck}, 1, `FAILED in the broker that TestWrongNeverClosed \(suite_test.go:\d+\) has left open: .*\n  duplicated `},
		"never closed in a bubble":        {"-test.run=NeverClosedInBubble", []string{lostAck}, 1, `FAILED in the broker that TestWrongNeverClosedInBubble .*\n  duplicated `},
		"in a bubble of a subtest":        {"-test.run=WrongInBubble", []string{lostAck}, 1, `FAILED in TestWrongInBubble` + duplicate},
		"before a reset":                  {"-test.run=BeforeReset", []string{lostAck}, 1, `FAILED in TestWrongBeforeReset` + duplicate},
		"a broker of TestMain":            {"-test.run=Shared", []string{lostAck, "SHARED=1"}, 1, `FAILED in the broker that TestMain has left open`},
		"a probable duplicate":            {"-test.run=WrongLoop", []string{lostAck}, 3, `UNDECIDED in TestWrongLoop .*\n  probably duplicated`},
		"a loss":                          {"-test.run=WithoutRetry", []string{lostBatch}, 1, `--- FAIL: TestWrongWithoutRetry .*\n.*\n +missing `},
		"a stored record without a retry": {"-test.run=WithoutRetry", []string{lostAck}, 0, `^PASS\nRunSuite`},
		"at least once":                   {"", []string{lostAck, "SHARED=1", "EXPECT=at-least-once"}, 0, `^PASS\n`},
		"never fired":                     {"", []string{misspelt}, 3, `UNDECIDED: in all tests, fault .* never fired\n.*\n  did you mean topic=orders`},
		"never fired in some tests":       {"-test.run=WithoutRecords", []string{lostAck}, 0, `warning: in all tests, fault .* never fired`},
		"only tests with their own rules": {"-test.run=OwnDuplicate", []string{lostAck}, 0, `never fired\n  no broker had it`},
		"no test":                         {"-test.run=None", []string{lostAck}, 0, `PASS\nRunSuite`},
		"a list":                          {"-test.list=Loop", []string{lostAck}, 0, `^TestWrongLoop\nRunSuite`},
		"an invalid rule":                 {"", []string{"RULE=disconect after produce"}, 2, `^fencepost: RunSuite: .*did you mean "disconnect"`},
		"no rule":                         {"", nil, 2, `^fencepost: RunSuite: the suite has no fault`},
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
