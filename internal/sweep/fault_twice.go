package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

const (
	faultTwice  = "twice"
	twiceAtOnce = "two equal requests at once"
	noKey       = "a request has no Idempotency-Key"
)

// twiceFault sends a request again while its first write is held. The second may wait for a lock that the first has.
var twiceFault = &Fault{
	Name: faultTwice, Trouble: troubleTwice, Needs: needsKey, Tried: twiceAtOnce, Moment: "the request came twice at once, while " + theProcess + " was about to write",
	AtRequest: &AtRequest{
		Cells: func(l *Load) ([]Trial, []Untried) {
			r := l.request
			return []Trial{r.trial(r.Route, hit{before, faultTwice, stage.Hold, ""}, *r.First).named("request", before)}, nil
		},
		AtTrap: func(q *requester) {
			q.twin = q.send(q.spec.requests.Requests[q.trial.request].Route)
			q.stage.SleepUntil(q.spec.Timers.Quiet, q.twin.done, nil)
			q.trap.Release()
		},
	},
}

func (l *Load) whyNotTwice() []Untried {
	switch {
	case !slices.ContainsFunc(l.Requests, func(r RequestLoad) bool { return !r.HasKey }):
		return nil
	case l.Retries:
		return untried(twiceAtOnce, noKey, "")
	}
	return untried(twiceAtOnce+", and a retry", noKey, "--retry tries a retry")
}
