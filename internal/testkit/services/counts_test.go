// Package services measures how often a sweep is wrong. It sweeps a model service in virtual time. The seed chooses the design, and so says
// whether it is correct, and a ledger says what each run has really lost or doubled.
package services

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

func TestMain(m *testing.M) { simtest.Main(m) }

// A mistake is a kind of result that is counted.
type mistake string

const (
	correctFails mistake = "correct services that fail"
	wrongPasses  mistake = "wrong services that pass"
	falseBreak   mistake = "cells that break although nothing is lost or doubled"
	missedLoss   mistake = "cells that pass although a record is lost"
	missedRepeat mistake = "cells that pass although a record is doubled"
	undecided    mistake = "cells that are undecided"
	wrongAdvice  mistake = "findings with wrong advice"
	noAdvice     mistake = "findings without advice"
	falseNote    mistake = "services that recover and get the note moved"
)

// fullRun is the number of services of docs/reliability.md.
const fullRun = 1000

// ceilings has the most mistakes of each kind in a full run, and in one with the first few seeds.
var ceilings = []struct {
	mistake
	inFullRun, inShortRun int
}{
	{correctFails, 2, 0}, {wrongPasses, 24, 1}, {falseBreak, 20, 0}, {missedLoss, 390, 4}, {missedRepeat, 55, 10}, {undecided, 220, 4},
	{wrongAdvice, 40, 1}, {noAdvice, 110, 3}, {falseNote, 0, 0},
}

// mistakeOf returns what is wrong with the result of a cell, or "".
func mistakeOf(c *sweep.CellResult, truth *ledger) mistake {
	switch {
	case c.Breaks && !truth.isBroken():
		return falseBreak
	case c.Breaks:
	case c.Outcome == sweep.Undecided:
		return undecided
	case len(truth.Lost) > 0:
		return missedLoss
	case len(truth.Doubled) > 0:
		return missedRepeat
	}
	return ""
}

// A tally adds up sweeps.
type tally struct {
	mu       sync.Mutex
	counts   map[mistake]int
	cells    int
	findings int // that break a cell of a wrong service
	services []timed
}

type timed struct {
	seed    uint64
	seconds float64
}

func (all *tally) add(t *testing.T, seed uint64, s *swept) {
	all.mu.Lock()
	defer all.mu.Unlock()
	found := map[mistake][]string{}
	for i := range s.Cells {
		c := &s.Cells[i]
		if m := mistakeOf(c, s.truth(c)); m != "" {
			found[m] = append(found[m], c.Name()+"="+string(c.Outcome))
		}
	}
	for i, f := range s.Findings {
		if !f.Breaks || s.design.flaws() == nil {
			continue
		}
		all.findings++
		if m := adviceMistakeOf(&s.Findings[i], s.design); m != "" {
			found[m] = append(found[m], fmt.Sprintf("%s=%s %.40q", f.Cells[0], f.Outcome, f.Advice))
		}
	}
	switch flaws := s.design.flaws(); {
	case flaws == nil && !s.Passed():
		found[correctFails] = []string{fmt.Sprintf("%.100q", s.Error)}
	case flaws != nil && s.Passed():
		found[wrongPasses] = []string{string(flaws[0])}
	}
	if !s.design.StaysBroken && slices.ContainsFunc(s.Notes, func(n sweep.Note) bool { return n.Name == "moved" }) {
		found[falseNote] = []string{"moved"}
	}
	for m, what := range found {
		all.counts[m] += len(what)
		t.Logf("seed %d: %s: %s: %s", seed, m, what, s.design)
	}
	all.cells, all.services = all.cells+len(s.Cells), append(all.services, timed{seed, s.Seconds})
}

func TestServices(t *testing.T) {
	all := &tally{counts: map[mistake]int{}}
	simtest.Each(t, simtest.Count(20), func(t *testing.T, seed uint64) bool {
		s := sweepDesign(t, designOf(seed), nil)
		if all.add(t, seed, s); simtest.OneSeed() {
			t.Log(s)
		}
		return true
	})
	n := len(all.services)
	slices.SortFunc(all.services, func(a, b timed) int { return cmp.Compare(b.seconds, a.seconds) })
	t.Logf("%d services, %d cells, %d findings; a sweep takes %.0f s in the median, and %.0f s at the 90th percentile; the slowest seeds: %v",
		n, all.cells, all.findings, all.services[n/2].seconds, all.services[n/10].seconds, all.services[:min(n, 8)])
	for _, c := range ceilings {
		t.Logf("%5d  %s", all.counts[c.mistake], c.mistake)
		if limit := max(c.inShortRun, c.inFullRun*n/fullRun); all.counts[c.mistake] > limit && !simtest.OneSeed() {
			t.Errorf("%d %s, want at most %d; -seed=N shows one sweep", all.counts[c.mistake], c.mistake, limit)
		}
	}
}
