package wire

import (
	"encoding/binary"
	"iter"
	"unsafe"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file reads Fetch requests and responses for the handlers that follow consumers. It keeps no state, and works only while
// a handler iterates. Topics have their names in every version, because the connection and the last handler fill them in.
// The name is "" if no topic has the id.

// FetchOffsets returns the offset that a request asks for in each partition. A request in a fetch session (KIP-227) has only
// the partitions that have changed.
func FetchOffsets(req *kmsg.FetchRequest) iter.Seq2[TopicPartition, int64] {
	return func(yield func(TopicPartition, int64) bool) {
		for i := range req.Topics {
			t := &req.Topics[i]
			for j := range t.Partitions {
				if p := &t.Partitions[j]; !yield(TopicPartition{Topic: t.Topic, Partition: p.Partition}, p.FetchOffset) {
					return
				}
			}
		}
	}
}

// FetchResults returns the part of a response for each partition.
func FetchResults(resp *kmsg.FetchResponse) iter.Seq2[TopicPartition, *kmsg.FetchResponseTopicPartition] {
	return func(yield func(TopicPartition, *kmsg.FetchResponseTopicPartition) bool) {
		for i := range resp.Topics {
			t := &resp.Topics[i]
			for j := range t.Partitions {
				if p := &t.Partitions[j]; !yield(TopicPartition{Topic: t.Topic, Partition: p.Partition}, p) {
					return
				}
			}
		}
	}
}

// A Delivery is the range of offsets that a Fetch response delivers in one partition.
type Delivery struct {
	TopicPartition
	First int64 // the fetch offset, because the client drops the records of the first batch before it
	End   int64 // the offset after the last record
}

// Deliveries returns the partitions in which the coming response has records for the client. The request has to name all its
// partitions, so the caller must come after the fetch sessions.
func (c *Conn) Deliveries(req *kmsg.FetchRequest, resp *kmsg.FetchResponse) iter.Seq[Delivery] {
	return func(yield func(Delivery) bool) {
		var offsets map[TopicPartition]int64 // nil while there are no records, as in most responses to a consumer that waits
		for tp, p := range FetchResults(resp) {
			end := c.FetchedEnd(p)
			if end == 0 {
				continue
			}
			if offsets == nil {
				offsets = map[TopicPartition]int64{}
				for tp, offset := range FetchOffsets(req) {
					offsets[tp] = offset
				}
			}
			if first, asked := offsets[tp]; asked && first < end && !yield(Delivery{tp, first, end}) {
				return
			}
		}
	}
}

// FetchedEnd returns the offset after the last complete batch in a partition of the coming response, or 0 if there is none.
// It includes the batches in other memory, see AttachRecords.
func (c *Conn) FetchedEnd(p *kmsg.FetchResponseTopicPartition) (end int64) {
	raw := p.RecordBatches
	if len(raw) == 0 {
		return 0
	}
	if rest := c.out.attached[unsafe.SliceData(raw)]; len(rest) > 0 {
		raw = rest[len(rest)-1] // the log divides its memory between batches
	}
	for len(raw) >= recordbatch.HeaderSize {
		size := recordbatch.PrefixSize + int64(binary.BigEndian.Uint32(raw[recordbatch.LengthOffset:]))
		if size < recordbatch.HeaderSize || size > int64(len(raw)) {
			break
		}
		end = recordbatch.BaseOffset(raw) + int64(binary.BigEndian.Uint32(raw[recordbatch.LastOffsetDeltaOffset:])) + 1
		raw = raw[size:]
	}
	return end
}
