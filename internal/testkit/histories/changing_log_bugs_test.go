package histories

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each of these bugs has no effect on a log that is neither truncated nor compacted.

// rememberBatches takes a batch for a retry if it was ever stored.
func rememberBatches(next wire.Handler) wire.Handler {
	stored := map[string]kmsg.Response{}
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		if len(req.Batches) == 0 {
			return next.Handle(ctx, req)
		}
		key := string(req.Batches[0].Raw)
		if stored[key] == nil {
			stored[key] = next.Handle(ctx, req).Result
		}
		return respond(stored[key], req)
	})
}

// endEpochsLate lets a leader epoch end no earlier than the last batch that was stored.
func endEpochsLate(next wire.Handler) wire.Handler {
	last := int64(0)
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		switch resp := reply.Result.(type) {
		case *kmsg.ProduceResponse:
			last = fixture.PartitionResponse(resp, 0).BaseOffset
		case *kmsg.OffsetForLeaderEpochResponse:
			p := &resp.Topics[0].Partitions[0]
			p.EndOffset = max(p.EndOffset, last)
		}
		return reply
	})
}

// changeFetched returns a bug that may change each batch of a Fetch response.
func changeFetched(change func(p *kmsg.FetchResponseTopicPartition, h kmsg.RecordBatch, raw []byte) []byte) seededBug {
	return func(next wire.Handler) wire.Handler {
		return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
			reply := next.Handle(ctx, req)
			if resp, ok := reply.Result.(*kmsg.FetchResponse); ok {
				p := &resp.Topics[0].Partitions[0]
				var changed []byte
				for rest := p.RecordBatches; len(rest) > 0; {
					h, _ := recordbatch.ParseHeader(rest)
					size := recordbatch.PrefixSize + int(h.Length)
					changed, rest = append(changed, change(p, h, rest[:size])...), rest[size:]
				}
				p.RecordBatches = changed
			}
			return reply
		})
	}
}

var hideCompactedTombstones = changeFetched(func(_ *kmsg.FetchResponseTopicPartition, h kmsg.RecordBatch, raw []byte) []byte {
	if recordbatch.DeleteHorizon(&h) != recordbatch.NoHorizon && h.NumRecords == 1 && !recordbatch.IsControl(h.Attributes) {
		return recordbatch.Emptied(h)
	}
	return raw
})

var forgetAbortedAfterGap = changeFetched(func(p *kmsg.FetchResponseTopicPartition, h kmsg.RecordBatch, raw []byte) []byte {
	if h.NumRecords <= h.LastOffsetDelta {
		p.AbortedTransactions = nil
	}
	return raw
})
