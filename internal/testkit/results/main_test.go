package main

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

func TestCheck(t *testing.T) {
	if err := fixture.DependOn("testdata"); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ args, skips, output, err string }{
		"an expected skip":   {"-run Passes|Skips ./testdata/sample", "# why\nneeds a", "1 passed, 0 failed, 1 skipped", "<nil>"},
		"an unexpected skip": {"-run Passes|Skips ./testdata/sample", "\nneeds Linux", "ok", "unexpected skip of TestSkips/case"},
		"only skips":         {"-run Skips ./testdata/sample", "needs a", "ok", "no test has run"},
		"a renamed test":     {"-run Gone ./testdata/sample", "", "ok", "is selected"},
		"no test files":      {"../fixture", "", "no test files", "no test has run"},
		"a failure's log":    {"-run Fails ./testdata/sample", "", "1 failed", "got 1, want 2"},
		"a failure":          {"-run Fails ./testdata/sample", "", "got 1, want 2", "has failed"},
	} {
		t.Run(name, func(t *testing.T) {
			events, _ := exec.Command("go", strings.Fields("test -json -vet=off "+c.args)...).Output()
			var out strings.Builder
			err := check(bytes.NewReader(events), &out, c.skips, false)
			if !strings.Contains(fmt.Sprint(err), c.err) || !strings.Contains(out.String(), c.output) {
				t.Errorf("want %q and %q, got %v and:\n%s", c.err, c.output, err, &out)
			}
		})
	}
}

func TestCrashAfterPass(t *testing.T) {
	const events = `{"Action":"output","Package":"p","Test":"TestA","Output":"        --- PASS: TestOfChild (0.01s)\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"a log of TestA\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"--- PASS: TestA (0.84s)\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"SIGSEGV: segmentation violation\n"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"fail","Package":"p"}`
	var out strings.Builder
	err := check(strings.NewReader(events), &out, "", false)
	if want := "SIGSEGV: segmentation violation\n1 passed, 0 failed, 0 skipped\n"; err == nil || out.String() != want {
		t.Errorf("got %v and %q, want an error and %q", err, &out, want)
	}
}
