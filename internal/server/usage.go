package server

import (
	"context"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Usage records which requests of clients have arrived. It shows whether a test without records has found this broker.
type Usage struct {
	AnyRequest, InitProducerID atomic.Bool
}

// observe returns a handler in front of next.
func (u *Usage) observe(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if req.Mode == wire.Internal {
			return next.Handle(ctx, req)
		}
		if !u.AnyRequest.Load() { // a store for each request would make the connections contend
			u.AnyRequest.Store(true)
		}
		if req.Body.Key() == int16(kmsg.InitProducerID) {
			u.InitProducerID.Store(true)
		}
		return next.Handle(ctx, req)
	})
}
