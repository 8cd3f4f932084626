package histories

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// seededBugs are bugs that histories must find.
var seededBugs = []struct {
	name   string
	bug    seededBug
	linear bool // the linearizability checker finds it, too
}{
	{"acknowledges without appending", everyNth(7, acknowledgeOnly), true},
	{"appends twice", everyNth(5, appendTwice), true},
	{"responds to a retry with a new offset", renumberRetries, true},
	{"returns an old end of the log", returnOldEnds, true},
	{"rejects what it has appended", everyNth(6, rejectAppended), false},
	{"stores other bytes", everyNth(5, storeOtherBytes), true},
	{"appends after a crash", forgetCrash, false},
}

func TestHistoriesFindSeededBugs(t *testing.T) {
	for _, c := range seededBugs {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(seededBugHistories) {
				if found := runHistory(t, generatePlan(seed+1), c.bug).all(); len(found) > 0 {
					t.Logf("found with seed %d: %s", seed+1, found[0])
					return
				}
			}
			t.Errorf("not found by %d histories", seededBugHistories)
		})
	}
}

func TestLinearizabilityFindsSeededBugs(t *testing.T) {
	for _, c := range seededBugs {
		if !c.linear {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(seededBugHistories) {
				if found := runLinearizability(t, generateLinearizabilityPlan(seed+1), c.bug); len(found) > 0 {
					t.Logf("found with seed %d", seed+1)
					return
				}
			}
			t.Errorf("not found by %d histories", seededBugHistories)
		})
	}
}

// everyNth returns a bug that affects every nth Produce request.
func everyNth(n int, bug func(wire.Handler, *wire.Request) wire.Reply) seededBug {
	return func(next wire.Handler) wire.Handler {
		var mu sync.Mutex
		count := 0
		return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
			if req.Body.Key() != int16(kmsg.Produce) || req.Mode == wire.Internal || req.Mode.IsDropped() {
				return next.Handle(ctx, req)
			}
			mu.Lock()
			count++
			due := count%n == 0
			mu.Unlock()
			if due {
				return bug(next, req)
			}
			return next.Handle(ctx, req)
		})
	}
}

// respond returns a reply whose result and response are the same.
func respond(resp kmsg.Response, req *wire.Request) wire.Reply {
	if req.Body.(*kmsg.ProduceRequest).Acks == 0 {
		return wire.Reply{Result: resp, Action: wire.NoResponse}
	}
	return wire.Reply{Result: resp, Response: resp}
}

// acknowledgeOnly acknowledges batches without storing them.
func acknowledgeOnly(next wire.Handler, req *wire.Request) wire.Reply {
	resp := wire.ErrorResponse(req.Body, 0, "")
	for _, b := range req.Batches {
		end := next.Handle(context.Background(), &wire.Request{Conn: req.Conn, Body: listOffsetsRequest(b.Partition, simtest.Latest)}).Result
		fixture.PartitionResponse(resp, b.Partition).BaseOffset = offsetOf(end)
	}
	return respond(resp, req)
}

// appendTwice appends each batch a second time without its producer.
func appendTwice(next wire.Handler, req *wire.Request) wire.Reply {
	reply := next.Handle(context.Background(), req)
	again := changeBatches(req, func(raw []byte) {
		binary.BigEndian.PutUint64(raw[recordbatch.ProducerIDOffset:], ^uint64(0))
		binary.BigEndian.PutUint16(raw[recordbatch.ProducerEpochOffset:], ^uint16(0))
		binary.BigEndian.PutUint32(raw[recordbatch.BaseSequenceOffset:], ^uint32(0))
	})
	next.Handle(context.Background(), again)
	return reply
}

// rejectAppended appends batches and returns an error.
func rejectAppended(next wire.Handler, req *wire.Request) wire.Reply {
	next.Handle(context.Background(), req)
	return respond(wire.ErrorResponse(req.Body, kerr.OutOfOrderSequenceNumber.Code, "out of order"), req)
}

// storeOtherBytes changes the last record.
func storeOtherBytes(next wire.Handler, req *wire.Request) wire.Reply {
	return next.Handle(context.Background(), changeBatches(req, func(raw []byte) { raw[len(raw)-2] ^= 1 }))
}

// changeBatches returns a copy of a Produce request with changed batches.
func changeBatches(req *wire.Request, change func(raw []byte)) *wire.Request {
	body := req.Body.(*kmsg.ProduceRequest)
	batches := map[int32][]byte{}
	for _, b := range req.Batches {
		raw := slices.Clone(b.Raw)
		change(raw)
		fixture.SetChecksum(raw)
		batches[b.Partition] = raw
	}
	c := *req
	c.Body = simtest.ProduceRequest(topic, body.Version, body.Acks, batches)
	c.Batches = wire.AppendBatches(nil, c.Body.(*kmsg.ProduceRequest))
	return &c
}

// renumberRetries responds to a retry with the offset of a new batch.
func renumberRetries(next wire.Handler) wire.Handler {
	var mu sync.Mutex
	seen := map[string]bool{}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		for _, b := range req.Batches {
			mu.Lock()
			key := string(b.Raw)
			again := seen[key]
			seen[key] = true
			mu.Unlock()
			if p := fixture.PartitionResponse(reply.Result, b.Partition); again && p != nil && p.ErrorCode == 0 && b.Header.ProducerID >= 0 && req.Mode != wire.Internal {
				end := next.Handle(ctx, &wire.Request{Conn: req.Conn, Body: listOffsetsRequest(b.Partition, simtest.Latest)}).Result
				p.BaseOffset = offsetOf(end)
			}
		}
		return reply
	})
}

// returnOldEnds returns an old end of the log with every third ListOffsets or Fetch.
func returnOldEnds(next wire.Handler) wire.Handler {
	var mu sync.Mutex
	responses, before := 0, map[int32]int64{}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		mu.Lock()
		defer mu.Unlock()
		responses++
		stale := func(n int32, end *int64) {
			if old, ok := before[n]; ok && responses%3 == 0 && req.Mode != wire.Internal {
				*end = old
			}
			before[n] = *end
		}
		switch resp := reply.Result.(type) {
		case *kmsg.ListOffsetsResponse:
			if req.Body.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp == simtest.Latest {
				stale(resp.Topics[0].Partitions[0].Partition, &resp.Topics[0].Partitions[0].Offset)
			}
		case *kmsg.FetchResponse:
			for i := range resp.Topics[0].Partitions {
				stale(resp.Topics[0].Partitions[i].Partition, &resp.Topics[0].Partitions[i].HighWatermark)
			}
		}
		return reply
	})
}

// forgetCrash handles requests of brokers that have crashed, or do not lead any more.
func forgetCrash(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if req.Body.Key() != int16(kmsg.Produce) {
			return next.Handle(ctx, req)
		}
		c := *req
		c.Conn = &wire.Conn{}
		return next.Handle(ctx, &c)
	})
}
