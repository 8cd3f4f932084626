// Package rejected counts the requests that the broker has rejected, for the log of a failed test.
//
// It reads only the broker's own responses, so it knows nothing of the errors of fault rules and of Intercept.
package rejected

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxLines is the number of kinds that Lines describes.
const maxLines = 10

// A kind is an error of an API. Their number is bounded, because the broker chooses the code.
type kind struct {
	api  kmsg.Key
	code int16
}

// routine has the errors that are steps of the protocol.
var routine = []kind{
	{kmsg.ApiVersions, kerr.UnsupportedVersion.Code},
	{kmsg.JoinGroup, kerr.MemberIDRequired.Code},
	{kmsg.Heartbeat, kerr.RebalanceInProgress.Code},
}

// A group is the requests of one kind.
type group struct {
	kind
	requests int
	last     string // describes the last request
}

// A Log is safe for concurrent use. The zero value is empty.
type Log struct {
	mu     sync.Mutex
	groups []group // the one with the latest request is the last
}

// Observe returns a handler in front of next.
func (l *Log) Observe(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		if reply.Later != nil {
			return reply.Then(func(reply wire.Reply) wire.Reply { l.record(req, reply.Result); return reply })
		}
		l.record(req, reply.Result)
		return reply
	})
}

// record counts a request once for each error code in its response.
func (l *Log) record(req *wire.Request, result kmsg.Response) {
	if req.Mode == wire.Internal || result == nil || succeeded(result) {
		return
	}
	for _, e := range errorsIn(req.Body, result) {
		k := kind{kmsg.Key(req.Body.Key()), e.code}
		if !slices.Contains(routine, k) && e.code != wire.UnknownResult {
			l.add(k, e.describe(req.Client))
		}
	}
}

func (l *Log) add(k kind, last string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	requests := 1
	if i := slices.IndexFunc(l.groups, func(g group) bool { return g.kind == k }); i >= 0 {
		requests += l.groups[i].requests
		l.groups = slices.Delete(l.groups, i, i+1)
	}
	l.groups = append(l.groups, group{k, requests, last})
}

// Reset forgets all requests.
func (l *Log) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.groups = nil
}

// Lines returns a line for each API and error, the latest first, such as:
//
//	OffsetCommit: UNKNOWN_TOPIC_OR_PARTITION 3 times, last for group "billing", topic "orders", partition 7, client "kgo"
func (l *Log) Lines() (lines []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, g := range slices.Backward(l.groups) {
		if len(lines) == maxLines {
			return append(lines, "and "+text.Plural(i+1, "earlier kind", "earlier kinds"))
		}
		times := ""
		if g.requests > 1 {
			times = fmt.Sprintf(" %d times, last", g.requests)
		}
		lines = append(lines, fmt.Sprintf("%s: %s%s for %s", g.api.Name(), wire.ErrorText(g.code), times, g.last))
	}
	return lines
}
