package broker

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListOffsets, version 0, which only --kafka-version 3.9 serves.
//
// It returns the offsets at which segments begin, the newest first, and for a time only those of the segments that
// were last written before it. Here a log counts as one segment, and its newest timestamp as the time of the last write.

func (b *Broker) listOffsetsV0(node int32, r *kmsg.ListOffsetsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
	for _, req := range r.Topics {
		t, entry := b.topicByName(req.Topic), kmsg.ListOffsetsResponseTopic{Topic: req.Topic}
		for i := range req.Partitions {
			query, result := &req.Partitions[i], kmsg.NewListOffsetsResponseTopicPartition()
			p := t.partition(query.Partition)
			if err := checkListOffsets(node, p, query, r.Version, false); err != nil {
				result.ErrorCode = err.Code
			} else {
				offsets := p.offsetsBefore(query.Timestamp)
				result.OldStyleOffsets = offsets[:min(len(offsets), max(int(query.MaxNumOffsets), 0))]
			}
			result.Partition = query.Partition
			entry.Partitions = append(entry.Partitions, result)
		}
		resp.Topics = append(resp.Topics, entry)
	}
	return resp
}

func (p *partition) offsetsBefore(timestamp int64) []int64 {
	v := p.bounds()
	start, end := v.start, v.high
	switch {
	case timestamp == earliestOffset, start == end:
		return []int64{start}
	case timestamp == latestOffset, timestamp >= time.Now().UnixMilli():
		return []int64{end, start}
	}
	if newest, _, _ := p.findTimestamp(maxTimestampOffset); newest <= timestamp {
		return []int64{start}
	}
	return nil
}
