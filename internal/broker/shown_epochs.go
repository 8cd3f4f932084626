package broker

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// firstProduceWithLeader is the version of Produce from which a response can name a new leader (KIP-951).
const firstProduceWithLeader = 10

// ShowEpochsAfterErrors returns a handler that lets Metadata show the epochs of Reelect once a producer needs them. It belongs before
// any handler that may return an error.
//
// After an error that names no leader, franz-go retries only when it has Metadata with an epoch at least as new as the one it knows.
// It would ask for that in vain for 30 s.
func (b *Broker) ShowEpochsAfterErrors(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		if !b.hasReelected.Load() || !sendsProducerToMetadata(req, reply.Response) {
			return reply
		}
		for i := range req.Batches {
			if p := b.topicByName(req.Batches[i].Topic).partition(req.Batches[i].Partition); p != nil {
				p.shownEpoch.Store(p.lead.Load().Epoch)
			}
		}
		return reply
	})
}

func sendsProducerToMetadata(req *wire.Request, resp kmsg.Response) bool {
	produced, ok := resp.(*kmsg.ProduceResponse)
	if !ok || req.Body.GetVersion() < firstProduceWithLeader {
		return false // an older producer has not learned the new epochs
	}
	for i := range produced.Topics {
		for n := range produced.Topics[i].Partitions {
			p := &produced.Topics[i].Partitions[n]
			namesLeader := p.CurrentLeader.LeaderEpoch > 0
			if p.ErrorCode == 0 || p.ErrorCode == kerr.RequestTimedOut.Code || namesLeader {
				continue
			}
			if kerr.IsRetriable(kerr.ErrorForCode(p.ErrorCode)) {
				return true
			}
		}
	}
	return false
}
