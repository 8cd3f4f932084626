package broker

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OffsetForLeaderEpoch, versions 2 to 4.
//
// Behavior:
//   - The current epoch ends at the end of the log. An earlier epoch ends where the next epoch with
//     records begins.
//   - Later epochs and -1 have end offset -1. Lower epochs end at the log start offset, as in Kafka.

// noEpoch is the leader epoch that a client sends if it does not know one.
const noEpoch = -1

func (b *Broker) offsetForLeaderEpoch(node int32, r *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
	for _, req := range r.Topics {
		t := b.topicByName(req.Topic)
		entry := kmsg.OffsetForLeaderEpochResponseTopic{Topic: req.Topic}
		for _, p := range req.Partitions {
			entry.Partitions = append(entry.Partitions, epochEnd(node, t.partition(p.Partition), &p))
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func epochEnd(node int32, p *partition, req *kmsg.OffsetForLeaderEpochRequestTopicPartition) kmsg.OffsetForLeaderEpochResponseTopicPartition {
	resp := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
	resp.Partition = req.Partition
	if p == nil {
		resp.ErrorCode = kerr.UnknownTopicOrPartition.Code
		return resp
	}
	lead := p.lead.Load()
	err := checkLeaderEpoch(req.CurrentLeaderEpoch, lead)
	if err == nil {
		err = p.checkLeader(node)
	}
	if err != nil {
		resp.ErrorCode = err.Code
		return resp
	}
	if req.LeaderEpoch != noEpoch {
		v := p.bounds()
		if epoch, offset, ok := v.epochs.End(req.LeaderEpoch, v.start, v.end); ok {
			resp.LeaderEpoch, resp.EndOffset = epoch, offset
		} else if req.LeaderEpoch <= lead.Epoch { // the log has no entry for a reelection
			resp.LeaderEpoch, resp.EndOffset = req.LeaderEpoch, v.end
		}
	}
	return resp
}
