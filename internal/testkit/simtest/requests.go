package simtest

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Timestamps with a special meaning in a ListOffsets request.
const (
	Latest   = -1
	Earliest = -2
)

// FetchRequest returns a Fetch without a session that does not wait. It reads each partition from its offset.
func FetchRequest(topic string, maxBytes int32, offsets map[int32]int64) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.SessionEpoch, req.MaxBytes = 12, -1, -1, maxBytes
	t := kmsg.FetchRequestTopic{Topic: topic}
	for _, partition := range slices.Sorted(maps.Keys(offsets)) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offsets[partition], maxBytes
		t.Partitions = append(t.Partitions, p)
	}
	req.Topics = append(req.Topics, t)
	return req
}

// ProduceRequest returns a Produce request with a batch for each partition.
func ProduceRequest(topic string, version, acks int16, batches map[int32][]byte) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks = version, acks
	t := kmsg.ProduceRequestTopic{Topic: topic}
	for _, partition := range slices.Sorted(maps.Keys(batches)) {
		t.Partitions = append(t.Partitions, kmsg.ProduceRequestTopicPartition{Partition: partition, Records: batches[partition]})
	}
	req.Topics = append(req.Topics, t)
	return req
}

// InitProducerIDRequest returns the request for a new producer id.
func InitProducerIDRequest() *kmsg.InitProducerIDRequest {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.ProducerID, req.ProducerEpoch = 4, -1, -1
	return req
}

// DeleteRecordsRequest returns the request to delete the records of a partition before an offset, or all with Latest.
func DeleteRecordsRequest(offsets map[int32]int64) *kmsg.DeleteRecordsRequest {
	t := kmsg.DeleteRecordsRequestTopic{Topic: Topic}
	for _, partition := range slices.Sorted(maps.Keys(offsets)) {
		t.Partitions = append(t.Partitions, kmsg.DeleteRecordsRequestTopicPartition{Partition: partition, Offset: offsets[partition]})
	}
	return &kmsg.DeleteRecordsRequest{Version: 2, Topics: []kmsg.DeleteRecordsRequestTopic{t}}
}

// CodeName returns Kafka's name for an error code.
func CodeName(code int16) string {
	if err := kerr.TypedErrorForCode(code); err != nil {
		return err.Message
	}
	return "NONE"
}

// ErrorCode returns the error code that a response has for a partition, if any. Clients ask
// the other APIs about one partition at a time.
func ErrorCode(resp kmsg.Response, partition int32) (code int16, ok bool) {
	switch r := resp.(type) {
	case *kmsg.AddPartitionsToTxnResponse:
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.TxnOffsetCommitResponse:
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.OffsetCommitResponse:
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.ListOffsetsResponse:
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.FetchResponse:
		if len(r.Topics) == 0 {
			return r.ErrorCode, true
		}
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.DeleteRecordsResponse:
		return r.Topics[0].Partitions[0].ErrorCode, true
	case *kmsg.OffsetFetchResponse:
		return max(r.ErrorCode, r.Topics[0].Partitions[0].ErrorCode), true
	case *kmsg.EndTxnResponse:
		return r.ErrorCode, true
	case *kmsg.JoinGroupResponse:
		return r.ErrorCode, true
	case *kmsg.SyncGroupResponse:
		return r.ErrorCode, true
	case *kmsg.HeartbeatResponse:
		return r.ErrorCode, true
	case *kmsg.InitProducerIDResponse:
		return r.ErrorCode, true
	}
	if p := fixture.PartitionResponse(resp, partition); p != nil {
		return p.ErrorCode, true
	}
	return 0, false
}
