package story

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func call(text string) trace.Act {
	return trace.Act{Event: trace.Event{Kind: trace.Called, Text: text}, Writes: true, Applied: true, Rows: new(1), Carries: trace.Carries{Inputs: []int{0}}}
}

// calls returns the calls with the names "call first" to "call last".
func calls(first, last int) (acts []trace.Act) {
	for i := first; i <= last; i++ {
		acts = append(acts, call(fmt.Sprint("call ", i)))
	}
	return acts
}

func TestShortStory(t *testing.T) {
	write, cut, empty, login := call("write"), call("write"), call("call 4"), call("auth")
	cut.Fault, cut.Applied, cut.Rows, cut.Request = "cut", false, nil, trace.NotDelivered
	empty.Rows, login.Chatter = new(0), true
	rejected := login
	rejected.Error, rejected.Applied, rejected.Rows = "denied", false, nil
	one := func(a trace.Act) []trace.Act { return []trace.Act{a} }
	isSink := func(a *trace.Act) bool { return a.Text == "write" }
	for name, c := range map[string]struct {
		usual, faulty []trace.Act
		gist          string // of the column with the fault
	}{
		"steps far from the fault": {
			slices.Concat(calls(1, 9), one(write), calls(10, 19)), slices.Concat(calls(1, 9), one(cut), calls(10, 19)),
			"7 steps before the write and 8 after it are folded, and 2 on each side stay",
		},
		"a step with another result": {
			slices.Concat(calls(1, 9), one(write)), slices.Concat(calls(1, 3), one(empty), calls(5, 9), one(cut)),
			"call 4 stays between two folds of 3 steps",
		},
		"a write to the output": {
			slices.Concat(calls(1, 2), one(write), calls(3, 6), one(write)), slices.Concat(calls(1, 2), one(write), calls(3, 6), one(cut)),
			"no step is folded",
		},
		"a login":            {[]trace.Act{login, write}, []trace.Act{login, cut, login}, "no login is shown"},
		"a login that fails": {one(write), []trace.Act{cut, rejected}, "the rejected login is shown"},
	} {
		for kind, pathOf := range map[string]func(*Run) *Path{
			"a record":  func(r *Run) *Path { return r.Follow(Record{}, isSink) },
			"a request": func(r *Run) *Path { return r.Between(0, 1, isSink, nil) },
		} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				var got []string
				for _, row := range Tell("", "", pathOf(NewRun(c.usual, &trace.State{})), pathOf(NewRun(c.faulty, &trace.State{})), Missing).Rows {
					got = append(got, row.Faulty.Text+row.Faulty.Mark)
				}
				savedtext.Check(t, "means: "+c.gist, strings.Join(got, "; "))
			})
		}
	}
}
