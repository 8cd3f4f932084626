package simulation

import (
	"maps"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A role is something that only one broker does for a client: it leads a partition, or coordinates a
// group or a transactional id.
type role struct {
	kind string
	key  string // partition, group or transactional id
}

const (
	leads            = "leads"
	coordinatesGroup = "coordinates group"
	coordinatesTxn   = "coordinates transactional id"
)

func leaderOf(partition int32) role { return role{leads, strconv.Itoa(int(partition))} }

// connect connects to the leaders of all partitions that have batches. It reports whether there is a
// connection.
func (c *client) connect() (connected bool) {
	for partition, q := range c.queues {
		if len(q) > 0 && c.reach(leaderOf(int32(partition))) != nil {
			connected = true
		}
	}
	return connected && (!c.plan.idempotent || c.by.id >= 0 || c.getProducerID())
}

func (c *client) getProducerID() bool {
	l := c.open()[0]
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.ProducerID, req.ProducerEpoch = 4, -1, -1
	resp, ok := l.ask(req, c.plan.timeout).(*kmsg.InitProducerIDResponse)
	if !ok || resp.ErrorCode != 0 {
		c.hangUp(l, "no producer id")
		return false
	}
	c.by = producerID{resp.ProducerID, resp.ProducerEpoch}
	return true
}

// open returns the open connections.
func (c *client) open() (all []*link) {
	for _, l := range c.links {
		if l != nil {
			all = append(all, l)
		}
	}
	return all
}

// reach returns the connection to the broker that has a role, nil if the client cannot reach that broker.
func (c *client) reach(r role) *link {
	node := c.brokers[r]
	if node == 0 {
		if node = c.find(r); node == 0 {
			return nil
		}
		c.brokers[r] = node
	}
	if c.links[node] == nil {
		if c.links[node] = c.dialBroker(node); c.links[node] == nil {
			c.forget(node)
		}
	}
	return c.links[node]
}

// dialBroker returns nil if the broker is down. The handshake takes so long that the broker sees first
// that the client closed an earlier connection.
func (c *client) dialBroker(node int32) *link {
	latency := c.latency*3/4 + c.upTo(c.latency/2)
	<-time.After(2 * latency)
	return c.dial(c.plan.name, node, latency, c.plan.busy)
}

// find asks any broker which one has a role. It returns 0 if none has, or if the client does not know.
func (c *client) find(r role) int32 {
	if c.Brokers() == 1 {
		return cluster.FirstNode
	}
	l := c.dialBroker(cluster.FirstNode + c.random.Int32N(int32(c.Brokers())))
	if l == nil {
		return 0
	}
	defer l.Close()
	node := int32(0)
	switch resp := l.ask(r.request(), c.plan.timeout).(type) {
	case *kmsg.MetadataResponse:
		partition, _ := strconv.Atoi(r.key)
		node = resp.Topics[0].Partitions[partition].Leader
	case *kmsg.FindCoordinatorResponse:
		node = resp.NodeID
	}
	return max(node, 0)
}

// request returns the request for the broker that has a role.
func (r role) request() kmsg.Request {
	if r.kind == leads {
		req, topic, name := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic(), topicName
		topic.Topic = &name
		req.Version, req.Topics = 9, append(req.Topics, topic)
		return req
	}
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.Version, req.CoordinatorKey = 3, r.key
	if r.kind == coordinatesTxn {
		req.CoordinatorType = 1
	}
	return req
}

// forget lets the client ask again who has the roles of a broker.
func (c *client) forget(node int32) {
	maps.DeleteFunc(c.brokers, func(_ role, has int32) bool { return has == node })
}

// learnLeader handles the error of a broker that does not lead. Its response may name the leader.
func (c *client) learnLeader(p *kmsg.ProduceResponseTopicPartition) {
	if p.ErrorCode == kerr.NotLeaderForPartition.Code {
		c.brokers[leaderOf(p.Partition)] = max(p.CurrentLeader.LeaderID, 0)
	}
}

// hangUp closes a connection. The outcome of requests in flight is unknown.
func (c *client) hangUp(l *link, why string) {
	l.Close()
	c.links[l.node] = nil
	c.forget(l.node)
	flights := c.flights
	c.flights = nil
	for _, f := range flights {
		if f.link == l {
			c.lose(f, why)
		} else {
			c.flights = append(c.flights, f)
		}
	}
}

// disconnect closes all connections.
func (c *client) disconnect(why string) {
	for _, l := range c.open() {
		c.hangUp(l, why)
	}
}
