package services

import (
	"fmt"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/google/go-cmp/cmp"
)

func TestSavedFilesAreSorted(t *testing.T) {
	for _, m := range simulations {
		data, err := os.ReadFile(m.file())
		if err != nil {
			t.Fatal(err)
		}
		if m.read(t).String() != string(data) {
			t.Errorf("%s is not as -accept writes it", m.file())
		}
	}
}

func TestMinReached(t *testing.T) {
	seeds := simtest.Range{First: 3, Count: 2}
	for reached, want := range map[int]struct {
		fails bool
		least int
	}{999: {true, 1000}, 1000: {false, 1000}, 2000: {false, 1995}} {
		saved, err := parseSaved("seeds 3 to 4 reach at least 1000 cells\n")
		if err != nil {
			t.Fatal(err)
		}
		if err := saved.checkReached(seeds, reached); (err != nil) != want.fails || saved.minReached[seeds] != want.least {
			t.Errorf("with %d cells: got %v and the minimum %d, want %+v", reached, err, saved.minReached[seeds], want)
		}
	}
}

func TestChanges(t *testing.T) {
	const kill, cut = "fetch/after/kill/first", "STORE/before/cut/1@orders-2"
	saved, err := parseSaved("cell 1 fetch/after/kill/first\n7; verdict=wrong fails; no-advice=1; lost!: 1\n7 varies; " + cut + "; - | lost!\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		runs    facts // in place of the saved ones; nil for a subject that is absent
		changes []string
		varies  bool
	}{
		"the same":            {},
		"another marked one":  {runs: facts{cut: {"lost!"}}},
		"an unmarked one":     {runs: facts{cut: {"duplicated!"}}, changes: []string{"better: " + cut + " was - | lost!, and is duplicated!"}},
		"a cell is gone":      {runs: facts{kill: nil}, changes: []string{"worse: " + kill + " was lost!, and is -"}},
		"a miss":              {runs: facts{kill: {"moved, missed-loss"}}, changes: []string{"worse: " + kill + " was lost!, and is moved, missed-loss"}},
		"a mistake is gone":   {runs: facts{"no-advice": nil}, changes: []string{"better: no-advice was 1, and is -"}},
		"another verdict":     {runs: facts{verdictKey: {wrongPassed}}, changes: []string{"worse: verdict was wrong fails, and is wrong passes"}},
		"one of several runs": {runs: facts{kill: {"-", "lost!"}}, varies: true},
	} {
		t.Run(name, func(t *testing.T) {
			was, runs := saved.seeds[7], facts{verdictKey: {wrongFailed}, "no-advice": {"1"}, kill: {"lost!"}}
			for subject, values := range c.runs {
				runs[subject] = values
				if values == nil {
					delete(runs, subject)
				}
			}
			var got []string
			for _, change := range changesOf(was, runs) {
				got = append(got, fmt.Sprint(change.direction(), ": ", change))
			}
			if diff := cmp.Diff(c.changes, got); diff != "" {
				t.Errorf("the changes differ (-want +got):\n%s", diff)
			}
			if varies := len(newlyVarying(was, runs)) > 0; varies != c.varies {
				t.Errorf("a result varies: %t, want %t", varies, c.varies)
			}
			if now := updated(was, runs); len(changesOf(now, runs))+len(newlyVarying(now, runs)) > 0 {
				t.Errorf("after an update, the runs still differ from %v", now)
			}
		})
	}
}
