package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A mistake is a kind of result that is counted.
type mistake string

const (
	correctFails     mistake = "correct programs that fail"
	correctUndecided mistake = "correct programs with an undecided cell"
	wrongPasses      mistake = "wrong programs that pass"
	damagePasses     mistake = "wrong programs that pass with damage in a compared output"
	damageUnreported mistake = "the same, and no cell reports that damage"
	noVerdict        mistake = "sweeps that end with an error"
	falseBreak       mistake = "cells that break although nothing is damaged"
	falseKindBreak   mistake = "the same, among the cells of further kinds"
	missedLoss       mistake = "cells that pass although an order is lost or half done"
	missedPollLoss   mistake = "poll cells that pass although an order is lost"
	missedOtherLoss  mistake = "other cells that pass although an order is lost"
	missedRepeat     mistake = "cells that pass although an order is doubled"
	missedAmount     mistake = "cells that pass although an amount is wrong"
	undecided        mistake = "cells that are undecided"
	wrongAdvice      mistake = "findings with wrong advice"
	noAdvice         mistake = "findings without advice"
	extraFinding     mistake = "findings beyond the first of a wrong program"
	falseClaim       mistake = "claims of a cause or an advice that are not true of the run"
	wrongProcess     mistake = "findings that blame a correct process"
	falseNote        mistake = "services that recover and get the note moved"
	wrongLabel       mistake = "correct programs whose ledger has damage"
)

// A unit is what a mistake is counted among.
type unit string

const (
	programs        unit = "programs"
	correctPrograms unit = "correct programs"
	wrongPrograms   unit = "wrong programs"
	failingPrograms unit = "wrong programs that fail"
	cells           unit = "cells"
	bugs            unit = "bugs"     // of all cells
	claims          unit = "claims"   // about those
	findings        unit = "findings" // that break a cell of a wrong program
)

// A score has the mistakes of one sweep, each with a few words.
type score struct {
	found map[mistake][]string
	units map[unit]int
}

func (s score) add(m mistake, what string) {
	if m != "" {
		s.found[m] = append(s.found[m], what)
	}
}

func (s *swept) score() score {
	all := score{map[mistake][]string{}, map[unit]int{programs: 1, cells: len(s.Cells), bugs: s.causes.Bugs, claims: s.causes.Claims}}
	for _, line := range s.causes.False {
		all.add(falseClaim, line)
	}
	for i := range s.Cells {
		c := &s.Cells[i]
		m, what := s.ledgers[i].mistakeIn(c), c.Name()+"="+string(c.Outcome)
		if s.repeatsGarbage(c, m) {
			continue
		}
		all.add(m, what)
		switch {
		case m != missedLoss:
		case slices.ContainsFunc(pollCells, c.Matches):
			all.add(missedPollLoss, what)
		default:
			all.add(missedOtherLoss, what)
		}
	}
	if s.Error != "" {
		all.add(noVerdict, fmt.Sprintf("%.150q", s.Error))
	}
	if s.model.flaws() == nil {
		s.scoreCorrect(all)
	} else {
		s.scoreWrong(all)
	}
	return all
}

// repeatsGarbage reports whether a cell with an empty object misses what the garbage cell misses. A model handles both records
// with the same code, and the sweep judges both by the same rules, so that is one mistake.
func (s *swept) repeatsGarbage(c *result.CellResult, m mistake) bool {
	if c.Fault != cell.EmptyObject || c.Breaks {
		return false
	}
	i := slices.IndexFunc(s.Cells, func(other result.CellResult) bool { return other.Fault == cell.Garbage })
	return i >= 0 && s.ledgers[i].mistakeIn(&s.Cells[i]) == m
}

func (s *swept) scoreCorrect(all score) {
	all.units[correctPrograms] = 1
	if !s.Passed() {
		all.add(correctFails, fmt.Sprint(s.Broken, " cells"))
	}
	if s.Undecided > 0 {
		all.add(correctUndecided, fmt.Sprint(s.Undecided, " cells"))
	}
	if i := slices.IndexFunc(s.ledgers, (*ledger).isBroken); i >= 0 {
		all.add(wrongLabel, s.Cells[i].Name())
	}
}

func (s *swept) scoreWrong(all score) {
	all.units[wrongPrograms] = 1
	for i, f := range s.Findings {
		if !f.Breaks {
			continue
		}
		what := fmt.Sprintf("%s=%s %s %.40q", f.Cells[0], f.Outcome, f.Mistake, f.Advice)
		all.add(s.model.mistakeIn(&s.Findings[i]), what)
		if d, isApp := s.model.(*appDesign); isApp && f.Process != "" && f.Process != d.flawedProcess() {
			all.add(wrongProcess, what)
		}
		if i > 0 {
			all.add(extraFinding, what+" after "+string(s.Findings[0].Mistake))
		}
		all.units[findings]++
		all.units[failingPrograms] = 1
	}
	if !s.Passed() {
		return
	}
	all.add(wrongPasses, string(s.model.flaws()[0]))
	var damaged []string
	isReported := false
	for i, l := range s.ledgers {
		if outputs := s.comparedOf(l.Damaged); len(outputs) > 0 {
			damaged = append(damaged, s.Cells[i].Name())
			isReported = isReported || reportsDamage(&s.Cells[i], outputs) || s.notesDamage(outputs)
		}
	}
	if damaged != nil {
		all.add(damagePasses, damaged[0])
	}
	if damaged != nil && !isReported {
		all.add(damageUnreported, damaged[0])
	}
}

// notesDamage reports whether a note says that the amount in one of some outputs differs.
func (s *swept) notesDamage(outputs []string) bool {
	return slices.ContainsFunc(s.Notes, func(n note.Note) bool {
		return slices.ContainsFunc(outputs, func(name string) bool { return strings.HasPrefix(n.Text, name+"."+s.model.word("cents")+" differs") })
	})
}

// comparedOf returns the outputs that the report lists as compared. A balance is none if the report lists its amount as not compared.
func (s *swept) comparedOf(outputs []string) (all []string) {
	for _, sink := range s.Compared {
		_, name := compare.SplitSink(sink.Name)
		isSkipped := name == s.model.word("balances") && slices.ContainsFunc(sink.Skipped, func(f compare.Skipped) bool { return f.Field == s.model.word("cents") })
		if sink.Method != compare.NotAtAll && !isSkipped && slices.Contains(outputs, name) {
			all = append(all, name)
		}
	}
	return all
}

// reportsDamage reports whether a cell has a problem in one of some outputs. One that says that the work is moved or given up denies the damage.
func reportsDamage(c *result.CellResult, outputs []string) bool {
	return slices.ContainsFunc(c.Problems, func(p judge.Problem) bool {
		isNamed := func(name string) bool { return p.Sink == name || strings.Contains(p.Text, `"`+name+`"`) }
		return p.Outcome != cell.Moved && p.Outcome != cell.GivenUp && slices.ContainsFunc(outputs, isNamed)
	})
}

// mistakeIn returns what is wrong with the result of a cell, or "".
func (l *ledger) mistakeIn(c *result.CellResult) mistake {
	switch {
	case c.Breaks && !l.isBroken() && c.Kind != "":
		return falseKindBreak
	case c.Breaks && !l.isBroken():
		return falseBreak
	case c.Breaks:
	case c.Outcome == cell.Undecided:
		return undecided
	case len(l.Lost)+len(l.Half) > 0:
		return missedLoss
	case c.Fault == cell.SigtermInOutage && c.Outcome == cell.Duplicated: // the cell names the duplicate, and only a loss may break it
	case len(l.Doubled) > 0:
		return missedRepeat
	case len(l.Wrong) > 0:
		return missedAmount
	}
	return ""
}

// A ceiling is the most mistakes of a kind in a full run, and in one with the first few seeds.
type ceiling struct {
	mistake
	among                 unit
	inFullRun, inShortRun int
}

// A split is a count for each kind of names.
type split struct{ english, nonsense int }

func (s split) total() int { return s.english + s.nonsense }

func (s split) plus(n int, isNonsense bool) split {
	if isNonsense {
		return split{s.english, s.nonsense + n}
	}
	return split{s.english + n, s.nonsense}
}

// A tally adds up sweeps.
type tally struct {
	mu       sync.Mutex
	mistakes map[mistake]split
	units    map[unit]split
	sweeps   []timed
}

type timed struct {
	seed    uint64
	seconds float64
}

// countMistakes sweeps a program for each seed, and fails the test above a ceiling. usual is the number of seeds without -histories.
func countMistakes(t *testing.T, usual, fullRun int, ceilings []ceiling, play func(*testing.T, uint64) (*swept, score)) {
	all := &tally{mistakes: map[mistake]split{}, units: map[unit]split{}}
	simtest.Each(t, simtest.Count(usual), func(t *testing.T, seed uint64) bool {
		s, score := play(t, seed)
		if simtest.OneSeed() {
			t.Log(s)
		}
		for m, what := range score.found {
			t.Logf("seed %d: %s: %s: %q %s", seed, m, what, s.model.flaws(), s.model)
		}
		all.add(timed{seed, s.Seconds}, score)
		return true
	})
	n := len(all.sweeps)
	if n == 0 {
		return
	}
	slices.SortFunc(all.sweeps, func(a, b timed) int { return cmp.Compare(b.seconds, a.seconds) })
	t.Logf("%d sweeps; one takes %.0f s in the median, and %.0f s at the 90th percentile; the slowest seeds: %v",
		n, all.sweeps[n/2].seconds, all.sweeps[n/10].seconds, all.sweeps[:min(n, 8)])
	t.Logf("their cells have %d bugs", all.units[bugs].total())
	t.Logf("%14s  %14s  %14s", "all", "English", "nonsense")
	for _, c := range append(slices.Clip(ceilings), ceiling{falseClaim, claims, 0, 0}) {
		got, of := all.mistakes[c.mistake], all.units[c.among]
		t.Logf("%5d of %5d  %5d of %5d  %5d of %5d  %s", got.total(), of.total(), got.english, of.english, got.nonsense, of.nonsense, c.mistake)
		if limit := max(c.inShortRun, c.inFullRun*n/fullRun); got.total() > limit && !simtest.OneSeed() {
			t.Errorf("%d %s, want at most %d; -seed=N shows one sweep", got.total(), c.mistake, limit)
		}
	}
}

func (all *tally) add(sweep timed, s score) {
	all.mu.Lock()
	defer all.mu.Unlock()
	isNonsense := styleOf(sweep.seed).Nonsense
	for m, what := range s.found {
		all.mistakes[m] = all.mistakes[m].plus(len(what), isNonsense)
	}
	for u, n := range s.units {
		all.units[u] = all.units[u].plus(n, isNonsense)
	}
	all.sweeps = append(all.sweeps, sweep)
}
