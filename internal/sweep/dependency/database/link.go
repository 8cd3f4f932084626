package database

import (
	"bufio"
	"context"
	"net"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
)

// A Link is one connection of the program to the proxy.
type Link interface {
	// Client returns the connection, which is read through the reader.
	Client() (net.Conn, *bufio.Reader)
	// Connect opens the connection to the server. Both connections are closed when the link is cut, or Serve returns.
	Connect(dial func(context.Context) (net.Conn, error)) (net.Conn, error)
	// Relay runs both directions, and returns when both have ended. The end of either cuts the link.
	Relay(requests, responses func())
	// Watch calls wait, and cuts the link if the client disconnects meanwhile. It invalidates what the client's reader has returned.
	Watch(wait func())

	// Carries returns the input records whose words are in some values.
	Carries(values [][]byte) Carries
	// Begin records a call that the client has sent, and BeginChore that the client waits for something else.
	Begin(Request) Call
	BeginChore() Call
	// Subscribe records that the server sends to the client on its own from now on, as long as the connection lasts.
	Subscribe()

	// Abort records why the run cannot be judged.
	Abort(error)
	// Note records what the program has done or tried outside its clone.
	Note(sentence string)
	// Miss records why a command of the program gets no cell.
	Miss(why string)
}

// A Request is what the proxy knows of a call before its response.
type Request struct {
	Shape, Text string
	SQL         *access.Summary
	Writes      bool
	Txn         TxnPart
	Carries     Carries
}

// StreamShape is the shape of a change that the server sends from its log. No statement has it.
const StreamShape = "(stream)"

// A Call is a statement that is in flight.
type Call interface {
	// Trapped reports whether a fault waits for the call in a phase.
	Trapped(Phase) bool
	// Pass causes that fault, and reports whether the call or its response goes on. Only the goroutine that reads from the client may pass Before.
	Pass(Phase) bool
	// Deadlock causes the fault of the call if that is a deadlock, and reports whether it is. The engine then lets the statement fail.
	Deadlock() bool
	Deliver()
	// Count adds rows that the call has changed or returned. The answer is that of the last row, if it is only true or false.
	Count(rows int, answer *bool)
	// Fail records the code of the server's error. The message is left out, because it may have values.
	Fail(code string)
	// Correct records what the call has really done in its transaction, if it was sent as another part.
	Correct(sent, real TxnPart)
	// End records that the call is over. Only the first end counts.
	End(answered bool)
}

// A Phase is the moment of a fault: before the server gets a call, or after it has responded.
type Phase string

const (
	Before Phase = "before"
	After  Phase = "after"
)

// A TxnPart says what a query does in the transaction of its connection.
type TxnPart string

// The parts.
const (
	Begins  TxnPart = "begins"
	Inside  TxnPart = "inside"
	Commits TxnPart = "commits"
	Aborts  TxnPart = "aborts"
)

// IsOpen reports whether the transaction goes on after the query.
func (p TxnPart) IsOpen() bool { return p == Begins || p == Inside }

// Carries has the input records whose words are in a call.
type Carries struct {
	Inputs  []int // by a word that names the record
	Numbers []int // by a number of the record, which the call may have by chance
	Shared  []int `json:",omitempty"` // by an id that several records have: the first of them
	ByWords []int `json:",omitempty"` // see trace.Carries

	OfInput bool `json:",omitempty"` // the program does not write these values on its own
}
