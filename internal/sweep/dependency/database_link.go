package dependency

import (
	"bufio"
	"context"
	"fmt"
	"net"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// A databaseLink is a link as an engine sees it.
type databaseLink struct {
	link   *link
	number int
}

func (d databaseLink) Client() (net.Conn, *bufio.Reader) { return d.link.client, d.link.fromClient }

func (d databaseLink) Connect(dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	err := d.link.connect(dial)
	return d.link.server, err
}

func (d databaseLink) Relay(requests, responses func()) { d.link.relay(requests, responses) }
func (d databaseLink) Watch(wait func())                { d.link.watch(wait) }
func (d databaseLink) Carries(values [][]byte) Carries  { return d.link.run.carries(values...) }
func (d databaseLink) Abort(err error)                  { d.link.setErr(fmt.Errorf("%s: %w", d.link.name(), err)) }
func (d databaseLink) Note(sentence string)             { d.link.noteOutside(sentence) }
func (d databaseLink) Miss(why string)                  { d.link.setObstacle(why) }

func (d databaseLink) Subscribe() {
	wasSubscribed := d.link.isSubscribed.Swap(true)
	if !wasSubscribed {
		d.link.countSubscriptions(d.link.instance, 1)
	}
}

func (d databaseLink) Begin(r database.Request) database.Call {
	sent := Call{Instance: d.link.instance, Shape: r.Shape, Text: r.Text, SQL: r.SQL, Writes: r.Writes, Carries: r.Carries, Conn: d.number, Txn: r.Txn}
	sent.Chatter = r.Shape == database.StreamShape
	return databaseCall{d.link, d.link.begin(sent)}
}

func (d databaseLink) BeginChore() database.Call {
	return databaseCall{d.link, d.link.beginChore(d.link.instance)}
}

// A databaseCall is a call as an engine sees it.
type databaseCall struct {
	link *link
	call *call
}

func (d databaseCall) Trapped(phase Phase) bool { return d.call.trapped(phase) }
func (d databaseCall) Deliver()                 { d.link.deliver(d.call) }
func (d databaseCall) Fail(code string)         { d.link.fail(d.call, code) }
func (d databaseCall) End(answered bool)        { d.link.end(d.call, answered) }

func (d databaseCall) Pass(phase Phase) bool {
	if phase == Before {
		return d.link.passRequest(d.call)
	}
	return d.call.pass(phase, d.link.ctx.Done())
}

func (d databaseCall) Deadlock() bool {
	if !d.call.trapped(Before) || d.call.trap.action != Deadlock {
		return false
	}
	return !d.call.pass(Before, nil)
}

func (d databaseCall) Count(rows int, answer *bool) {
	d.link.mu.Lock()
	defer d.link.mu.Unlock()
	if d.call.Rows != nil {
		rows += *d.call.Rows
	}
	if rows != 1 {
		answer = nil
	}
	d.call.Rows, d.call.Answer = &rows, answer
}

func (d databaseCall) Correct(sent, real database.TxnPart) {
	d.link.mu.Lock()
	defer d.link.mu.Unlock()
	if d.call.Txn == sent {
		d.call.Txn = real
	}
}
