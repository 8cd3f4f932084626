package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// shop has an API, and a worker that reads its topic and writes to a database.
func shop() *trial.Profile {
	api := trial.ProcessProfile{Name: "api", Instance: 1, Outputs: []string{"orders"}, Produces: 1}
	worker := trial.ProcessProfile{Name: "worker", Instance: 3, Inputs: []string{"orders"}, Commits: 1, Group: trial.DynamicGroup, IsNew: true}
	write := dependency.Point{Text: "INSERT INTO ledger", Shape: "INSERT INTO ledger", Writes: true, Instance: 3}
	write.Txn = &dependency.Transaction{Writes: []dependency.Write{{Shape: write.Shape}}}
	r := trial.RequestProfile{Label: "POST /", Route: "POST", Processes: []trial.ProcessProfile{api, worker}, Calls: []trial.Calls{{Dependency: "DB", Points: []dependency.Point{write}}}}
	second := r
	second.Index, second.Route, second.Roles = 1, "PUT", map[trial.Caller]trial.Roles{{Instance: 3, Shape: write.Shape}: {IsAfterFetch: true}}
	r.Openers = map[int]*trial.RequestProfile{3: &r}
	return &trial.Profile{Requests: []trial.RequestProfile{r, second}}
}

func reasonFor(left []trial.Untried, what string) string {
	if i := slices.IndexFunc(left, func(u trial.Untried) bool { return u.What == what }); i >= 0 {
		return left[i].Why + left[i].Flag
	}
	return ""
}

func TestNewFaultIsNotForgotten(t *testing.T) {
	old := table
	defer func() { table = old }()
	table = append(slices.Clip(table), &Fault{Name: "flood", Tried: "a flood"})
	_, left := Plan(shop())
	savedtext.Check(t, "means: worker gets such faults only if it reads the input", reasonFor(left, "a flood"))
	_, left = Plan(&trial.Profile{Records: 3, Inputs: []string{"orders"}})
	savedtext.Check(t, "means: the sweep has no such cell for the program", reasonFor(left, "a flood"))
}

func TestUntriedOfWorker(t *testing.T) {
	trials, left := Plan(shop())
	for _, what := range []string{gapsFault.Tried, deadLetterFault.Tried, handoverFault.Tried, FailedBrokers} {
		if reasonFor(left, what) == "" {
			t.Errorf("%q is not among %v", what, left)
		}
	}
	var got []string
	for _, trial := range trials {
		if trial.Fault == FaultBacklog || trial.API == "DB" && trial.Fault == cell.Outage {
			got = append(got, trial.Name())
		}
	}
	if want := []string{"worker:start/before/backlog/first", "worker:DB/before/outage/POST.insert-into-ledger", "worker:DB/before/outage/PUT.insert-into-ledger"}; !slices.Equal(got, want) {
		t.Errorf("got the cells %q, want %q", got, want)
	}
}
