package services

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// This file counts the saved results, without any sweep. A verdict that varies counts as the mistake.

// simulations are in the order of their table in ../README.md.
var simulations = []simulation{serviceSeeds, retrySeeds, handlerSeeds, readModelSeeds, layoutSeeds, appSeeds, pollSeeds, sagaSeeds}

// results counts the sweeps of the wrong programs of a model, or those of the correct ones.
type results struct{ passed, undecided, failed int }

func (r results) all() int { return r.passed + r.undecided + r.failed }

// rates are the counts of a model's seeds in ".ci/full models".
type rates struct {
	wrong, correct results
	onlyInLag      int // of the correct ones that are undecided
}

func (m simulation) rates(t *testing.T, saved *savedResults) (r rates) {
	for seed := m.first; seed < m.first+uint64(m.seeds); seed++ {
		verdicts := saved.seeds[seed][verdictKey]
		switch {
		case verdicts == nil:
			t.Fatalf("%s lacks seed %d", m.file(), seed)
		case slices.Contains(verdicts, wrongPassed):
			r.wrong.passed++
		case slices.Contains(verdicts, wrongOpen):
			r.wrong.undecided++
		case slices.Contains(verdicts, wrongFailed):
			r.wrong.failed++
		case slices.Contains(verdicts, correctFailed):
			r.correct.failed++
		case slices.Contains(verdicts, correctOpen):
			r.correct.undecided++
		case slices.Contains(verdicts, correctOpenInLag):
			r.correct.undecided++
			r.onlyInLag++
		default:
			r.correct.passed++
		}
	}
	return r
}

// maxUndecided is the percentage of all correct programs that may be undecided, apart from a lag of the input.
const maxUndecided = 3

func TestSavedCeilings(t *testing.T) {
	undecided, correct := 0, 0
	for _, m := range simulations {
		saved := m.read(t)
		r := m.rates(t, saved)
		undecided, correct = undecided+r.correct.undecided-r.onlyInLag, correct+r.correct.all()
		if r.wrong.passed > m.maxWrongPasses {
			t.Errorf("%s: %d wrong programs pass, want at most %d", m.file(), r.wrong.passed, m.maxWrongPasses)
		}
		if r.correct.failed > m.maxCorrectFails {
			t.Errorf("%s: %d correct programs fail, want at most %d", m.file(), r.correct.failed, m.maxCorrectFails)
		}
		if saved.minReached[m.ciSeeds()] == 0 || saved.minReached[m.gateSeeds()] == 0 {
			t.Errorf("%s lacks a minimum of reached cells", m.file())
		}
		for seed := range uint64(m.inCI) {
			if saved.seeds[seed+1] == nil {
				t.Errorf("%s lacks seed %d, which .ci/run sweeps", m.file(), seed+1)
			}
		}
		for seed, f := range saved.seeds {
			for _, never := range m.never {
				if subject := f.mayHave(never); subject != "" {
					t.Errorf("%s: seed %d has the mistake %s in %s", m.file(), seed, never, subject)
				}
			}
		}
	}
	if 100*undecided > maxUndecided*correct {
		t.Errorf("%d of %d correct programs are undecided, want at most %d %%", undecided, correct, maxUndecided)
	}
}

func TestPublishedRates(t *testing.T) {
	var table strings.Builder
	var passing, failing []float64 // percent
	undecided, correct := 0, 0
	varying, all := 0, 0
	for _, m := range simulations {
		saved := m.read(t)
		r := m.rates(t, saved)
		fmt.Fprintf(&table, "| %s | [%s](services/%s) | %d | %d | %d | %d | %d (%d) | %d |\n", m.title, m.name, m.file(),
			r.wrong.passed, r.wrong.undecided, r.wrong.failed, r.correct.passed, r.correct.undecided, r.onlyInLag, r.correct.failed)
		passing, failing = append(passing, percent(r.wrong.passed, r.wrong.all())), append(failing, percent(r.correct.failed, r.correct.all()))
		undecided, correct = undecided+r.correct.undecided, correct+r.correct.all()
		for _, f := range saved.seeds {
			all += len(f)
			for _, values := range f {
				if len(values) > 1 {
					varying++
				}
			}
		}
	}
	publish(t, "../README.md", `(\| .* \| \d+ \(\d+\) \| \d+ \|\n)+`, table.String())
	publish(t, "../README.md", `\d+ of the \d+ saved results vary`, fmt.Sprintf("%d of the %d saved results vary", varying, all))
	publish(t, "../../../README.md", `\d+ % of all correct ones`, fmt.Sprintf("%.0f %% of all correct ones", percent(undecided, correct)))
	publish(t, "../../../README.md", `\d+ to \d+ % of the wrong ones passed their sweep, and \d+ to \d+ %`,
		fmt.Sprintf("%.0f to %.0f %% of the wrong ones passed their sweep, and %.0f to %.0f %%", slices.Min(passing), slices.Max(passing), slices.Min(failing), slices.Max(failing)))
}

func percent(n, of int) float64 { return math.Round(100 * float64(n) / float64(of)) }

// publish checks the part of a page that matches a pattern, or writes it with -update.
func publish(t *testing.T, page, pattern, want string) {
	if err := fixture.CheckMatch(page, "("+pattern+")", want, *savedtext.Update); err != nil {
		t.Error(err)
	}
}
