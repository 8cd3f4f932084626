package play

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// A RequestPlayer is a player that sends the requests of an application, one at a time.
type RequestPlayer struct {
	*Player
	run      *recording.RequestRun
	entrance *stage.Entrance
	caller   *httpfile.Caller
	sending  sync.WaitGroup

	onTrap    func(*RequestPlayer) // is called once, when the application has come to the trap; may be nil
	afterSend func()               // is called once, when the next request is in flight; may be nil
	current   *preparedRequest     // the request at work
	duplicate *send                // the same request once more, or nil
	early     recording.Exchange   // of the second request of a pair
	responded time.Time
	injected  []trace.Location // bad records, which are no outputs

	beforeLag map[trace.Partition]int64 // what was written when BeginLag ended

	earlier        compare.Run // the outputs after the request before, in a run without faults
	earlierUnnamed compare.Run // the same, see recording.Unnamed

	looked   time.Time
	views    *state.Series
	view     state.View       // of the last look, once there is a comparer
	matched  *shortfall.Match // of the view; nil after the view or the responses have changed
	compared int              // the number of runs among which matched is the best
}

// withRequests returns a script that starts the application, and then plays.
func withRequests(play func(*RequestPlayer)) func(*Player) {
	return func(p *Player) {
		s, file := p.Stage, p.Spec.RequestFile
		q := &RequestPlayer{Player: p, run: &recording.RequestRun{}, entrance: s.Entrance(file.Addresses)}
		q.caller = file.NewCaller(httpfile.Options{Port: s.Commands.Variables.Port, Dial: q.entrance.Dial, Seed: p.broker.Seed()})
		if p.Base != nil && p.Base.App != nil {
			q.views = p.Base.App.Comparer.Series()
		}
		p.Rec.Requests = q.run
		p.clock.start()
		p.startProcesses()
		play(q)
		q.caller.Close()
		q.sending.Wait()
		file.AddSecrets(q.caller.Secrets())
	}
}

// Requests returns how a cell of an application is played. before is called in place of setting the trap, and atTrap when the application
// has come to it. They may be nil.
func Requests(before, atTrap func(*RequestPlayer)) func(*Player) {
	return withRequests(func(q *RequestPlayer) { q.playCell(before, atTrap) })
}

func (q *RequestPlayer) playCell(before, atTrap func(*RequestPlayer)) {
	q.onTrap = atTrap
	q.awaitUp()
	isRight := true
	for i := range q.requestCount() {
		if i == q.Trial.RequestIndex && before != nil {
			before(q)
		} else if i == q.Trial.RequestIndex {
			q.awaitCommits(q.Trial.IsAtCommit() && q.Base.Pace.Commits)
			q.Arm()
		}
		q.exchange(i, func() {
			if q.Trial.Lag.Spans(i) {
				isRight = q.settleInLag(i, isRight)
			} else if pair := q.Trial.Pair; !pair.Begins(i) || !pair.IsAdjacent() { // otherwise the next state has the work of both
				isRight = q.settle(i, isRight)
			}
		})
		if i == q.Trial.RequestIndex && !q.Reached() {
			q.Abandon("")
		}
	}
	q.conclude()
}

// requestCount returns how many requests a cell sends.
func (q *RequestPlayer) requestCount() int {
	return cmp.Or(q.Trial.InputEnd, len(q.Spec.RequestFile.Requests))
}

// await is that of a player, but it also causes the fault of the cell at its trap.
func (q *RequestPlayer) await(done func(*stage.Snapshot) bool) *stage.Snapshot {
	for {
		isDue := false
		v := q.Player.Await(func(v *stage.Snapshot) bool {
			isDue = q.onTrap != nil && q.Triggered()
			return isDue || done(v)
		})
		if !isDue || q.Failed() {
			return v
		}
		act := q.onTrap
		q.onTrap = nil
		act(q)
	}
}

// awaitUp waits until all processes are ready, and the application takes requests.
func (q *RequestPlayer) awaitUp() {
	q.await(func(v *stage.Snapshot) bool { return len(v.Unready) == 0 && q.closed() == "" })
	if address := q.closed(); address != "" && q.Stage.Err() == earlyEnd(recording.TimedOut) {
		q.Rec.Detail = "nothing listens at " + address
	}
}

// AwaitEntrance waits until the application takes requests, even if a consumer is not ready.
func (q *RequestPlayer) AwaitEntrance() {
	q.await(func(*stage.Snapshot) bool { return q.closed() == "" })
}

// AwaitCommits waits until the consumers have committed the records of the earlier requests, if they do so without faults.
func (q *RequestPlayer) AwaitCommits() { q.awaitCommits(q.Base.Pace.Commits) }

func (q *RequestPlayer) closed() string { return q.entrance.Closed(q.Stage.Context()) }

// exchange sends a request, and calls settle to wait for its effects.
func (q *RequestPlayer) exchange(i int, settle func()) {
	if q.Failed() {
		return
	}
	q.clock.restart()
	now := func() float64 { return q.Stage.Kafka.Trace.Seconds(time.Now()) }
	x := recording.Exchange{Began: now()}
	switch {
	case q.Trial.Pair.Begins(i):
		q.deliverPair(&x)
	case q.Trial.Pair.Ends(i):
		q.early.Began = x.Began
		x = q.early
	default:
		q.deliver(q.prepare(i, &x))
	}
	q.runAfterSend() // if the request lacks a value
	q.run.Exchanges, q.matched = append(q.run.Exchanges, x), nil
	settle()
	if q.deny(i) {
		settle()
	}
	q.run.Exchanges[i].Ended = now()
}

// deny takes a good status for an error if the rest of the response shows one, and reports whether it has. It comes after the wait for the
// effects, because the response may also mean that they come late.
func (q *RequestPlayer) deny(i int) bool {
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
func (q *RequestPlayer) denialOf(i int, x recording.Exchange) string {
	if q.script.Goal == pace.AnyOutputs {
		return ""
	}
	return q.Base.App.DenialOf(i, x)
}

// maxSends is how often a request is sent that gets no response, or a 5xx.
const maxSends = 4

// A preparedRequest is a request of the file with its variables filled in.
type preparedRequest struct {
	index    int
	call     *httpfile.Call
	exchange *recording.Exchange // gets what becomes of it
	begun    *send               // a send in flight, or nil
}

// prepare returns nil if a request is left out, or lacks a value.
func (q *RequestPlayer) prepare(i int, x *recording.Exchange) *preparedRequest {
	call, err := q.caller.Prepare(i)
	if err != nil {
		x.Detail = err.Error()
	}
	if err != nil || slices.Contains(q.Trial.LeftOut, i) {
		return nil
	}
	return &preparedRequest{index: i, call: call, exchange: x}
}

// deliver sends a request, and again as a caller may. A refused connection has delivered nothing, so it is always tried again.
func (q *RequestPlayer) deliver(e *preparedRequest) {
	if e == nil {
		return
	}
	q.current = e
	i, x, r := e.index, e.exchange, q.Spec.RequestFile.Requests[e.index]
	mayRetry := (r.HasKey || q.Spec.Retry) && q.script.Goal != pace.AnyOutputs
	for refused := 0; !q.Failed(); q.awaitUp() {
		if e.begun == nil {
			e.begun = q.send(e)
		}
		q.runAfterSend()
		response := q.awaitResponse(e.begun)
		e.begun = nil
		if duplicate := q.duplicate; duplicate != nil {
			q.duplicate = nil
			if other := q.awaitResponse(duplicate); q.promisesMore(i, other, response) {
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
		q.Stage.Sleep(q.Spec.Timers.MinBackoff << x.Sends)
	}
}

// promisesMore compares the responses to two sends of a request.
func (q *RequestPlayer) promisesMore(i int, a, b httpfile.Response) bool {
	weigh := func(r httpfile.Response) baseline.Weight {
		w, _ := q.Base.App.Weigh(i, recording.Exchange{Sends: 1, Status: r.Status, Outline: r.Outline})
		return w
	}
	return recording.IsGood(a.Status) && (!recording.IsGood(b.Status) || weigh(a) < weigh(b))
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

func (q *RequestPlayer) send(request *preparedRequest) *send {
	s, timeline := &send{done: make(chan struct{})}, q.Stage.Kafka.Trace
	ctx, cancel := context.WithTimeout(q.Stage.Context(), q.Spec.Timers.Silent+q.Spec.Wait)
	label := ""
	if q.Trial.Pair.Ends(request.index) {
		label = "the other request: "
	}
	timeline.Note(trace.Event{Kind: trace.Requested, Text: label + q.Spec.RequestFile.Requests[request.index].Route})
	q.sending.Go(func() {
		defer close(s.done)
		defer cancel()
		s.response = request.call.Send(ctx)
		e := trace.Event{Kind: trace.Responded, Text: fmt.Sprint("response ", s.response.Status)}
		if s.response.Status == 0 {
			e.Text = "no response"
		}
		e.Text = label + e.Text
		timeline.Note(e)
	})
	return s
}

func (q *RequestPlayer) awaitResponse(s *send) httpfile.Response {
	q.await(func(*stage.Snapshot) bool { return s.isDone() })
	q.responded = time.Now()
	if !s.isDone() {
		return httpfile.Response{}
	}
	return s.response
}

// SendDuplicate sends the request at work once more, and gives the response some time to come.
func (q *RequestPlayer) SendDuplicate() {
	q.duplicate = q.send(q.current)
	q.Stage.SleepUntil(q.Spec.Timers.Quiet, q.duplicate.done, nil)
}

// ControlOfRequests is Control for an application. It is abandoned unless the application comes to rest in the state that the runs without
// faults had after Trial.InputEnd requests. Those may have gone on before a slow worker had finished.
var ControlOfRequests = &Script{Play: withRequests(func(q *RequestPlayer) {
	q.awaitUp()
	q.Reach()
	isRight := true
	for i := range q.requestCount() {
		q.exchange(i, func() { isRight = q.settle(i, isRight) })
	}
	t := q.Spec.Timers
	q.AwaitFor(t.Silent, func(v *stage.Snapshot) bool { return !q.hasUncommitted(v) && v.Idle >= q.Base.Pace.Patience(t.Lost) })
	if q.Failed() {
		return
	}
	q.look()
	if !q.match().IsRight() {
		q.Abandon("")
	}
})}
