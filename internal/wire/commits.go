package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// A Commit is the offset that an OffsetCommit or a TxnOffsetCommit has for one partition.
type Commit struct {
	Group string
	TopicPartition
	Offset int64

	Stored    bool  // the broker has accepted it
	Confirmed bool  // the response says so
	ErrorCode int16 // of the response
}

// Commits returns the offsets of a request, in its order. result and response are those of its Reply, and may be nil.
func Commits(req kmsg.Request, result, response kmsg.Response) (all []Commit) {
	results, responses := commitErrors(result), commitErrors(response)
	add := func(group, topic string, id [16]byte, partition int32, offset int64) {
		key := newCommitKey(topic, id, partition)
		resultCode, isHandled := results[key]
		code, isAnswered := responses[key]
		all = append(all, Commit{
			Group: group, TopicPartition: TopicPartition{topic, partition}, Offset: offset,
			Stored: isHandled && resultCode == 0, Confirmed: isAnswered && code == 0, ErrorCode: code,
		})
	}
	switch req := req.(type) {
	case *kmsg.OffsetCommitRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				add(req.Group, t.Topic, t.TopicID, p.Partition, p.Offset)
			}
		}
	case *kmsg.TxnOffsetCommitRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				add(req.Group, t.Topic, t.TopicID, p.Partition, p.Offset)
			}
		}
	}
	return all
}

// CommitRetention returns the retention time of a request in milliseconds, or nil if it leaves that to the broker.
func CommitRetention(req *kmsg.OffsetCommitRequest) *int64 {
	const since, until, brokerDefault = 2, 4, -1
	if req.Version < since || req.Version > until || req.RetentionTimeMillis == brokerDefault {
		return nil
	}
	return new(req.RetentionTimeMillis)
}

// A GroupOffset is the offset of a group in one partition, or -1 if it has none.
type GroupOffset struct {
	Group string
	TopicPartition
	Offset int64
}

// FetchedOffsets returns the offsets that a response has without an error. Since version 8 a request can name several groups.
func FetchedOffsets(req *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) (all []GroupOffset) {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if resp.ErrorCode|p.ErrorCode == 0 {
				all = append(all, GroupOffset{req.Group, TopicPartition{t.Topic, p.Partition}, p.Offset})
			}
		}
	}
	for _, g := range resp.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if g.ErrorCode|p.ErrorCode == 0 {
					all = append(all, GroupOffset{g.Group, TopicPartition{t.Topic, p.Partition}, p.Offset})
				}
			}
		}
	}
	return all
}

// A commitKey names a partition by the id of its topic, or in older versions by the name.
type commitKey struct {
	topic     string
	id        [16]byte
	partition int32
}

func newCommitKey(topic string, id [16]byte, partition int32) commitKey {
	if id != [16]byte{} {
		topic = ""
	}
	return commitKey{topic, id, partition}
}

func commitErrors(resp kmsg.Response) map[commitKey]int16 {
	codes := map[commitKey]int16{}
	switch resp := resp.(type) {
	case *kmsg.OffsetCommitResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				codes[newCommitKey(t.Topic, t.TopicID, p.Partition)] = p.ErrorCode
			}
		}
	case *kmsg.TxnOffsetCommitResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				codes[newCommitKey(t.Topic, t.TopicID, p.Partition)] = p.ErrorCode
			}
		}
	}
	return codes
}
