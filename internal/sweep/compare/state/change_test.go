package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// randomRuns returns the outputs after each step of a program that adds, removes and moves records. Sinks come and go.
func randomRuns(random *rand.Rand) (runs []compare.Run) {
	lines := map[string][]string{}
	for range 12 {
		run := compare.Run{}
		for sink, of := range []func(...string) compare.Run{rows, topic} {
			all := lines[fmt.Sprint(sink)]
			all = slices.DeleteFunc(all, func(string) bool { return random.IntN(6) == 0 })
			for range random.IntN(4) {
				line := fmt.Sprint("n=", random.IntN(3), []string{"", " status=", " status=failed", " status=paid"}[random.IntN(4)])
				all = slices.Insert(all, random.IntN(len(all)+1), line)
			}
			if random.IntN(4) == 0 {
				slices.Reverse(all)
			}
			lines[fmt.Sprint(sink)] = all
			if len(all) > 0 && random.IntN(8) > 0 {
				maps.Copy(run, of(all...))
			}
		}
		runs = append(runs, run)
	}
	return runs
}

// TestChanges checks that saved changes give the same outputs and the same views as whole states do.
func TestChanges(t *testing.T) {
	contents := func(v View) map[string]any {
		all := map[string]any{}
		for sink, b := range v {
			all[sink] = []any{b.total, maps.Collect(b.rows.all()), maps.Collect(b.extraFields.all())}
		}
		return all
	}
	for seed := range uint64(200) {
		runs := randomRuns(rand.New(rand.NewPCG(seed, 0)))
		var steps []Change
		data, _ := json.Marshal(stepsOf(runs...))
		if err := json.Unmarshal(data, &steps); err != nil {
			t.Fatal(err)
		}
		l, err := NewComparer(Runs{Early: runs[0], Steps: steps, Other: runs[len(runs)-1]})
		if err != nil {
			t.Fatal(err)
		}
		var run compare.Run
		for i, view := range l.Views(steps) {
			if run = steps[i].Apply(run); !reflect.DeepEqual(run, runs[i]) {
				t.Fatalf("seed %d, step %d: got %v, want %v", seed, i, run, runs[i])
			}
			if got, want := contents(view), contents(l.View(run)); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, step %d: got the view %q, want %q", seed, i, got, want)
			}
		}
	}
}

// TestMemoryOfSteps has requests that each update one row, which moves to the end as in PostgreSQL. Each step reads the table again.
func TestMemoryOfSteps(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	retained := func(requests int) int64 {
		began := heap()
		var lines []string
		for i := range 2000 {
			lines = append(lines, fmt.Sprint("id=", i, " cents=0"))
		}
		var steps []Change
		var before compare.Run
		for i := range requests {
			lines = append(slices.Delete(lines, 7*i, 7*i+1), fmt.Sprint("id=", i, " cents=5"))
			run := rows(lines...)
			steps, before = append(steps, Diff(before, run)), run
		}
		l, _ := NewComparer(Runs{Steps: steps, Other: before})
		views := l.Views(steps)
		defer runtime.KeepAlive([]any{steps, views})
		return heap() - began
	}
	retained(1) // compiles the expressions
	if one, many := retained(1), retained(100); many > 2*one {
		t.Errorf("100 requests keep %d bytes, and one keeps %d", many, one)
	}
}
