package main

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An outcome is the result of a cell: the worst kind of finding of the verdict, or one of these.
type outcome string

const (
	exactlyOnce   outcome = "exactly once"
	programFailed outcome = "program failed"
	hung          outcome = "hung"
	notReached    outcome = "not reached"
	couldNotRun   outcome = "could not run"
)

// outcomes lists all outcomes.
var outcomes = func() []outcome {
	all := []outcome{exactlyOnce}
	for _, k := range verdict.Kinds {
		all = append(all, outcomeOfKind(k))
	}
	return append(all, programFailed, hung, notReached, couldNotRun)
}()

func outcomeOfKind(k verdict.Kind) outcome { return outcome(strings.ReplaceAll(string(k), "_", " ")) }

const outputJUnit = "junit"

// unnoticedKinds are the findings that a program cannot know of. They count even if the program fails.
var unnoticedKinds = []verdict.Kind{verdict.FalselyAcknowledged, verdict.Duplicated, verdict.ProbablyDuplicated, verdict.CommittedTwice}

// outcomeOfRun returns the outcome of a run. If the program failed, only unnoticedKinds count.
func outcomeOfRun(r runResult, v fencepost.Verdict, fired int) outcome {
	unnoticed := worstOf(unnoticedKinds, v)
	switch {
	case r.hung:
		return hung
	case r.code != exitOK && unnoticed != exactlyOnce:
		return unnoticed
	case r.code != exitOK:
		return programFailed
	case v.State == fencepost.Pending:
		return couldNotRun // there were too many records to decide; the report says so
	case fired == 0 && v.State == fencepost.ExactlyOnce:
		return notReached
	}
	return worstOf(verdict.Kinds, v)
}

// worstOf returns the first of kinds that the verdict has.
func worstOf(kinds []verdict.Kind, v fencepost.Verdict) outcome {
	for _, k := range kinds {
		if slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Totals[k] > 0 }) {
			return outcomeOfKind(k)
		}
	}
	return exactlyOnce
}

// A cellResult is the result of one cell.
type cellResult struct {
	fencepost.Cell
	Outcome  outcome `json:"outcome"`
	Breaks   bool    `json:"breaks"`
	ExitCode int     `json:"exit_code"`
	Seconds  float64 `json:"seconds"`
	Report   string  `json:"report"`
	Output   string  `json:"output"` // the end of what the program printed

	kept bool // --expect allows the findings
}

// An allowance is a value of --allow: cells that may break.
type allowance struct {
	pattern string
	outcome outcome // "" for any
}

func parseAllowances(texts []string) (all []allowance, err error) {
	for _, text := range texts {
		pattern, name, _ := strings.Cut(text, "=")
		o := outcome(strings.ReplaceAll(name, "-", " "))
		if o != "" && !slices.Contains(outcomes, o) {
			return nil, fmt.Errorf("--allow %q: unknown outcome %q: want %s", text, name, joinOutcomes())
		}
		if err := checkPattern("--allow", pattern); err != nil {
			return nil, err
		}
		all = append(all, allowance{pattern, o})
	}
	return all, nil
}

// checkPattern returns an error if a pattern matches no cell of any sweep.
func checkPattern(flag, pattern string) error {
	workload := fencepost.Workload{Produces: 3, Inits: 3, HandledProduces: 3, HandledInits: 3, Brokers: 2, Commits: 3, TxnEnds: 3}
	if !slices.ContainsFunc(fencepost.SweepCells(workload, fencepost.DefaultSweepDelay), func(c fencepost.Cell) bool { return c.Matches(pattern) }) {
		return fmt.Errorf("%s %q matches no cell: want {produce,init_producer_id,offset_commit,end_txn}/{before,after}/"+
			"{disconnect,drop,retriable,fatal,delay,crash,move}/{first,middle,last,each}, or one of these words", flag, pattern)
	}
	return nil
}

// shellQuote formats the words of a command for a shell.
func shellQuote(words []string) string {
	var all []string
	for _, w := range words {
		if w == "" || strings.ContainsFunc(w, func(r rune) bool { return !strings.ContainsRune(shellSafe, r) }) {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		all = append(all, w)
	}
	return strings.Join(all, " ")
}

// shellSafe has the characters that need no quotes.
const shellSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-"

func joinOutcomes() string {
	var names []string
	for _, o := range outcomes {
		names = append(names, string(o))
	}
	return fault.JoinOr(names)
}

// breaks reports whether a cell counts as broken.
func breaks(r cellResult, allowed []allowance) bool {
	if r.Outcome == exactlyOnce || r.Outcome == programFailed && r.Fault == "fatal" {
		return false
	}
	return !slices.ContainsFunc(allowed, func(a allowance) bool {
		return r.Cell.Matches(a.pattern) && (a.outcome == "" || a.outcome == r.Outcome)
	})
}

// A sweepResult is the result of a sweep.
type sweepResult struct {
	Command  []string           `json:"command"`
	Seed     uint64             `json:"seed"`
	Workload fencepost.Workload `json:"workload"`
	Cells    []cellResult       `json:"cells"`
	Broken   int                `json:"broken"`

	planned     int    // number of cells, also if it was interrupted
	repeatFlags string // see sweeper.repeatFlags
}

func (r sweepResult) write(w io.Writer, form string) error {
	switch form {
	case outputJSON:
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(r)
	case outputJUnit:
		return r.writeJUnit(w)
	}
	return r.writeText(w, isTerminal(w) && os.Getenv("NO_COLOR") == "")
}

// writeText prints one line for each cell, and then the findings of the cells that break.
func (r sweepResult) writeText(w io.Writer, color bool) error {
	var s strings.Builder
	fmt.Fprintf(&s, "%s sends %d produce requests and %d init_producer_id requests\n\n",
		shellQuote(r.Command), r.Workload.Produces, r.Workload.Inits)
	width := len("program failed")
	for _, c := range r.Cells {
		width = max(width, len(c.Outcome))
	}
	for _, c := range r.Cells {
		mark, name := " ", fmt.Sprintf("%-*s", width, c.Outcome)
		if c.Breaks {
			mark = "!"
			if color {
				name = "\x1b[31m" + name + "\x1b[0m"
			}
		}
		fmt.Fprintf(&s, "%s %s  %s\n", mark, name, c.Rule)
	}
	for _, c := range r.Cells {
		if c.Breaks {
			fmt.Fprintf(&s, "\n%s: %s (exit code %d, %.1f s)\n%s\n", c.Name(), c.Outcome, c.ExitCode, c.Seconds, indent(c.Report))
			fmt.Fprintf(&s, "  repeat with: fencepost %s --fault '%s' -- %s\n", r.repeatFlags, c.Rule, shellQuote(r.Command))
		}
	}
	fmt.Fprintf(&s, "\n%d of %d cells break (seed %d)\n", r.Broken, len(r.Cells), r.Seed)
	_, err := io.WriteString(w, s.String())
	return err
}

func indent(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }

type junitSuite struct {
	XMLName  xml.Name    `xml:"testsuite"`
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Seconds string        `xml:"time,attr"`
	Failure *junitFailure `xml:"failure,omitempty"`
	Output  string        `xml:"system-out,omitempty"`
}

type junitFailure struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

func (r sweepResult) writeJUnit(w io.Writer) error {
	suite := junitSuite{Name: "fencepost sweep", Tests: len(r.Cells), Failures: r.Broken}
	for _, c := range r.Cells {
		jc := junitCase{Class: "fencepost." + c.API, Name: c.Name(), Seconds: fmt.Sprintf("%.3f", c.Seconds), Output: c.Output}
		if c.Breaks {
			jc.Failure = &junitFailure{Message: string(c.Outcome) + ": " + c.Rule, Text: c.Report}
		}
		suite.Cases = append(suite.Cases, jc)
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(suite); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}
