// Package fetchsession implements incremental fetch sessions (KIP-227), which clients use
// with Fetch versions 7 to 18: a client names its partitions once and then only the
// changes, and responses contain only partitions that changed.
//
// Handler comes before the fault rules. It passes on requests that name all of their partitions
// and no session, so that fault rules match each partition that is read. The package knows
// neither topics nor logs.
package fetchsession

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Session epochs with a meaning of their own.
const (
	initialEpoch = 0  // requests a new session
	finalEpoch   = -1 // ends the session, or requests none
)

// Handler translates between fetch sessions and full Fetch requests. A session belongs to
// the broker: a client may continue it over any connection.
//
// Differences from Apache Kafka:
//   - if a fault rule drops a request, the session's epoch does not advance;
//   - there is a limit on the partitions of a session and on the memory of all sessions;
//   - only a session that was idle for two minutes is evicted for another one.
type Handler struct {
	next      wire.Handler
	topicName func(id [16]byte) string
	cache     cache
}

// New returns a Handler in front of next. topicName returns the name of the topic with an
// id, or "" if there is none.
func New(next wire.Handler, topicName func(id [16]byte) string) *Handler {
	return &Handler{next: next, topicName: topicName, cache: cache{sessions: map[int32]*session{}}}
}

// Handle expands a Fetch that belongs to a session and shortens its response. It passes on
// all other requests.
func (h *Handler) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	r, ok := req.Body.(*kmsg.FetchRequest)
	switch {
	case !ok, r.SessionID == 0 && r.SessionEpoch == finalEpoch:
		return h.next.Handle(ctx, req)
	case r.SessionEpoch == initialEpoch, r.SessionEpoch == finalEpoch:
		return h.full(ctx, req, r)
	}
	return h.incremental(ctx, req, r)
}

// full handles a request that names all of its partitions. It ends the session that it
// names, and with epoch 0 it begins a new one. The response has session id 0 if there is no
// space for the new session.
func (h *Handler) full(ctx context.Context, req *wire.Request, r *kmsg.FetchRequest) wire.Reply {
	if req.Mode == wire.Pipelined {
		h.cache.remove(r.SessionID) // the next request may come before the response
	}
	return h.forward(ctx, req, r, r.Topics).Then(func(reply wire.Reply) wire.Reply {
		if !affectsSession(&reply) {
			return reply
		}
		h.cache.remove(r.SessionID)
		if resp, ok := reply.Response.(*kmsg.FetchResponse); ok && resp.ErrorCode == 0 && r.SessionEpoch == initialEpoch {
			s := newSession(r)
			s.removeUnchanged(resp)
			resp.SessionID = h.cache.add(s)
		}
		return reply
	})
}

// incremental handles a request that names only what changed in its session.
func (h *Handler) incremental(ctx context.Context, req *wire.Request, r *kmsg.FetchRequest) wire.Reply {
	s, topics, err := h.cache.update(r, h.topicName)
	if err != nil {
		return h.reject(ctx, req, r, err)
	}
	return h.forward(ctx, req, r, topics).Then(func(reply wire.Reply) wire.Reply {
		switch {
		case s == nil: // the request removed the last partition, which ended the session
			return reply
		case !affectsSession(&reply):
			h.cache.resetEpoch(s, r.SessionEpoch)
			return reply
		}
		// After an error for the whole request the client begins a new session.
		if resp, ok := reply.Response.(*kmsg.FetchResponse); ok && resp.ErrorCode == 0 {
			short := h.cache.removeUnchanged(s, r, resp, req.Mode == wire.Pipelined)
			if reply.Result == reply.Response {
				reply.Result = short
			}
			reply.Response = short
		}
		return reply
	})
}

// reject returns a session error, after which the client sends a full request. It forwards
// the request without partitions, so that fault rules for any Fetch still apply.
func (h *Handler) reject(ctx context.Context, req *wire.Request, r *kmsg.FetchRequest, err *kerr.Error) wire.Reply {
	return h.forward(ctx, req, r, nil).Then(func(reply wire.Reply) wire.Reply {
		if resp, ok := reply.Response.(*kmsg.FetchResponse); ok && resp.ErrorCode == 0 {
			resp.ErrorCode = err.Code
		}
		return reply
	})
}

// forward passes on a request for these partitions that names no session.
func (h *Handler) forward(ctx context.Context, req *wire.Request, r *kmsg.FetchRequest, topics []kmsg.FetchRequestTopic) wire.Reply {
	body, forwarded := *r, *req
	body.SessionID, body.SessionEpoch, body.Topics, body.ForgottenTopics = 0, finalEpoch, topics, nil
	forwarded.Body, forwarded.Frame = &body, nil
	return h.next.Handle(ctx, &forwarded)
}

// affectsSession reports whether a request creates or advances its session: the broker handled it, or the client gets a
// response.
func affectsSession(reply *wire.Reply) bool { return reply.Result != nil || reply.Response != nil }
