package histories

import (
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A position is an offset in a partition.
type position struct {
	partition int32
	offset    int64
}

func at(partition int32, offset int64) position { return position{partition, offset} }

func fetchRequest(partition int32, offset int64) *kmsg.FetchRequest {
	return simtest.FetchRequest(topic, 1<<20, map[int32]int64{partition: offset})
}

func listOffsetsRequest(partition int32, timestamp int64) *kmsg.ListOffsetsRequest {
	return fixture.ListOffsetsRequest(7, topic, partition, timestamp)
}

// offsetOf returns the offset of a ListOffsets response, or -1 after an error.
func offsetOf(resp kmsg.Response) int64 {
	list, ok := resp.(*kmsg.ListOffsetsResponse)
	if !ok || len(list.Topics) != 1 || len(list.Topics[0].Partitions) != 1 || list.Topics[0].Partitions[0].ErrorCode != 0 {
		return -1
	}
	return list.Topics[0].Partitions[0].Offset
}

func describeProducersRequest(partition int32) *kmsg.DescribeProducersRequest {
	req := kmsg.NewPtrDescribeProducersRequest()
	req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: []int32{partition}}}
	return req
}

func produceRequest(partition int32, batch []byte) *kmsg.ProduceRequest {
	return simtest.ProduceRequest(topic, 12, -1, map[int32][]byte{partition: batch})
}
