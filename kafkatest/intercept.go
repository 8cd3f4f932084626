package kafkatest

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/server/intercept"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Call is a request of a client, as a function of [Broker.Intercept] gets it.
type Call struct {
	// Request is a copy, which the test may keep. Changing it has no effect on Next. If the client sent only the id of a topic,
	// the field Topic beside it has the name. A Fetch has all partitions of its session, and no session id.
	Request kmsg.Request
	Node    int    // the id of the broker that the client has asked
	Client  string // the client id

	next func() (kmsg.Response, error)
}

// Next passes the client's request on: to the functions that were added later, the fault rules and the broker. It returns a copy of
// the response, or nil and nil with acks=0. It works once, and only until the function returns.
//
// Next returns an error if the response is dropped or the connection is to be closed, as by a fault rule. That happens if the
// function returns this error, which it may wrap.
func (c *Call) Next() (kmsg.Response, error) { return c.next() }

// Intercept passes each later request of a client through f, until remove is called. The function that was added first is outermost.
// With apis, such as kmsg.Produce, f gets only their requests, and costs the others nothing.
//
// f returns the response of [Call.Next], a changed one, or its own without calling Next. The broker sets its version, and adds the
// ids of topics that have only names, also of those that it does not have. An error closes the connection. With nil and nil the client
// gets no response, as with the fault action drop. With acks=0 it never gets one.
// The verdict compares what the client got with what the broker did.
//
// f is called concurrently for different connections. It may block, and then only its connection waits. ctx ends when the client or
// the broker closes the connection, or the request is done. A panic or t.FailNow in f closes the connection. A panic or a response of the
// wrong type is printed at once. It also fails the test of RunT, and Close returns it.
//
// Never hold a mutex during [Call.Next], because a Fetch waits there. While f blocks on a Produce, the verdict is pending.
// With the option [SASL], f gets only the login of a client until that has succeeded. In front of a real cluster, only the cluster
// checks a login, so f's own response also reaches a client that has not logged in.
func (b *Broker) Intercept(f func(ctx context.Context, call *Call) (kmsg.Response, error), apis ...kmsg.Key) (remove func()) {
	apis = slices.Clone(apis)
	wants := func(api int16) bool { return len(apis) == 0 || slices.Contains(apis, kmsg.Key(api)) }
	return b.server.Intercept.Add(func(ctx context.Context, c intercept.Call) (kmsg.Response, error) {
		return f(ctx, &Call{Request: c.Request, Node: c.Node, Client: c.Client, next: c.Next})
	}, wants)
}
