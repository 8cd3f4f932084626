package play

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A routine saves the silence after a request in a run without faults. The first request with some work gets the whole silence. A later one is
// done when it has caused the same work. For example, the second of 300 equal orders does not wait half a second.
type routine struct {
	*RequestPlayer
	whole map[string]bool // the work of the requests that have had the whole silence
	first map[int]string  // the work of each request in the first run
}

// newRoutine returns nil if the same work does not show that a request is done.
func (q *RequestPlayer) newRoutine() *routine {
	switch t := q.Spec.Timers; {
	case q.Spec.Effects != "": // the sweep does not see those writes
	case t.Late > 0: // the user has asked for a silence after each request
	case q.Base.Pace.Silence >= t.Wave: // the first run may have gone on during a pause
	case len(q.Base.First.Acts) >= trace.MaxActs: // it lacks the last ones
	case q.Trial.Pair.Second > 0: // one exchange has the work of two requests
	default:
		return &routine{q, map[string]bool{}, map[int]string{}}
	}
	return nil
}

// isDone reports whether the request at work has caused all that it did in the first run, and that is known to be all.
func (r *routine) isDone(i int) bool {
	if r == nil {
		return false
	}
	// Work after a longer pause than the first run has waited for would have fallen into one of the next requests.
	exchanges := r.Base.First.Requests.Exchanges
	for n := i; n < len(exchanges) && exchanges[n].Began <= exchanges[i].Ended+r.Spec.Timers.Hold.Seconds(); n++ {
		if !r.whole[r.workInFirstRun(n)] {
			return false
		}
	}
	return r.workSoFar(i) == r.workInFirstRun(i)
}

// learn takes the work of a request that has ended.
func (r *routine) learn(i int) {
	switch {
	case r == nil, r.Failed():
	case r.longestPause() >= r.Spec.Timers.Wave: // the first run has missed that pause, so it may have such work at the wrong requests
		clear(r.whole)
	default:
		r.whole[r.workSoFar(i)] = true
	}
}

func (r *routine) workInFirstRun(i int) string {
	if _, isKnown := r.first[i]; !isKnown {
		run := r.Base.First
		x := run.Requests.Exchanges[i]
		r.first[i] = r.describe(i, x.Status, recording.ActsOf(run, i), x.Change, run.Name)
	}
	return r.first[i]
}

func (r *routine) workSoFar(i int) string {
	x := r.run.Exchanges[i]
	acts := lists.Filter(r.actsOfInput(), func(a trace.Act) bool { return a.Seconds >= x.Began })
	return r.describe(i, x.Status, acts, state.Diff(r.earlier, r.Rec.Outputs), r.Rec.Name)
}

// describe returns a text that is the same for two requests with the same route and status, the same acts in any order, and as many new records.
func (r *routine) describe(i, status int, acts []trace.Act, change state.Change, run string) string {
	lines := []string{fmt.Sprint(r.Spec.RequestFile.Requests[i].Route, status)}
	for _, a := range acts {
		if !a.Chatter {
			lines = append(lines, fmt.Sprint(a.Kind, a.Instance, a.Dependency, a.Shape, naming.PlainName(a.Topic, run)))
		}
	}
	for sink, edit := range change {
		if len(edit.Added) > 0 {
			lines = append(lines, fmt.Sprint(sink, len(edit.Added)))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
