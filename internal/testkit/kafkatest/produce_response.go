package kafkatest

import "github.com/twmb/franz-go/pkg/kmsg"

// PartitionResponse returns what a Produce response reports for a partition, nil for nothing.
func PartitionResponse(resp kmsg.Response, partition int32) *kmsg.ProduceResponseTopicPartition {
	produce, ok := resp.(*kmsg.ProduceResponse)
	if !ok {
		return nil
	}
	for i := range produce.Topics {
		for j := range produce.Topics[i].Partitions {
			if p := &produce.Topics[i].Partitions[j]; p.Partition == partition {
				return p
			}
		}
	}
	return nil
}
