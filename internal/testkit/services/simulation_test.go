package services

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// This file sweeps the seeds of a model, and compares each with its saved result.

var (
	accept     = flag.Bool("accept", false, "save the result of each seed that runs, and print what got better and what got worse")
	runsOfSeed = flag.Int("runs", 1, "sweep each seed so often, to find the results that vary")
)

// replays is how often a seed is swept again after a difference. The seed orders the threads of a model, but not the goroutines of the
// sweep and the broker. For example, a kill may come just before or after a look of the sweep. So a difference counts if no run has the saved value.
const replays = 7

// A simulation is a model with its seeds.
type simulation struct {
	name, title string // of its file, and of its row in ../README.md
	inCI        int    // .ci/run sweeps so many seeds, from 1
	first       uint64 // of the seeds of ".ci/full models"
	seeds       int

	maxWrongPasses, maxCorrectFails int       // among those seeds
	never                           []mistake // for any seed, also with -accept
}

// A sweeper sweeps the program of a seed.
type sweeper func(*testing.T, uint64) (*swept, score)

func (m simulation) ciSeeds() simtest.Range   { return simtest.Range{First: 1, Count: m.inCI} }
func (m simulation) gateSeeds() simtest.Range { return simtest.Range{First: m.first, Count: m.seeds} }

func (m simulation) file() string { return "testdata/" + m.name + ".txt" }

func (m simulation) read(t *testing.T) *savedResults {
	data, err := os.ReadFile(m.file())
	if err != nil && !(*accept && errors.Is(err, fs.ErrNotExist)) {
		t.Fatal(err)
	}
	saved, err := parseSaved(string(data))
	if err != nil {
		t.Fatalf("%s: %v", m.file(), err)
	}
	return saved
}

func (m simulation) run(t *testing.T, sweep sweeper) {
	saved := m.read(t)
	var mu sync.Mutex
	results, reached := map[uint64]facts{}, 0
	seeds := simtest.LongSeeds(m.inCI, tier.Full, m.gateSeeds())
	simtest.Each(t, seeds, func(t *testing.T, seed uint64) bool {
		got, cells := m.sweepSeed(t, seed, saved.seeds[seed], sweep)
		mu.Lock()
		defer mu.Unlock()
		results[seed] = got
		reached += cells
		return true
	})
	if seeds == m.ciSeeds() || seeds == m.gateSeeds() {
		if err := saved.checkReached(seeds, reached); err != nil {
			t.Errorf("%s: %v", m.file(), err)
		}
	}
	if *accept {
		m.save(t, saved, results)
	}
}

// checkReached fails if some seeds have reached too few cells, and otherwise raises their minimum. It never lowers that, so -accept
// cannot hide lost coverage. The minimum leaves a little room, because a fault may come just after the end of a run.
func (r *savedResults) checkReached(seeds simtest.Range, reached int) error {
	least := r.minReached[seeds]
	if reached < least {
		return fmt.Errorf("the seeds from %d on reach %d cells, want at least %d; if that is intended, lower the number in the file", seeds.First, reached, least)
	}
	r.minReached[seeds] = max(least, reached-1-reached/500)
	return nil
}

// sweepSeed returns the facts of all runs of a seed, and the cells that its first run has reached. saved is nil if the seed has no saved result.
func (m simulation) sweepSeed(t *testing.T, seed uint64, saved facts, sweep sweeper) (got facts, reached int) {
	got, reached = m.sweepOnce(t, seed, sweep)
	sweepAgain := func() {
		again, _ := m.sweepOnce(t, seed, sweep)
		got = merged(got, again)
	}
	for range *runsOfSeed - 1 {
		sweepAgain()
	}
	if saved == nil {
		t.Logf("seed %d has no saved result, so only the limits of zero apply", seed)
		return got, reached
	}
	for n := 0; n < replays && len(changesOf(saved, got)) > 0; n++ {
		sweepAgain()
	}
	if *accept {
		return got, reached
	}
	for _, c := range changesOf(saved, got) {
		t.Errorf("seed %d: %s (%s); this shows it, and -accept saves it: %s -v", seed, c, c.direction(), simtest.Command(t, seed))
	}
	for _, c := range newlyVarying(saved, got) {
		t.Logf("seed %d varies, and -accept marks that: %s", seed, c)
	}
	return got, reached
}

func (m simulation) sweepOnce(t *testing.T, seed uint64, sweep sweeper) (got facts, reached int) {
	s, score := sweep(t, seed)
	if simtest.OneSeed() {
		t.Log(s)
	}
	for found, what := range score {
		t.Logf("seed %d: %s: %s: %q %s", seed, found, what, s.model.flaws(), s.model)
	}
	got = factsOf(s, score)
	for _, never := range m.never {
		if subject := got.mayHave(never); subject != "" {
			t.Errorf("seed %d: %s is %s, and no seed may have the mistake %s: %s -v", seed, subject, got[subject][0], never, simtest.Command(t, seed))
		}
	}
	return got, s.reachedCells()
}

// newlyVarying returns the subjects that have had both a saved value and another.
func newlyVarying(saved, runs facts) (all []change) {
	for _, subject := range subjectsOf(saved, runs) {
		was, now := saved.of(subject), runs.of(subject)
		isNew := func(value string) bool { return !slices.Contains(was, value) }
		if slices.ContainsFunc(now, isNew) && !lists.Every(now, isNew) {
			all = append(all, change{subject, was, now})
		}
	}
	return all
}

// save prints to standard output, so that the changes show without -v.
func (m simulation) save(t *testing.T, saved *savedResults, results map[uint64]facts) {
	var lines []string
	for seed, got := range results {
		old := saved.seeds[seed]
		if old == nil {
			saved.seeds[seed] = got
			continue
		}
		for _, c := range changesOf(old, got) {
			lines = append(lines, fmt.Sprintf("%s: seed %d: %s\n", c.direction(), seed, c))
		}
		for _, c := range newlyVarying(old, got) {
			lines = append(lines, fmt.Sprintf("varies: seed %d: %s\n", seed, c))
		}
		saved.seeds[seed] = updated(old, got)
	}
	slices.Sort(lines)
	fmt.Printf("%s%s: %d seeds are saved, with %d changes\n", strings.Join(lines, ""), m.file(), len(results), len(lines))
	if err := os.WriteFile(m.file(), []byte(saved.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}
