package journal

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// An arrival is when a request arrived, and how long its client surely waits for the response.
type arrival struct {
	at       time.Time
	patience time.Duration
}

// giveUp is from when on the client may have given up waiting.
func (a *arrival) giveUp() time.Time { return a.at.Add(a.patience) }

// giveUp is like that of arrival when the result of the request is known.
func (r *request) giveUp() time.Time {
	if r.undisturbed && r.patience == check.ClientTimeout {
		return r.at.Add(check.AppTimeout)
	}
	return r.arrival.giveUp()
}

// A slowResponse is remembered on a connection whose client may have given up on it. The client then closes the
// connection, and sends its later requests again, too.
type slowResponse struct {
	giveUp  time.Time // of the last request
	written time.Time // when its response was written; zero if it never was
	rule    string    // that delayed or dropped it
}

// arrivalOf returns when a request arrived, and how long its client waits. If the client was still waiting
// for an earlier response, it gives up both together. If it has that response by now, the connection forgets
// that it was slow.
func (j *Journal) arrivalOf(req *wire.Request) arrival {
	a := arrival{at: req.Arrived, patience: check.ClientTimeout}
	if a.at.IsZero() {
		a.at = time.Now()
	}
	if req.Mode != wire.Pipelined { // else it is not known yet whether the earlier responses are slow
		a.waitsForEarlier(req.Conn)
	}
	return a
}

func (a *arrival) waitsForEarlier(conn *wire.Conn) {
	if w, ok := conn.Memo.(*slowResponse); ok {
		if w.written.IsZero() || a.at.Before(w.written) {
			a.patience = min(a.patience, max(0, w.giveUp.Sub(a.at)))
		} else {
			conn.Memo = nil
		}
	}
}

// setResponse notices whether and when the client gets a response, and whether it has waited for it. To look for that
// costs time, so a quick response counts as read unless the broker is shutting down. If the client may have given up,
// the connection remembers that.
func (r *request) setResponse(ctx context.Context, acks int16, reply *wire.Reply) {
	conn, took := r.req.Conn, time.Since(r.at)
	r.status, r.responded = statusOf(r.req, acks, reply), r.at.Add(took)
	closed := !conn.ClosedDuringWait().IsZero()
	r.undisturbed = conn.Memo == nil && len(reply.Fired) == 0
	r.late = closed || took >= r.patience && !r.responded.Before(r.giveUp())
	if r.status == Returned && (r.late || ctx.Err() != nil) && (closed || r.req.Mode != wire.Pipelined && conn.ProbeClosed()) {
		r.status = Closed // the connection of a pipelined request is read all the time, so it need not be probed
	}
	if !r.late && r.status != Dropped {
		return
	}
	slow := &slowResponse{giveUp: r.giveUp(), rule: firedRules(reply.Fired)}
	if r.status != Dropped {
		slow.written = r.responded
	}
	if before, ok := conn.Memo.(*slowResponse); ok && slow.rule == "" {
		slow.rule = before.rule
	}
	conn.Memo, r.slowRule = slow, slow.rule
}

// trackMute returns mute with a record of its duration. While the connection is muted, its requests wait, and the
// client may give up on them as after a slow response.
func (j *Journal) trackMute(conn *wire.Conn, mute func(), rule string) func() {
	return func() {
		r := j.arrive(&wire.Request{Conn: conn}, arrival{at: time.Now(), patience: check.ClientTimeout})
		mute()
		ended := time.Now()
		if w, ok := conn.Memo.(*slowResponse); ok && !w.written.IsZero() {
			w.written, w.rule = ended, rule
		} else if !ok {
			conn.Memo = &slowResponse{giveUp: ended.Add(check.ClientTimeout), written: ended, rule: rule}
		}
		j.mu.Lock()
		defer j.mu.Unlock()
		j.inFlight.remove(r)
	}
}
