package intercept

import (
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestUnusedAllocatesNothing(t *testing.T) {
	h := New(wire.HandlerFunc(func(context.Context, *wire.Request) wire.Reply { return wire.Reply{} }), nil)
	passOn := func(_ context.Context, call Call) (kmsg.Response, error) { return call.Next() }
	remove := h.Add(passOn, func(int16) bool { return true })
	remove()
	h.Add(passOn, func(api int16) bool { return api == kmsg.Fetch.Int16() })
	req := &wire.Request{Conn: &wire.Conn{}, Body: &kmsg.ProduceRequest{}}
	if n := testing.AllocsPerRun(100, func() { h.Handle(t.Context(), req) }); n > 0 || h.IsUsed(req.Body.Key()) {
		t.Errorf("got %v allocations, and IsUsed is %v; want 0 and false", n, h.IsUsed(req.Body.Key()))
	}
}
