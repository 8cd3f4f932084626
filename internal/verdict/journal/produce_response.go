package journal

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partitionResponses finds the part of a Produce response for each partition. Most responses
// have the order of the request, so the search begins after the last part that was found. A
// partition that the request names twice gets its two parts one after the other.
type partitionResponses struct {
	topics           []kmsg.ProduceResponseTopic
	topic, partition int // where to look next
}

// init prepares r to search resp. It returns resp if it is a Produce response, else nil.
func (r *partitionResponses) init(resp kmsg.Response) *kmsg.ProduceResponse {
	produce, ok := resp.(*kmsg.ProduceResponse)
	if ok {
		r.topics = produce.Topics
	}
	return produce
}

// find returns nil if the response does not name the partition.
func (r *partitionResponses) find(topic string, partition int32) *kmsg.ProduceResponseTopicPartition {
	t, from := r.topic, r.partition
	for range 2 { // to the end, then from the beginning
		for ; t < len(r.topics); t, from = t+1, 0 {
			if r.topics[t].Topic != topic {
				continue
			}
			for i := from; i < len(r.topics[t].Partitions); i++ {
				if found := &r.topics[t].Partitions[i]; found.Partition == partition {
					r.topic, r.partition = t, i+1
					return found
				}
			}
		}
		t, from = 0, 0
	}
	return nil
}

// set sets what the broker did with a batch. The response to a recognized retry looks like a
// success: only the offset shows that it is a Duplicate, see sentBatches.record.
func (r *Result) set(resp *kmsg.ProduceResponseTopicPartition, b *wire.Batch) {
	switch {
	case resp == nil:
		r.Outcome = NotReceived
		return
	case resp.ErrorCode == 0:
		r.Outcome, r.BaseOffset = Accepted, resp.BaseOffset
		return
	case resp.ErrorCode == wire.UnknownResult:
		r.Outcome = Unknown
		return
	case resp.ErrorCode == kerr.OutOfOrderSequenceNumber.Code:
		r.Outcome = OutOfOrder
	case resp.ErrorCode == kerr.InvalidProducerEpoch.Code:
		r.Outcome = Fenced
	default:
		r.Outcome = Rejected
	}
	r.Reason = wire.ErrorText(resp.ErrorCode)
	if resp.ErrorMessage != nil && *resp.ErrorMessage != "" {
		r.Reason = *resp.ErrorMessage
	} else if b.Err != nil {
		r.Reason = "malformed: " + b.Err.Error()
	}
}

// statusOf reports whether the client gets a response.
func statusOf(req *wire.Request, acks int16, reply *wire.Reply) ResponseStatus {
	switch {
	case acks == 0:
		return NotRequested
	case reply.Action == wire.Disconnect:
		return Closed
	case reply.Action == wire.Respond && reply.Response != nil && !req.Conn.DropsResponses():
		return Returned
	}
	return Dropped
}

func (r *ClientResponse) set(status ResponseStatus, resp *kmsg.ProduceResponseTopicPartition) {
	if r.Status = status; status != Returned {
		return
	}
	if resp == nil {
		r.Status = Dropped
		return
	}
	if resp.ErrorCode == 0 {
		r.Error, r.BaseOffset = "NONE", resp.BaseOffset
		return
	}
	r.Code, r.Error = resp.ErrorCode, wire.ErrorText(resp.ErrorCode)
}

// rulesOn lists the rules that fired on a partition, or on any if at is nil.
func rulesOn(fired []wire.Firing, at *wire.TopicPartition) (rules []string) {
	for i := range fired {
		if f := &fired[i]; at == nil || f.Partitions == nil || slices.Contains(f.Partitions, *at) {
			rules = append(rules, f.Rule)
		}
	}
	return rules
}
