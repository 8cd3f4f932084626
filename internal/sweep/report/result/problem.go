package result

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

// A Problem is what the judge has found, and how it counts in this sweep. Only gate.go decides the latter.
type Problem struct {
	judge.Problem
	Breaks bool `json:"breaks"` // it fails the sweep

	// With an earlier report, a problem breaks nothing if that has it, or if only one run has shown it.
	Known       bool `json:"known,omitempty"`
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	Number int `json:"finding,omitempty"` // of its finding, from 1

	knownAs  *judge.Alias // in the earlier report, or nil
	warns    bool         // it is a finding although it breaks nothing
	noteName string       // if it is wrong and only warns, the value of --forbid with which it breaks
}

// IsBug reports whether a problem is a bug of the program: it breaks its cell, or would without --baseline.
func (p *Problem) IsBug() bool {
	if p.Outcome == cell.CouldNotRun {
		return false
	}
	return p.Breaks || p.Known || p.Unconfirmed
}

// CauseKey is equal for problems that have one cause.
func (p *Problem) CauseKey() string {
	isWarning := !p.Breaks && !p.IsBug()
	if isWarning && p.Advice != "" { // the text names the output, and one doubt may be about several
		return fmt.Sprint(p.Outcome, "\n", p.Process, "\n", cmp.Or(p.Key, p.Advice))
	}
	if p.Outcome == cell.Lost && p.Mistake != "" && p.Mistake.IsOfHandler() { // the write of each output may have the mistake on its own
		return fmt.Sprint(p.IsBug(), p.Process, "\n", p.Mistake, "\n", p.Sink)
	}
	if p.Mistake != "" {
		return fmt.Sprint(p.IsBug(), p.Process, "\n", p.Mistake)
	}
	return fmt.Sprint(p.Outcome, "\n", p.Breaks, p.Known, p.Unconfirmed, "\n", cmp.Or(p.Key, p.Cause+"\n"+p.Advice))
}

// Remarks returns the evidence, and why a problem that is wrong only warns.
func (p *Problem) Remarks() string {
	if p.noteName != note.Unproven {
		return p.Evidence
	}
	return phrase.JoinClauses(p.Evidence, "this only warns, because "+p.Unproven)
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
