package broker

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Package integration/kafka compares ListOffsets with Apache Kafka: special timestamps, errors,
// epochs, and all versions.

type listedOffset struct {
	Code      string
	Offset    int64
	Timestamp int64
	Epoch     int32
}

func listedOffsetOf(p kmsg.ListOffsetsResponseTopicPartition) listedOffset {
	return listedOffset{codeName(p.ErrorCode), p.Offset, p.Timestamp, p.LeaderEpoch}
}

func TestListOffsetsByTimestamp(t *testing.T) {
	for _, codec := range fixture.Codecs {
		t.Run(codec.Name, func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			for i := range int64(3) {
				first := 1000 + 100*i
				c.mustProduce("orders", 0, nonidempotentBatch(5, withTimestamps(first, first+30, first+10, first+20, first+30), fixture.WithCodec(codec)))
			}
			for timestamp, expected := range map[int64]listedOffset{
				1000: {"NONE", 0, 1000, 0},
				1001: {"NONE", 1, 1030, 0},
				1031: {"NONE", 5, 1100, 0},
				1120: {"NONE", 6, 1130, 0},
				1231: {"NONE", -1, -1, -1},

				maxTimestampOffset: {"NONE", 11, 1230, 0}, // the first of two
			} {
				want(t, fmt.Sprint("timestamp ", timestamp), listedOffsetOf(c.listOffset("orders", 0, timestamp)), expected)
			}
		})
	}

	// The first batch has a matching record, but it was deleted.
	t.Run("after DeleteRecords", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		c.mustProduce("orders", 0, nonidempotentBatch(2, withTimestamps(2000, 1000)))
		c.mustProduce("orders", 0, nonidempotentBatch(1, withTimestamps(1500)))
		c.mustProduce("orders", 0, nonidempotentBatch(2, withTimestamps(1000, 2000)))
		c.deleteRecords("orders", 0, 1)
		want(t, "timestamp 1200", listedOffsetOf(c.listOffset("orders", 0, 1200)), listedOffset{"NONE", 2, 1500, 0})
		want(t, "timestamp 1800", listedOffsetOf(c.listOffset("orders", 0, 1800)), listedOffset{"NONE", 4, 2000, 0})
		want(t, "timestamp 2001", listedOffsetOf(c.listOffset("orders", 0, 2001)), listedOffset{"NONE", -1, -1, -1})
	})

	t.Run("records without a timestamp", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		c.mustProduce("orders", 0, nonidempotentBatch(2, withTimestamps(-1, -1)))
		c.mustProduce("orders", 0, nonidempotentBatch(1, withTimestamps(0)))
		want(t, "timestamp 0", listedOffsetOf(c.listOffset("orders", 0, 0)), listedOffset{"NONE", 2, 0, 0})
	})
}

// A topic has one entry in the response, because some clients keep only the last entry of a topic.
func TestListOffsetsOneEntryForEachTopic(t *testing.T) {
	_, c := startWithTopics(t, "a", "b")
	req := fixture.ListOffsetsRequest(6, "a", 0, latestOffset)
	for _, p := range []fetchPosition{fetchFrom("b", 0, 0), fetchFrom("a", 1, 0)} {
		req.Topics = append(req.Topics, fixture.ListOffsetsRequest(6, p.topic, p.partition, latestOffset).Topics...)
	}
	var entries []string
	for _, topic := range c.do(req).(*kmsg.ListOffsetsResponse).Topics {
		entries = append(entries, fmt.Sprint(topic.Topic, " ", len(topic.Partitions)))
	}
	want(t, "topics and partitions", entries, []string{"a 2", "b 1"})
}
