// Package simulation judges the verdict. Programs of every kind produce and consume under fault rules, in virtual time.
// They know what they meant to write and what they learned about it, and the log shows what is stored. Every verdict is
// compared with that. So are the responses of brokers that crash and of leaders that move.
//
// The oracle reads the fields of a verdict, and knows none of its texts or time limits. It has two rules:
//
//  1. A pass without doubts is right: each record that reached a broker is visible once, its program knows that, and no consumer
//     skipped input. A record that the program aborted on purpose is not visible.
//  2. A finding without "probably" is right: something is wrong with the records that it names.
//
// Without any exception, no record with a unique value is called missing while the log has it.
//
// The programs produce with and without idempotence or transactions, give up, write again, and copy the habits of real clients.
// A fifth of the histories have a consumer that may die or reset its position. Many have equal records on purpose. A fifth have an
// identity, and nearly as many the number of records. A deleted topic has a verdict of its own.
//
// The rates of damaged runs that pass, and of correct runs that fail, have ceilings.
// Each way to differ from the truth has a name and a ceiling. -run TestVerdicts -v -show 'silent pass' prints the counts, and the
// shrunk histories with that exception.
//
// A history follows from its seed, except for the order of goroutines that run at the
// same instant. So a seed that failed may pass: repeat it with -count.
//
// The package holds tests only. It does not know how the verdict is drawn.
package simulation

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

var (
	show     = flag.String("show", "", "also print histories with the exceptions whose names match this regular expression")
	examples = flag.Int("examples", 2, "number of histories that are printed for each problem")
)

// usualHistories take some seconds.
const usualHistories = 2000

func TestMain(m *testing.M) { simtest.Main(m) }

// TestVerdicts plays histories of all kinds, and prints how often the verdict differs from the truth.
func TestVerdicts(t *testing.T) {
	playAll(t, simtest.LongSeeds(usualHistories, tier.Full, simtest.Range{First: 1000001, Count: 20000}), drawAnyPlan)
}

// A tally sums up the results of histories.
type tally struct {
	counts   map[string]int
	problems map[string][]*result
}

func newTally() *tally { return &tally{map[string]int{}, map[string][]*result{}} }

func (s *tally) add(r *result) {
	for what, n := range r.counts {
		s.counts[what] += n
	}
	for name := range r.problems {
		s.problems[name] = append(s.problems[name], r)
	}
}

func (s *tally) table(histories int) string {
	text := fmt.Sprintf("%d histories\n", histories)
	for _, what := range slices.Sorted(maps.Keys(s.counts)) {
		text += fmt.Sprintf("%7d %s\n", s.counts[what], what)
	}
	text += "histories with an exception, and its ceiling:\n"
	for _, name := range slices.Sorted(maps.Keys(ceilings)) {
		text += fmt.Sprintf("%7d %5d %s\n", len(s.problems[name]), ceiling(name, histories), name)
	}
	return text
}

// playAll plays histories on all processors, and checks the ceilings.
func playAll(t *testing.T, seeds simtest.Range, draw func(seed uint64) plan) {
	if simtest.OneSeed() {
		playOne(t, draw(simtest.FirstSeed()))
		return
	}
	var mu sync.Mutex
	total := newTally()
	simtest.Each(t, seeds, func(t *testing.T, seed uint64) bool {
		r := play(t, draw(seed), nil)
		mu.Lock()
		defer mu.Unlock()
		total.add(r)
		return true
	})
	t.Log(total.table(seeds.Count))
	total.checkRates(t, seeds.Count)
	for _, name := range slices.Sorted(maps.Keys(total.problems)) {
		all := total.problems[name]
		if limit := ceiling(name, seeds.Count); len(all) > limit {
			t.Errorf("%s: %d histories, want at most %d", name, len(all), limit)
		} else if *show == "" || !regexp.MustCompile(*show).MatchString(name) {
			continue
		}
		slices.SortFunc(all, func(a, b *result) int { return int(a.plan.seed - b.plan.seed) })
		for _, r := range all[:min(len(all), *examples)] {
			t.Log(explain(t, r, name))
		}
	}
}

// playOne prints a history. It fails with any problem, also with an exception.
func playOne(t *testing.T, p plan) {
	p.traced = true
	r := play(t, p, nil)
	if len(r.problems) == 0 {
		t.Logf("%s\n%s", &p, r.story)
	}
	for _, name := range slices.Sorted(maps.Keys(r.problems)) {
		t.Error(explain(t, r, name))
	}
}

// explain returns the smallest history that it finds with a problem, and the command that repeats it.
func explain(t *testing.T, r *result, problem string) string {
	r = shrink(t, r, problem)
	return fmt.Sprintf("%s: %s\nrepeat with: %s\n%s\n%s", problem, r.problems[problem], simtest.Command(t, r.plan.seed), &r.plan, r.story)
}
