package simtest

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Behavior says what a client does, most of all after a failure.
type Behavior struct {
	Name    string        // the client id
	Timeout time.Duration // of a request
	Backoff time.Duration // most
	Tick    time.Duration // if it is set, pauses are multiples of it, so that clients often act at the same instant

	// The rest is about producers.
	Idempotent      bool
	Acks            int16
	InFlight        int
	DeliveryTimeout time.Duration
	Retries         int           // of a batch
	KeepsConnection bool          // after a timeout, as kafkajs does
	KeepsWindow     bool          // a new batch waits if the broker could forget an unacknowledged one after it
	Restamps        bool          // retries have new timestamps, as in kafkajs and aiokafka
	Rebatches       bool          // retries have other batch borders
	Merges          bool          // a batch that is sent again takes in the new batches after it
	Splits          bool          // a batch that is too large is sent as two
	Ordered         bool          // a retry waits for later batches
	RepeatsLater    bool          // what was sent after a failed batch is sent again, as in franz-go
	NoticesLate     bool          // later batches go to the next connection before the retries, and then again, as in franz-go without idempotence
	ReusesSequences bool          // reuses the sequence number of a batch that failed
	Resends         int           // how often the application sends a failed record again
	ResendsAnew     bool          // with a new timestamp
	NewProducer     bool          // a failure starts a new producer id instead of a new epoch
	OtherPartition  bool          // the application sends again to any partition
	Dies            time.Duration // after this time the client dies and starts again, 0 for never
	NextName        string        // its client id then
	Forgets         bool          // it does not send again then what it has sent before
}

// A Role is something that only one broker does for a client: it leads a partition, or coordinates a
// group or a transactional id.
type Role struct {
	Kind string
	Key  string // partition, group or transactional id
}

// The kinds of roles.
const (
	Leads            = "leads"
	CoordinatesGroup = "coordinates group"
	CoordinatesTxn   = "coordinates transactional id"
)

// LeaderOf returns the role of the broker that leads a partition of Topic.
func LeaderOf(partition int32) Role { return Role{Leads, strconv.Itoa(int(partition))} }

// Request returns the request for the broker that has a role.
func (r Role) Request() kmsg.Request {
	if r.Kind == Leads {
		req, topic, name := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic(), Topic
		topic.Topic = &name
		req.Version, req.Topics = 9, append(req.Topics, topic)
		return req
	}
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.Version, req.CoordinatorKey = 3, r.Key
	if r.Kind == CoordinatesTxn {
		req.CoordinatorType = 1
	}
	return req
}

// A Client finds the brokers that it needs, and keeps a connection to each. One goroutine may use it.
type Client struct {
	Random *rand.Rand

	behavior *Behavior
	world    *World
	network  func() Network
	conns    []*Conn        // by broker, nil without a connection
	brokers  map[Role]int32 // known leaders and coordinators, 0 if unknown
	closed   func(c *Conn, why string)
}

// NewClient returns a client. It calls network for each connection.
func (w *World) NewClient(b *Behavior, random *rand.Rand, network func() Network) *Client {
	return &Client{
		Random: random, behavior: b, world: w, network: network, closed: func(*Conn, string) {},
		conns: make([]*Conn, cluster.FirstNode+w.Broker.Brokers()), brokers: map[Role]int32{},
	}
}

// UpTo draws a duration. Without a tick it has nanoseconds, so that clients rarely act at the same instant.
func (c *Client) UpTo(most time.Duration) time.Duration {
	d := time.Duration(c.Random.Int64N(int64(most + time.Microsecond)))
	if tick := c.behavior.Tick; tick > 0 {
		return d.Truncate(tick) + tick
	}
	return d
}

// open returns the open connections.
func (c *Client) open() (all []*Conn) {
	for _, conn := range c.conns {
		if conn != nil {
			all = append(all, conn)
		}
	}
	return all
}

// Reach returns the connection to the broker that has a role, nil if the client cannot reach that broker.
func (c *Client) Reach(r Role) *Conn {
	node := c.brokers[r]
	if node == 0 {
		if node = c.find(r); node == 0 {
			return nil
		}
		c.brokers[r] = node
	}
	if c.conns[node] == nil {
		if c.conns[node] = c.dial(node); c.conns[node] == nil {
			c.forget(node)
		}
	}
	return c.conns[node]
}

// dial returns nil if the broker is down. The handshake takes so long that the broker sees first
// that the client closed an earlier connection.
func (c *Client) dial(node int32) *Conn {
	n := c.network()
	Pause(2 * n.Latency)
	return c.world.Dial(c.behavior.Name, node, n)
}

// find asks any broker which one has a role. It returns 0 if none has, or if the client does not know.
func (c *Client) find(r Role) int32 {
	brokers := int32(c.world.Broker.Brokers())
	if brokers == 1 {
		return cluster.FirstNode
	}
	conn := c.dial(cluster.FirstNode + c.Random.Int32N(brokers))
	if conn == nil {
		return 0
	}
	defer conn.Close()
	node := int32(0)
	switch resp := conn.Ask(r.Request(), c.behavior.Timeout).(type) {
	case *kmsg.MetadataResponse:
		partition, _ := strconv.Atoi(r.Key)
		node = resp.Topics[0].Partitions[partition].Leader
	case *kmsg.FindCoordinatorResponse:
		node = resp.NodeID
	}
	return max(node, 0)
}

// forget lets the client ask again who has the roles of a broker.
func (c *Client) forget(node int32) {
	maps.DeleteFunc(c.brokers, func(_ Role, has int32) bool { return has == node })
}

// Request sends a request once, to the broker that has a role. It returns nil if no response comes. Just before, it calls
// prepare, which may be nil.
func (c *Client) Request(to Role, req kmsg.Request, prepare func(*Conn)) kmsg.Response {
	conn := c.Reach(to)
	if conn == nil {
		Pause(reconnectTime)
		return nil
	}
	if prepare != nil {
		prepare(conn)
	}
	resp := conn.Ask(req, c.behavior.Timeout)
	partition, _ := strconv.Atoi(to.Key)
	if resp == nil {
		c.hangUp(conn, "no response")
	} else if code, _ := ErrorCode(resp, int32(partition)); kerr.IsRetriable(kerr.ErrorForCode(code)) {
		delete(c.brokers, to)
	}
	return resp
}

// reconnectTime is how long a client waits after it could not connect.
const reconnectTime = 50 * time.Millisecond

// hangUp closes a connection. The outcome of requests in flight is unknown.
func (c *Client) hangUp(conn *Conn, why string) {
	conn.Close()
	c.conns[conn.Node] = nil
	c.forget(conn.Node)
	c.closed(conn, why)
}

// Disconnect closes all connections.
func (c *Client) Disconnect(why string) {
	for _, conn := range c.open() {
		c.hangUp(conn, why)
	}
}
