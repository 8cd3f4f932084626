package result

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Problem is what the judge has found, and how it counts in this sweep. Only gate.go decides the latter.
type Problem struct {
	judge.Problem
	Breaks bool `json:"breaks"`              // it fails the sweep
	IsOpen bool `json:"undecided,omitempty"` // it leaves the sweep undecided

	Doubt       string `json:"doubt,omitempty"`        // why it proves no bug although it is wrong
	ForbiddenBy string `json:"forbidden_by,omitempty"` // the value of --forbid without which it would be no bug

	Known bool `json:"known,omitempty"` // the earlier report has it, so it breaks nothing
	// WasUnconfirmed is only read, from the report of a release that excused a new bug if only one run had shown it. See migrate.
	WasUnconfirmed bool `json:"unconfirmed,omitempty"`

	Number int `json:"finding,omitempty"` // of its finding, from 1

	knownAs *judge.Alias // in the earlier report, or nil
	warns   bool         // it is a finding although it breaks nothing
}

// IsBug reports whether a problem is a bug of the program: it breaks its cell, or would without --baseline.
func (p *Problem) IsBug() bool {
	if p.Outcome == cell.CouldNotRun {
		return false
	}
	return p.Breaks || p.Known
}

// CauseKey is equal for problems that have one cause.
func (p *Problem) CauseKey() string {
	isWarning := !p.Breaks && !p.IsBug()
	if isWarning && p.Advice != "" { // the text names the output, and one doubt may be about several
		return fmt.Sprint(p.Outcome, p.IsOpen, "\n", p.Process, "\n", cmp.Or(p.Key, p.Advice))
	}
	if p.Outcome == cell.Lost && p.Mistake != "" && p.Mistake.IsOfHandler() { // the write of each output may have the mistake on its own
		return fmt.Sprint(p.IsBug(), p.Process, "\n", p.Mistake, "\n", p.Sink)
	}
	if p.Mistake != "" {
		return fmt.Sprint(p.IsBug(), p.Process, "\n", p.Mistake)
	}
	return fmt.Sprint(p.Outcome, "\n", p.Breaks, p.Known, "\n", cmp.Or(p.Key, p.Cause+"\n"+p.Advice))
}

// Remarks returns the evidence, and why a problem does not count as its outcome usually does.
func (p *Problem) Remarks() string {
	switch {
	case p.ForbiddenBy != "":
		return phrase.JoinClauses(p.Evidence, "this fails because of --forbid "+text.ShellWord(p.ForbiddenBy))
	case p.Doubt != "" && p.warns:
		return phrase.JoinClauses(p.Evidence, "this proves no bug, because "+p.Doubt)
	}
	return p.Evidence
}

// Lines returns a problem for the report of its cell, without advice that the report already has.
func (p *Problem) Lines(report string) string {
	var lines []string
	if p.Text != "" {
		lines = append(lines, string(p.Outcome)+"  "+p.Text)
	}
	if remarks := p.Remarks(); remarks != "" {
		lines = append(lines, "  "+remarks)
	}
	if p.Advice != "" && !strings.Contains(report, p.Advice) {
		lines = append(lines, "  to do: "+p.Advice)
	}
	return strings.Join(lines, "\n")
}
