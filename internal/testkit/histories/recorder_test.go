package histories

import (
	"context"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A recorder is the first handler. It records each delivery of a batch, what the broker did
// with it, and whether the client got a response.
type recorder struct {
	next wire.Handler

	mu         sync.Mutex
	deliveries []*delivery
	responses  map[int32]int // sent responses by connection number
	handling   int           // requests
}

// A delivery is one batch in one Produce request.
type delivery struct {
	content   string
	partition int32

	outcome  string // "stored", the broker's error, or "not handled"
	base     int64  // the offset, if stored
	response bool   // the client got one
}

// stored reports whether the broker appended the batch or recognized a retry.
func (d *delivery) stored() bool { return d.outcome == "stored" }

func newRecorder(next wire.Handler) *recorder {
	return &recorder{next: next, responses: map[int32]int{}}
}

// Handle passes a request on and records the result.
func (r *recorder) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	arrived := r.addDeliveries(req)
	reply := r.next.Handle(ctx, req)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handling--
	response := reply.Action == wire.Respond && reply.Response != nil && !req.Conn.DropsResponses()
	if response {
		r.responses[req.Conn.Port]++
	}
	for _, d := range arrived {
		d.response = response
		if done := fixture.PartitionResponse(reply.Result, d.partition); done == nil {
			d.outcome = "not handled"
		} else if err := kerr.TypedErrorForCode(done.ErrorCode); err != nil {
			d.outcome = err.Message
		} else {
			d.outcome, d.base = "stored", done.BaseOffset
		}
	}
	return reply
}

func (r *recorder) addDeliveries(req *wire.Request) (arrived []*delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handling++
	for i := range req.Batches {
		if b := &req.Batches[i]; b.Err == nil {
			arrived = append(arrived, &delivery{content: strings.Clone(contentOf(b.Raw)), partition: b.Partition, base: -1})
		}
	}
	r.deliveries = append(r.deliveries, arrived...)
	return arrived
}
