package sweep

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A requester is a player that sends the requests of an application, one at a time.
type requester struct {
	*player
	run      *RequestRun
	entrance *stage.Entrance
	caller   *httpfile.Caller
	sending  sync.WaitGroup

	onTrap    func(*requester) // is called once, when the application has come to the trap; may be nil
	call      *httpfile.Call   // of the request at work
	twin      *send            // the same request once more, or nil
	responded time.Time
	injected  []stage.Location // bad records, which are no outputs

	earlier compare.Run // the outputs after the request before, in a run without faults

	looked   time.Time
	views    *state.Series
	view     state.View // of the last look, once there is a lens
	matched  *match     // of the view; nil after the view or the responses have changed
	compared int        // the number of runs among which matched is the best
}

// withRequests returns a script that starts the application, and then plays.
func withRequests(play func(*requester)) func(*player) {
	return func(p *player) {
		s, file := p.stage, p.spec.requests
		q := &requester{player: p, run: &RequestRun{}, entrance: s.Entrance(file.addresses)}
		q.caller = file.NewCaller(httpfile.Options{Port: s.Commands.Variables.Port, Dial: q.entrance.Dial, Seed: p.broker.Seed()})
		if p.base != nil && p.base.App != nil {
			q.views = p.base.App.lens.Series()
		}
		p.rec.Requests = q.run
		p.clock.start()
		p.startProcesses()
		play(q)
		q.caller.Close()
		q.sending.Wait()
		file.addSecrets(q.caller.Secrets())
		file.addSecrets(shownSecrets(&p.rec, s.Commands.Output()))
	}
}

// playRequests is the script of each cell of an application.
var playRequests = withRequests(func(q *requester) {
	way := q.trial.fault.AtRequest
	q.onTrap = way.AtTrap
	q.awaitUp()
	isRight := true
	for i := range q.spec.requests.Requests {
		if i == q.trial.request && way.Before != nil {
			way.Before(q)
		} else if i == q.trial.request {
			q.awaitCommits(q.trial.isAtCommit() && q.base.Pace.Commits)
			q.arm()
		}
		q.exchange(i, func() { isRight = q.settle(i, isRight) })
		if i == q.trial.request && !q.reached() {
			q.abandon("")
		}
	}
	q.conclude()
})

// await is that of a player, but it also causes the fault of the cell at its trap.
func (q *requester) await(done func(*stage.Snapshot) bool) *stage.Snapshot {
	for {
		isDue := false
		v := q.player.await(func(v *stage.Snapshot) bool {
			isDue = q.onTrap != nil && q.sprung()
			return isDue || done(v)
		})
		if !isDue || q.failed() {
			return v
		}
		act := q.onTrap
		q.onTrap = nil
		act(q)
	}
}

// awaitUp waits until all processes are ready, and the application takes requests.
func (q *requester) awaitUp() {
	q.await(func(v *stage.Snapshot) bool { return len(v.Unready) == 0 && q.closed() == "" })
	if address := q.closed(); address != "" && q.stage.Err() == ended(TimedOut) {
		q.rec.Detail = "nothing listens at " + address
	}
}

func (q *requester) closed() string { return q.entrance.Closed(q.stage.Context()) }

// exchange sends a request, and calls settle to wait for its effects.
func (q *requester) exchange(i int, settle func()) {
	if q.failed() {
		return
	}
	q.clock.restart()
	now := func() float64 { return q.stage.Kafka.Trace.Seconds(time.Now()) }
	x := Exchange{Began: now()}
	var err error
	if q.call, err = q.caller.Prepare(i); err != nil {
		x.Detail = err.Error()
	} else if !slices.Contains(q.trial.leftOut, i) {
		q.deliver(i, &x)
	}
	q.run.Exchanges, q.matched = append(q.run.Exchanges, x), nil
	settle()
	if q.deny(i) {
		settle()
	}
	q.run.Exchanges[i].Ended = now()
}

// deny takes a good status for an error if the rest of the response shows one, and reports whether it has. It comes after the wait for the
// effects, because the response may also mean that they come late.
func (q *requester) deny(i int) bool {
	x := &q.run.Exchanges[i]
	x.Denial = q.denialOf(i, *x)
	if x.Denial == "" {
		return false
	}
	q.caller.Forget(i)
	q.matched = nil
	return true
}

// denialOf returns "" in a run without faults.
func (q *requester) denialOf(i int, x Exchange) string {
	if q.trial.fault.Goal == pace.AnyOutputs {
		return ""
	}
	return q.base.App.denialOf(i, x)
}

// maxSends is how often a request is sent that gets no response, or a 5xx.
const maxSends = 4

// deliver sends a request, and again as a caller may. A refused connection has delivered nothing, so it is always tried again.
func (q *requester) deliver(i int, x *Exchange) {
	r := q.spec.requests.Requests[i]
	mayRetry := (r.HasKey || q.spec.Retry) && q.trial.fault.Goal != pace.AnyOutputs
	for refused := 0; !q.failed(); q.awaitUp() {
		response := q.awaitResponse(q.send(r.Route))
		if twin := q.twin; twin != nil {
			q.twin = nil
			if other := q.awaitResponse(twin); q.promisesMore(i, other, response) {
				response = other
			}
		}
		x.Status, x.Detail, x.IsPartial = response.Status, response.Excerpt, response.Partial
		x.Outline, x.LogsIn = response.Outline, response.LogsIn
		if response.Err != nil {
			x.Detail = response.Err.Error()
		}
		if response.Refused {
			refused++
		} else {
			x.Sends++
		}
		hasFailed := x.Status == 0 || x.Status >= 500
		if refused == maxSends || !response.Refused && !(hasFailed && mayRetry && x.Sends < maxSends) {
			return
		}
		q.stage.Sleep(q.spec.Timers.MinBackoff << x.Sends)
	}
}

// promisesMore compares the responses to two sends of a request.
func (q *requester) promisesMore(i int, a, b httpfile.Response) bool {
	weigh := func(r httpfile.Response) weight {
		w, _ := q.base.App.weigh(i, Exchange{Sends: 1, Status: r.Status, Outline: r.Outline})
		return w
	}
	return isGood(a.Status) && (!isGood(b.Status) || weigh(a) < weigh(b))
}

// A send is a request in flight.
type send struct {
	done     chan struct{}
	response httpfile.Response
}

func (s *send) isDone() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

func (q *requester) send(route string) *send {
	s, call, timeline := &send{done: make(chan struct{})}, q.call, q.stage.Kafka.Trace
	ctx, cancel := context.WithTimeout(q.stage.Context(), q.spec.Timers.Silent+q.spec.Wait)
	timeline.Note(trace.Event{Kind: trace.Requested, Text: route})
	q.sending.Go(func() {
		defer close(s.done)
		defer cancel()
		s.response = call.Send(ctx)
		e := trace.Event{Kind: trace.Responded, Text: fmt.Sprint("response ", s.response.Status)}
		if s.response.Status == 0 {
			e.Text = "no response"
		}
		timeline.Note(e)
	})
	return s
}

func (q *requester) awaitResponse(s *send) httpfile.Response {
	q.await(func(*stage.Snapshot) bool { return s.isDone() })
	q.responded = time.Now()
	if !s.isDone() {
		return httpfile.Response{}
	}
	return s.response
}
