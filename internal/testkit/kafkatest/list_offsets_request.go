package kafkatest

import "github.com/twmb/franz-go/pkg/kmsg"

// ListOffsetsRequest returns a request for the offset of a timestamp in one partition.
func ListOffsetsRequest(version int16, topic string, partition int32, timestamp int64) *kmsg.ListOffsetsRequest {
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = partition, timestamp
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic, t.Partitions = topic, append(t.Partitions, p)
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID, req.Topics = version, -1, append(req.Topics, t)
	return req
}
