package broker

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeQuorum, versions 0 to 2.
//
// Every broker is a voter, and the first living one is the leader, as in DescribeCluster.
//
// Difference from Apache Kafka: there is no metadata log. Its epoch and all its offsets are 1, and the
// controllers have the addresses of the brokers.

func (b *Broker) describeQuorum(req *wire.Request) kmsg.Response {
	r := req.Body.(*kmsg.DescribeQuorumRequest)
	if len(r.Topics) != 1 || r.Topics[0].Topic != clusterMetadata || len(r.Topics[0].Partitions) != 1 || r.Topics[0].Partitions[0].Partition != 0 {
		resp := wire.TopicErrorResponse(r, kerr.UnknownTopicOrPartition.Code, "This server does not host this topic-partition.").(*kmsg.DescribeQuorumResponse)
		resp.ErrorMessage = new("")
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				t.Partitions[i].LeaderEpoch, t.Partitions[i].HighWatermark = 0, 0
			}
		}
		return resp
	}
	resp := r.ResponseKind().(*kmsg.DescribeQuorumResponse)
	alive := b.living()
	quorum := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: alive.First(), LeaderEpoch: 1, HighWatermark: 1, ErrorMessage: new("")}
	for _, id := range b.Nodes() {
		seen := int64(-1)
		if alive.Has(id) {
			seen = time.Now().UnixMilli()
		}
		quorum.CurrentVoters = append(quorum.CurrentVoters, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: id, LogEndOffset: 1, LastFetchTimestamp: seen, LastCaughtUpTimestamp: seen,
		})
		at := req.Conn.AddressOf(id)
		resp.Nodes = append(resp.Nodes, kmsg.DescribeQuorumResponseNode{
			NodeID: id, Listeners: []kmsg.DescribeQuorumResponseNodeListener{{Name: "CONTROLLER", Host: at.Host, Port: uint16(at.Port)}},
		})
	}
	resp.ErrorMessage = new("")
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: clusterMetadata, Partitions: []kmsg.DescribeQuorumResponseTopicPartition{quorum}}}
	return resp
}
