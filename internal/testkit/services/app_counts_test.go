package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// The mistakes that are counted only for applications.
const (
	correctAppFails mistake = "correct applications that fail"
	wrongAppPasses  mistake = "wrong applications that pass"
	noVerdict       mistake = "sweeps that end with an error"
	falseAppBreak   mistake = "cells that break although nothing is lost, half done or doubled"
	missedOrder     mistake = "cells that pass although an order is lost or half done"
	missedDouble    mistake = "cells that pass although an order is doubled"
)

// fullAppRun is the number of applications of docs/reliability.md.
const fullAppRun = 300

// appCeilings has the most mistakes of each kind in a full run, and in one with the first few seeds.
var appCeilings = []struct {
	mistake
	inFullRun, inShortRun int
}{
	{correctAppFails, 0, 0}, {wrongAppPasses, 4, 0}, {noVerdict, 0, 0}, {falseAppBreak, 3, 0}, {missedOrder, 3, 0}, {missedDouble, 15, 0},
	{undecided, 3, 0}, {wrongAdvice, 10, 0}, {noAdvice, 2, 0},
}

// appAdvice has the beginning of each advice that a report may give, and whether following it corrects a mistake of the design. Any other is wrong.
var appAdvice = []struct {
	begins string
	helps  func(*appDesign) bool
}{
	{"write the event to an outbox table", func(d *appDesign) bool { return !d.hasRelay() && !d.hasWorkerFlaw() && !d.hasKeyFlaw() }},
	{"commit the offset only after the work is stored", func(d *appDesign) bool { return d.hasWorkerFlaw() && d.Idempotent }},
	{"let the relay mark or delete a row only after", func(d *appDesign) bool { return d.hasRelay() && (d.MarksEarly || d.IgnoresError) }},
	{"store the idempotency key in the same transaction", func(d *appDesign) bool { return d.Idempotency == keyBefore || d.Idempotency == keyAfter }},
	{"give the idempotency key a unique constraint", (*appDesign).hasKeyFlaw},
	{"respond only after the broker has acknowledged", func(d *appDesign) bool { return d.RespondsEarly || d.IgnoresError || d.Flow == queueInMemory }},
	{"respond only after the work is stored", func(d *appDesign) bool { return d.Flow == queueInMemory }},
	{"send the same key and value in each attempt", func(d *appDesign) bool { return d.Flow == sendThenCommit }},
	{"a record may come again: make the effect idempotent", func(d *appDesign) bool { return !d.Idempotent }},
}

func (d *appDesign) hasWorkerFlaw() bool {
	return d.Books != "" && !d.Idempotent || d.Commits == beforeWork || d.Commits == timerFetched || d.OnFailure == skipsFailure
}

func (d *appDesign) hasKeyFlaw() bool { return d.Idempotency != "" && d.Idempotency != keyWithWork }

// mistakeIn returns what is wrong with the advice of a finding, or "".
func (d *appDesign) mistakeIn(f *sweep.Finding) mistake {
	if f.Advice == "" {
		return noAdvice
	}
	for _, a := range appAdvice {
		if strings.HasPrefix(f.Advice, a.begins) && a.helps(d) {
			return ""
		}
	}
	return wrongAdvice
}

// mistakeIn returns what is wrong with the result of a cell, or "".
func (l *appLedger) mistakeIn(c *sweep.CellResult) mistake {
	switch {
	case c.Breaks && !l.isBroken():
		return falseAppBreak
	case c.Breaks:
	case c.Outcome == sweep.Undecided:
		return undecided
	case len(l.Lost)+len(l.Half) > 0:
		return missedOrder
	case len(l.Doubled) > 0:
		return missedDouble
	}
	return ""
}

// mistakes returns the mistakes of a sweep by their kind, and the number of findings that break a cell of a wrong application.
func (s *sweptApp) mistakes() (found map[mistake][]string, findings int) {
	found = map[mistake][]string{}
	for i := range s.Cells {
		c := &s.Cells[i]
		if m := s.truth(c).mistakeIn(c); m != "" {
			found[m] = append(found[m], c.Name()+"="+string(c.Outcome))
		}
	}
	flaws := s.design.flaws()
	for i, f := range s.Findings {
		if !f.Breaks || flaws == nil {
			continue
		}
		findings++
		if m := s.design.mistakeIn(&s.Findings[i]); m != "" {
			found[m] = append(found[m], fmt.Sprintf("%s=%s %.40q", f.Cells[0], f.Outcome, f.Advice))
		}
	}
	if s.Error != "" {
		found[noVerdict] = []string{fmt.Sprintf("%.150q", s.Error)}
	}
	if flaws == nil && !s.Passed() {
		found[correctAppFails] = []string{fmt.Sprint(s.Broken, " cells")}
	} else if flaws != nil && s.Passed() {
		found[wrongAppPasses] = []string{string(flaws[0])}
	}
	return found, findings
}

func TestApplications(t *testing.T) {
	skipIfShort(t)
	var mu sync.Mutex
	var all []timed
	var passing []float64
	counts, cells, findings := map[mistake]int{}, 0, 0
	simtest.Each(t, simtest.Count(8), func(t *testing.T, seed uint64) bool {
		s := sweepApp(t, appDesignOf(seed))
		if simtest.OneSeed() {
			t.Log(s)
		}
		found, n := s.mistakes()
		mu.Lock()
		defer mu.Unlock()
		t.Logf("seed %d: %d cells, %d findings, %.0f s, passes: %v", seed, len(s.Cells), n, s.Seconds, s.Passed())
		for m, what := range found {
			counts[m] += len(what)
			t.Logf("seed %d: %s: %s: %q %s", seed, m, what, s.design.flaws(), s.design)
		}
		if all, cells, findings = append(all, timed{seed, s.Seconds}), cells+len(s.Cells), findings+n; s.Passed() {
			passing = append(passing, s.Seconds)
		}
		return true
	})
	n := len(all)
	slices.SortFunc(all, func(a, b timed) int { return cmp.Compare(b.seconds, a.seconds) })
	t.Logf("%d applications, %d cells, %d findings; a sweep takes %.0f s in the median, and %.0f s at the 90th percentile; the slowest seeds: %v",
		n, cells, findings, all[n/2].seconds, all[n/10].seconds, all[:min(n, 8)])
	if slices.Sort(passing); len(passing) > 0 {
		t.Logf("a sweep that passes takes %.0f s in the median", passing[len(passing)/2])
	}
	for _, c := range appCeilings {
		t.Logf("%5d  %s", counts[c.mistake], c.mistake)
		if limit := max(c.inShortRun, c.inFullRun*n/fullAppRun); counts[c.mistake] > limit && !simtest.OneSeed() {
			t.Errorf("%d %s, want at most %d; -seed=N shows one sweep", counts[c.mistake], c.mistake, limit)
		}
	}
}
