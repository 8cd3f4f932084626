package intercept

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// cause takes the place of a fault rule in events and in the verdict.
const cause = "Intercept"

// abandonAfter is how long a connection that the broker closes still waits for a function.
const abandonAfter = 500 * time.Millisecond

var (
	errNextUsed       = errors.New("a function of Intercept can call Next only once, and only before it returns")
	errClosing        = errors.New("the broker closes the connection")
	errDropped        = errors.New("the response is dropped")
	errNoReturn       = errors.New("a function of Intercept has ended without a return, as with t.FailNow")
	errChangedProduce = errors.New("a function has changed a Produce request and passed it on: the broker stores only what a client has sent")
	closingResult     = result{reply: wire.Reply{Action: wire.Disconnect, Reason: wire.ReasonShutdown}, err: errClosing}
)

// An exchange is one request on its way through the functions.
type exchange struct {
	*Handler
	req       *wire.Request
	conn      context.Context // ends when the broker closes the connection
	funcs     context.Context // for the functions; also ends when the client closes the connection
	endFuncs  context.CancelFunc
	abandoned context.Context // ends abandonAfter later than conn
}

// A result is the reply of a function or of the next handler.
type result struct {
	reply    wire.Reply
	response kmsg.Response // a copy of reply.Response, with all records and the names of the topics
	err      error         // why the client gets no response; nil with acks=0
}

func (h *Handler) intercept(ctx context.Context, req *wire.Request, funcs []Func) wire.Reply {
	x := &exchange{Handler: h, req: req, conn: ctx}
	x.funcs, x.endFuncs = context.WithCancel(ctx)
	defer x.endFuncs()
	abandoned, abandon := context.WithCancel(context.Background())
	defer abandon()
	x.abandoned = abandoned
	defer context.AfterFunc(ctx, func() { time.AfterFunc(abandonAfter, abandon) })()
	return x.pass(funcs).reply
}

// pass calls the first function, whose Next leads to the others and then to the next handler.
func (x *exchange) pass(funcs []Func) result {
	if x.conn.Err() != nil {
		return closingResult
	}
	if len(funcs) == 0 {
		return x.resultOf(x.next.Handle(x.conn, x.req))
	}
	r := x.start(funcs[0])
	var inner result
	before := x.await(r.paused)
	callsNext := !r.nextUsed.CompareAndSwap(false, true)
	if callsNext {
		inner = x.serveNext(r, funcs[1:])
	}
	after := x.await(r.ended)

	outer, changed := x.apply(r, inner, callsNext)
	// A client may give up on a function that blocks, as on a fault rule that delays.
	if changed || before+after >= check.ClientTimeout {
		firing := wire.Firing{Rule: cause, After: callsNext && before < check.ClientTimeout}
		if !slices.ContainsFunc(outer.reply.Fired, func(f wire.Firing) bool { return f.Rule == cause }) {
			outer.reply.Fired = append(outer.reply.Fired, firing)
		}
	}
	return outer
}

// await lets the connection wait until done ends, and returns how long that took.
func (x *exchange) await(done context.Context) time.Duration {
	start := time.Now()
	x.req.Conn.Await(done, x.endFuncs)
	return time.Since(start)
}

// A run is one call of a function.
type run struct {
	paused   context.Context   // ends when the function calls Next or ends, or is abandoned
	ended    context.Context   // ends when the function ends, or is abandoned
	nextUsed atomic.Bool       // Next was called, or it is too late for that
	changed  chan kmsg.Request // what Next passes on; nil for the client's request
	next     chan outcome      // what Next returns
	returned chan outcome      // what the function has returned
}

// An outcome is what a function or its Next returns.
type outcome struct {
	response kmsg.Response
	err      error
}

// start calls f in a new goroutine.
func (x *exchange) start(f Func) *run {
	ended, end := context.WithCancel(x.abandoned)
	paused, pause := context.WithCancel(ended)
	r := &run{paused: paused, ended: ended, changed: make(chan kmsg.Request, 1), next: make(chan outcome, 1), returned: make(chan outcome, 1)}
	next := func(changed kmsg.Request) (kmsg.Response, error) {
		if !r.nextUsed.CompareAndSwap(false, true) {
			return nil, errNextUsed
		}
		r.changed <- changed
		pause()
		got := <-r.next
		return got.response, got.err
	}
	call := Call{Request: x.copyOfRequest(), Node: int(x.req.Node()), Client: x.req.Client}
	call.Next = func() (kmsg.Response, error) { return next(nil) }
	call.NextAsChanged = func() (kmsg.Response, error) { return next(Clone(call.Request)) }
	api := kmsg.NameForKey(call.Request.Key())
	go func() {
		got := outcome{err: errNoReturn}
		defer func() {
			if p := recover(); p != nil {
				got.err = x.fail(fmt.Errorf("a function of Intercept panicked at %s: %v\n%s", api, p, debug.Stack()))
			}
			r.returned <- got
			end()
		}()
		got.response, got.err = f(x.funcs, call)
	}()
	return r
}

// serveNext passes the request on for a function that waits in Next.
func (x *exchange) serveNext(r *run, funcs []Func) result {
	got := outcome{err: errClosing}
	defer func() { r.next <- got }() // also if the broker panics
	inner := x.passChanged(<-r.changed, funcs)
	got = outcome{Clone(inner.response), inner.err}
	return inner
}

// copyOfRequest returns the request as a function gets it.
func (x *exchange) copyOfRequest() kmsg.Request {
	body := Clone(x.req.Body)
	fillNames(body, x.nameOf)
	return body
}

// passChanged is pass for another body of the request, unless body is nil.
func (x *exchange) passChanged(body kmsg.Request, funcs []Func) result {
	if body == nil || reflect.DeepEqual(body, x.copyOfRequest()) {
		return x.pass(funcs)
	}
	if body.Key() == kmsg.Produce.Int16() {
		return result{}.withoutResponse(wire.Disconnect, wire.ReasonFault, x.fail(errChangedProduce))
	}
	body.SetVersion(x.req.Body.GetVersion())
	inner, req := *x, *x.req
	inner.req, req.Body = &req, body
	return inner.pass(funcs)
}

// resultOf returns the result for a reply of the next handler.
func (x *exchange) resultOf(reply wire.Reply) result {
	r := result{reply: reply}
	switch {
	case reply.Response != nil:
		r.response = Clone(reply.Response)
		fillNames(r.response, x.nameOf)
		if fetch, ok := r.response.(*kmsg.FetchResponse); ok {
			x.req.Conn.AppendAttached(fetch, reply.Response.(*kmsg.FetchResponse))
		}
	case reply.Action == wire.Disconnect:
		r.err = fmt.Errorf("%w: %s", errClosing, reply.Reason)
	case reply.Action == wire.DropResponses, reply.Action == wire.DropAll:
		r.err = fmt.Errorf("%w by a fault rule", errDropped)
	}
	return r
}

// apply returns the result of a function that has ended or is abandoned, and reports whether it differs from that of its Next.
func (x *exchange) apply(r *run, inner result, calledNext bool) (_ result, changed bool) {
	var got outcome
	select {
	case got = <-r.returned:
	default:
		return inner.withoutResponse(wire.Disconnect, wire.ReasonShutdown, errClosing), true
	}
	produce, isProduce := x.req.Body.(*kmsg.ProduceRequest)
	switch {
	case got.err != nil && errors.Is(got.err, inner.err):
		return inner, false
	case got.err != nil:
		return inner.withoutResponse(wire.Disconnect, wire.ReasonFault, got.err), true
	case isProduce && produce.Acks == 0:
		return inner.withoutResponse(wire.NoResponse, wire.ReasonNone, nil), !calledNext || inner.err != nil
	case isNil(got.response) && calledNext:
		return inner.withoutResponse(wire.DropResponses, wire.ReasonNone, errDropped), true
	case isNil(got.response):
		return inner.withoutResponse(wire.DropAll, wire.ReasonNone, errDropped), true
	case reflect.DeepEqual(got.response, inner.response):
		return inner, false
	}
	response, err := x.asSent(got.response)
	if err != nil {
		return inner.withoutResponse(wire.Disconnect, wire.ReasonFault, x.fail(err)), true
	}
	return inner.withResponse(response), true
}

// withoutResponse returns the result with another action. What the broker did stays.
func (r result) withoutResponse(action wire.Action, reason wire.CloseReason, err error) result {
	r.reply.Response, r.reply.Action, r.reply.Reason, r.reply.Detail = nil, action, reason, ""
	r.response, r.err = nil, err
	if action == wire.Disconnect {
		r.reply.Detail, _, _ = strings.Cut(err.Error(), "\n") // without the stack of a panic
	}
	return r
}

// withResponse returns the result with another response. If the broker closes the connection after its own response, as after a
// wrong password, it still does.
func (r result) withResponse(response kmsg.Response) result {
	if r.reply.Response == nil {
		r.reply.Action, r.reply.Reason, r.reply.Detail = wire.Respond, wire.ReasonNone, ""
	}
	r.reply.Response, r.response, r.err = response, response, nil
	return r
}

// isNil also knows a nil pointer in the interface, as from a helper that returns a *kmsg.ProduceResponse.
func isNil(response kmsg.Response) bool {
	v := reflect.ValueOf(response)
	return !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil()
}
