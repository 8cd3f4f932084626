// Command results reads the output of go test -json, and prints about what go test prints without that flag.
// It also fails where go test passes without having tested: if no test has run, if -run selects nothing in a package, and at an unexpected skip.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path"
	"regexp"
	"strings"
)

// module is the only one whose skips are checked. Some steps run the tests of franz-go.
const module = "github.com/fencepostmq/fencepost"

func main() {
	verbose := flag.Bool("v", false, "also print the logs of tests that pass")
	skips := flag.String("skips", os.DevNull, "a `file` with a regular expression in each line; one must match the reason of each skip")
	also := flag.String("also", "", "one more such expression")
	flag.Parse()
	log.SetFlags(0)
	listed, err := os.ReadFile(*skips)
	if err != nil {
		log.Fatal(err)
	}
	if err := check(os.Stdin, os.Stdout, string(listed)+"\n"+*also, *verbose); err != nil {
		log.Fatal(err)
	}
}

// A testID has an empty Test for the events of a whole package.
type testID struct{ Package, Test string }

// An event is described in "go doc test2json".
type event struct {
	testID
	Action, Output string
}

type results struct {
	out      io.Writer
	verbose  bool
	expected []*regexp.Regexp

	logs                    map[testID][]string // of the tests that have not ended
	parents                 map[testID]bool     // tests with subtests
	reported                map[testID]bool     // tests that have printed PASS or SKIP, and whose last event has not come
	passed, failed, skipped int
	problems                []error
}

func check(events io.Reader, out io.Writer, expectedSkips string, verbose bool) error {
	r := results{out: out, verbose: verbose, logs: map[testID][]string{}, parents: map[testID]bool{}, reported: map[testID]bool{}}
	for line := range strings.SplitSeq(expectedSkips, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		pattern, err := regexp.Compile(line)
		if err != nil {
			return err
		}
		r.expected = append(r.expected, pattern)
	}
	lines := bufio.NewScanner(events) // test2json splits a long line of output into several events
	for lines.Scan() {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			fmt.Fprintln(out, lines.Text()) // from a script around go test
			continue
		}
		r.add(e)
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", r.passed, r.failed, r.skipped)
	if r.passed+r.failed == 0 {
		r.problems = append(r.problems, errors.New("no test has run"))
	}
	return errors.Join(append(r.problems, lines.Err())...)
}

func (r *results) add(e event) {
	if strings.Contains(e.Output, " ns/op") { // a benchmark has no event for its end
		r.passed++
	}
	if e.Test == "" || strings.HasPrefix(e.Test, "Benchmark") {
		r.addOfPackage(e)
		return
	}
	switch e.Action {
	case "run":
		for name := path.Dir(e.Test); name != "."; name = path.Dir(name) {
			r.parents[testID{e.Package, name}] = true
		}
	case "output":
		r.addOutput(e)
	case "pass":
		if !r.parents[e.testID] { // a parent also passes if all its subtests are skipped
			r.passed++
		}
		r.end(e.testID, r.verbose)
	case "fail":
		r.failed++
		r.repeatFirstFailure(e.testID)
		r.end(e.testID, true)
	case "skip":
		r.skipped++
		r.checkSkip(e.testID)
		r.end(e.testID, false)
	}
}

func (r *results) addOutput(e event) {
	switch {
	case isOwnResult(e):
		r.reported[e.testID] = true
	case progress.MatchString(e.Output):
	case r.reported[e.testID]: // go test -json gives the crash of a parallel test to the test that has printed last
		r.addOfPackage(e)
	default:
		r.logs[e.testID] = append(r.logs[e.testID], e.Output)
	}
}

// isOwnResult reports whether a line says that its test has passed or is skipped. A log may quote such a line of another test.
func isOwnResult(e event) bool {
	line := strings.TrimLeft(e.Output, " ")
	return strings.HasPrefix(line, "--- PASS: "+e.Test+" (") || strings.HasPrefix(line, "--- SKIP: "+e.Test+" (")
}

// repeatedLines is how much of a test's log stands again at the end of the output, which is all that some CI services show.
const repeatedLines = 20

func (r *results) repeatFirstFailure(id testID) {
	if lines := r.logs[id]; r.failed == 1 {
		r.problems = append(r.problems, fmt.Errorf("the first failure is %s:\n%s", id.Test, strings.Join(lines[:min(len(lines), repeatedLines)], "")))
	}
}

// progress matches the lines that only say that a test starts or has not failed.
var progress = regexp.MustCompile(`^ *(=== |--- (PASS|SKIP)|PASS\n)`)

func (r *results) addOfPackage(e event) {
	if !progress.MatchString(e.Output) {
		fmt.Fprint(r.out, e.Output)
	}
	if strings.Contains(e.Output, "[no tests to run]") {
		r.problems = append(r.problems, fmt.Errorf("no test of %s is selected", e.Package))
	}
	if e.Action != "fail" {
		return
	}
	r.problems = append(r.problems, fmt.Errorf("%s has failed", e.Package))
	for id := range r.logs { // after a timeout, a test that has not ended has the stacks
		if id.Package == e.Package {
			r.end(id, true)
		}
	}
}

func (r *results) end(id testID, printsLog bool) {
	if printsLog && len(r.logs[id]) > 0 {
		fmt.Fprintf(r.out, "=== %s\n%s", id.Test, strings.Join(r.logs[id], ""))
	}
	delete(r.logs, id)
	delete(r.reported, id)
}

func (r *results) checkSkip(id testID) {
	if !strings.HasPrefix(id.Package, module) {
		return
	}
	reason := strings.TrimSpace(strings.Join(r.logs[id], ""))
	for _, pattern := range r.expected {
		if pattern.MatchString(reason) {
			return
		}
	}
	r.problems = append(r.problems, fmt.Errorf("unexpected skip of %s in %s: %s", id.Test, id.Package, reason))
}
