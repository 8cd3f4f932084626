// Package causecheck tests each sentence of a bug's cause and advice against the recording of its run.
//
// It is a second opinion: it reads the words that a user reads, and the raw acts. It shares no code with the packages cause and story.
// A claim needs only the facts that it states, so the check finds a false sentence, and not a true one that misses the mistake.
package causecheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A Sweep has the flags and all runs of one sweep.
type Sweep struct {
	Flags spec.Program
	Runs  []*recording.Recording

	mu sync.Mutex
}

// Add adds a run. It may be called concurrently.
func (s *Sweep) Add(r *recording.Recording) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Runs = append(s.Runs, r)
}

// A Report is the result of a check.
type Report struct {
	Bugs, Claims int      // that were checked
	False        []string // a line for each claim that is false or unknown
}

// Check checks each problem that is a bug, and the offer of --given-up in any other.
func (s *Sweep) Check(r *result.Result) (report Report) {
	for i := range r.Cells {
		c := &r.Cells[i]
		for j := range c.Problems {
			if p := &c.Problems[j]; p.IsBug() && p.IsWrong { // what only --forbid makes a bug has no cause
				report.Bugs++
				s.checkProblem(&report, r, c, p)
			} else if e := s.evidenceOf(c, p, false); e.Recording != nil {
				report.check(e, []claim{offersGivenUp}, p.Advice)
			}
		}
	}
	return report
}

func (s *Sweep) checkProblem(report *Report, r *result.Result, c *result.CellResult, p *result.Problem) {
	ofCell, ofCause := s.evidenceOf(c, p, false), s.evidenceOf(c, p, isShrunk(p))
	if ofCell.Recording == nil || ofCause.Recording == nil {
		report.False = append(report.False, c.Name()+": no run is the evidence")
		return
	}
	checkAll := func(e *evidence, text string) {
		hasCause := p.Verdict == "" && !p.IsWithoutRecovery() // otherwise the text only says how the run has ended
		if rest := report.check(e, causes, text); hasCause && !onlyJoins.MatchString(rest) {
			report.False = append(report.False, fmt.Sprintf("%s: no facts are known for %q, of %q", c.Name(), strings.TrimSpace(rest), text))
		}
	}
	checkAll(ofCause, p.Cause)
	// The moment only describes the cell. A cause from a run with one record alone has it without the kill after the grace time.
	moment := faults.MomentOf(c.Cell, c.Call)
	because := strings.NewReplacer(moment+ofCell.AddedFault(), "", moment, "").Replace(p.Because)
	if p.Outcome == cell.WrongValue { // it has the blamed record's cause
		checkAll(ofCause, because)
	} else {
		checkAll(ofCell, because)
	}
	report.check(ofCause, blames, p.Text)
	if !hasAdviceOfShrunk(r, p) {
		report.check(ofCause, advice, p.Advice)
	}
	if strings.Contains(p.Because+p.Advice, "--ignore "+p.Sink) && hasLoss(r, p.Sink) {
		report.False = append(report.False, c.Name()+": --ignore is offered for an output that has lost a record")
	}
	report.check(ofCell, flags, strings.Join([]string{p.Because, p.Evidence, p.Advice}, "; "))
}

func hasLoss(r *result.Result, sink string) bool {
	isLoss := func(p result.Problem) bool { return p.IsBug() && p.Outcome == cell.Lost && p.Sink == sink }
	return slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return slices.ContainsFunc(c.Problems, isLoss) })
}

// check tests the claims that a text makes, and returns its other words.
func (report *Report) check(e *evidence, claims []claim, text string) (rest string) {
	for _, claim := range claims {
		for _, e.words = range claim.words.FindAllStringSubmatch(text, -1) {
			report.Claims++
			if !claim.holds(e) {
				report.False = append(report.False, fmt.Sprintf("%s: false: %q, of %q", e.Cell.Name(), e.words[0], e.problem.Text))
			}
		}
		text = claim.words.ReplaceAllString(text, " ")
	}
	return text
}

var onlyJoins = regexp.MustCompile(`^(\W|\b(and|but|because|although|it|is)\b)*$`)

func isShrunk(p *result.Problem) bool { return strings.Contains(p.Evidence, "that record came alone") }

// hasAdviceOfShrunk reports whether a problem has taken its advice from another problem of its bug, where that advice is checked.
func hasAdviceOfShrunk(r *result.Result, p *result.Problem) bool {
	isSource := func(other result.Problem) bool { return isShrunk(&other) && other.Advice == p.Advice }
	return !isShrunk(p) && slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return slices.ContainsFunc(c.Problems, isSource) })
}

// evidenceOf finds the run of a cell, or the experiment in which one record has met its fault alone.
func (s *Sweep) evidenceOf(c *result.CellResult, p *result.Problem, isExperiment bool) *evidence {
	e := &evidence{sweep: s, problem: p}
	for _, r := range s.Runs {
		switch {
		case r.Survey != nil:
			e.usual = append(e.usual, r)
		case r.Purpose.IsExperiment() != isExperiment:
		case r.Purpose.IsExperiment() && strings.TrimSuffix(r.Cell.Name(), "@alone") == c.Name():
			e.Recording = r
		case r.Cell == c.Cell && r.Output == c.Output: // a cell may have run several times
			e.Recording = r
		}
	}
	return e
}
