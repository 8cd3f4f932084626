package simulation

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// clusterBugs returns bugs in brokers that crash, in leaders that move, and in fault rules.
func clusterBugs() []*bug {
	all := []*bug{
		{name: "a broker that has crashed appends", request: func(_ *world, req *wire.Request) {
			req.Conn = &wire.Conn{AdvertisedAddr: req.Conn.AdvertisedAddr}
		}},
		{name: "a broker that does not lead any more appends", request: func(w *world, req *wire.Request) {
			if !req.Conn.BrokerCrashed() {
				req.Conn = &wire.Conn{AdvertisedAddr: wire.AdvertisedAddr{Node: w.truth.leaders[w.truth.in(req)[0].Partition].Leader}}
			}
		}},
		{name: "a coordinator that has crashed ends a transaction", api: kmsg.EndTxn, request: func(_ *world, req *wire.Request) {
			req.Conn = &wire.Conn{AdvertisedAddr: req.Conn.AdvertisedAddr}
		}},
		{name: "a crash loses the producers", request: loseProducers},
		{name: "a crash loses the open transactions", api: kmsg.EndTxn, request: func(w *world, req *wire.Request) {
			if len(w.truth.crashes) > 0 {
				loseTransaction(req)
			}
		}},
		{name: "a new coordinator does not know the open transactions", api: kmsg.EndTxn, request: func(w *world, req *wire.Request) {
			if w.result.counts["coordinators moved"] > 0 {
				loseTransaction(req)
			}
		}},
		{name: "a new coordinator does not know the committed offsets", result: func(w *world, resp kmsg.Response) {
			if r, ok := resp.(*kmsg.OffsetFetchResponse); ok && w.result.counts["coordinators moved"] > 0 {
				r.Topics[0].Partitions[0].Offset = -1
			}
		}},
		{name: "a new coordinator does not know the members", api: kmsg.Heartbeat, request: func(w *world, req *wire.Request) {
			if w.result.counts["coordinators moved"] > 0 {
				body := *req.Body.(*kmsg.HeartbeatRequest)
				body.MemberID = "unknown"
				req.Body = &body
			}
		}},
		{name: "ElectLeaders elects nobody", api: kmsg.ElectLeaders, request: func(_ *world, req *wire.Request) {
			req.Body = &kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{}}
		}},
		{name: "FindCoordinator returns a broker that is down", result: func(_ *world, resp kmsg.Response) {
			if r, ok := resp.(*kmsg.FindCoordinatorResponse); ok {
				r.NodeID = cluster.FirstNode
			}
		}},
		{name: "acks=all without enough replicas in sync", request: func(_ *world, req *wire.Request) {
			if body := *req.Body.(*kmsg.ProduceRequest); body.Acks == -1 {
				body.Acks = 1
				req.Body = &body
			}
		}},
		{name: "a broker that crashes responds to its current requests", crash: func(s *wire.Server, node int32, _ wire.Firing) { s.StopBroker(node) }},
		{name: "a broker that has crashed accepts connections", crash: func(s *wire.Server, node int32, cause wire.Firing) {
			s.CrashBroker(node, cause)
			s.StartBroker(node)
		}},
		{name: "a broker does not come back", crash: func(s *wire.Server, node int32, cause wire.Firing) {
			s.CrashBroker(node, cause)
			time.AfterFunc(fault.DefaultDown+time.Second, func() { s.StopBroker(node) })
		}},
		{name: "NOT_LEADER_OR_FOLLOWER names another leader", result: func(w *world, resp kmsg.Response) {
			if r, ok := resp.(*kmsg.ProduceResponse); ok && r.Topics[0].Partitions[0].ErrorCode == kerr.NotLeaderForPartition.Code {
				r.Topics[0].Partitions[0].CurrentLeader.LeaderID = cluster.FirstNode
			}
		}},
		{name: "NOT_LEADER_OR_FOLLOWER has another address", result: func(w *world, resp kmsg.Response) {
			if r, ok := resp.(*kmsg.ProduceResponse); ok && len(r.Brokers) > 0 {
				r.Brokers[0].Port++
			}
		}},
		{name: "the leader epoch stays when the leader moves", result: metadata(func(_ *world, p *kmsg.MetadataResponseTopicPartition) { p.LeaderEpoch = 0 })},
		{name: "a broker that is down is in sync", result: metadata(func(_ *world, p *kmsg.MetadataResponseTopicPartition) { p.ISR = p.Replicas })},
		{name: "a partition without a living replica has a leader", result: metadata(func(_ *world, p *kmsg.MetadataResponseTopicPartition) {
			if p.Leader == cluster.NoLeader {
				p.Leader = p.Replicas[0]
			}
		})},
		{name: "Metadata shows a new leader before a crash is detected", result: metadata(func(w *world, p *kmsg.MetadataResponseTopicPartition) {
			if up := (cluster.FirstBrokers(w.Brokers()) &^ w.truth.down).Filter(p.Replicas); len(up) > 0 && w.truth.down.Has(p.Leader) {
				p.Leader = up[0]
			}
		})},
		{name: "Metadata shows a broker that has been down for longer", result: func(w *world, resp kmsg.Response) {
			if r, ok := resp.(*kmsg.MetadataResponse); ok && len(r.Brokers) < w.Brokers() {
				r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: w.truth.down.First()})
			}
		}},
		{name: "every=3 fires every second time", rule: func(r *fault.Rule) { r.Every = min(r.Every, 2) }},
		{name: "for does not end", rule: func(r *fault.Rule) { r.For = 0 }},
		{name: "node matches another broker", rule: func(r *fault.Rule) { r.Node = nil }},
		{name: "txn matches another transactional id", rule: func(r *fault.Rule) { r.Txn = nil }},
		{name: "group matches another group", rule: func(r *fault.Rule) { r.Group = nil }},
		{name: "throttle does not delay the next request", rule: func(r *fault.Rule) { r.Throttle = min(r.Throttle, 1) }},
		{name: "hold does not hold a request", rule: func(r *fault.Rule) { r.Delay = min(r.Delay, time.Hour) }},
		{name: "a request is held for ever", keeps: true},
	}
	for _, b := range all {
		b.plans = drawCrashPlan
	}
	return all
}

// metadata returns a bug that changes each partition in Metadata responses.
func metadata(change func(*world, *kmsg.MetadataResponseTopicPartition)) func(*world, kmsg.Response) {
	return func(w *world, resp kmsg.Response) {
		if r, ok := resp.(*kmsg.MetadataResponse); ok {
			for i := range r.Topics[0].Partitions {
				change(w, &r.Topics[0].Partitions[i])
			}
		}
	}
}

// loseProducers changes the producer ids after each crash, so that the broker does not know them.
func loseProducers(w *world, req *wire.Request) {
	body, topic := *req.Body.(*kmsg.ProduceRequest), kmsg.NewProduceRequestTopic()
	topic.Topic = simtest.Topic
	for _, d := range w.truth.in(req) {
		other := *d
		if d.by != simtest.NoProducerID {
			other.by.ID += int64(1000 * len(w.truth.crashes))
		}
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: d.Partition, Records: other.encode(&clientPlan{})})
	}
	body.Topics = []kmsg.ProduceRequestTopic{topic}
	req.Body, req.Batches = &body, wire.AppendBatches(nil, &body)
}

// loseTransaction changes the transactional id, so that the coordinator does not know it.
func loseTransaction(req *wire.Request) {
	body := *req.Body.(*kmsg.EndTxnRequest)
	body.TransactionalID = "unknown"
	req.Body, req.Conn = &body, &wire.Conn{} // which any broker would serve
}
