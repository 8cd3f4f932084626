// Package gateway passes requests on to the brokers of a real Kafka cluster.
//
// A Gateway takes the place of package broker at the end of the chain. Each connection of a client has its
// own connection to the broker that the client means, so that quotas and authentication work as without a gateway.
// Responses that name brokers get the addresses of the gateway's own ports. Apart from that, and from the
// versions of the APIs, the package changes nothing. With Options.Protected, it rejects some requests itself.
//
// The package does not know about faults, the journal or the verdict.
package gateway

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// Options configure a Gateway.
type Options struct {
	// Upstream says how to connect to the cluster. Its credentials are for the requests of this process. Clients
	// authenticate themselves.
	Upstream *upstream.Config
	// NewBroker opens a port for a broker that has joined the cluster after New. It is called before a client can
	// learn of the broker.
	NewBroker func(id int32)
	// SetReachable closes the port of a broker that cannot be reached, and opens it again. Otherwise clients would see
	// a connection that ends at once, for which some of them do not try again.
	SetReachable func(id int32, reachable bool)
	// IsOwn reports whether this process listens at an address of this machine. No broker can be there.
	IsOwn func(*net.TCPAddr) bool
	// TopicReplaced is called when a topic was deleted and created again, and the gateway has not seen the request.
	TopicReplaced func(name string)
	// Protected is what the run with the name Run must not change. If it is nil, all requests pass.
	Protected *protect.Cluster
	Run       string
	Log       *zap.Logger
}

// A Gateway is the last wire.Handler of the chain. It serves the requests for all brokers of a cluster.
type Gateway struct {
	options      Options
	client       *kgo.Client // for the requests of this process
	conns        sync.Map    // *wire.Conn to *conn
	guard        *protect.Guard
	members      recentSet[member]
	transactors  recentSet[transactor]
	sent         sentBatches
	reads        chan struct{} // has an entry for each partition that is being read
	fetchSize    fetchSize
	ctx          context.Context // ends with Close
	work         sync.WaitGroup  // what runs until ctx ends
	cancel       context.CancelFunc
	retriedInits atomic.Int64
	joining      sync.Mutex // held until a new broker has a port, so that no client learns of it earlier

	mu          sync.RWMutex // guards the fields below
	addresses   map[int32]string
	ports       map[int32]int32     // see PortIndex
	firstNode   int32               // the broker with the first port
	topics      map[[16]byte]string // names by id, of deleted topics too
	existing    map[string]bool     // names of the topics that are not deleted
	unreachable map[int32]error     // why brokers cannot be reached
}

// New connects to a cluster. The error may be an *upstream.Error.
func New(ctx context.Context, o Options) (*Gateway, error) {
	client, responded, err := o.Upstream.Connect(ctx)
	if err != nil {
		return nil, err
	}
	g := &Gateway{
		options: o, client: client,
		addresses: map[int32]string{}, ports: map[int32]int32{}, topics: map[[16]byte]string{}, existing: map[string]bool{}, unreachable: map[int32]error{},
	}
	g.sent.partitions, g.reads = map[wire.TopicPartition]*partition{}, make(chan struct{}, maxReads)
	g.ctx, g.cancel = context.WithCancel(context.Background())
	if err := g.awaitBrokers(ctx, responded); err != nil {
		client.Close()
		return nil, err
	}
	g.guard = o.Protected.Guard(o.Run, client)
	return g, nil
}

// CheckChange returns a *protect.Rejection unless a client of ClientOptions may change a resource.
func (g *Gateway) CheckChange(ctx context.Context, r protect.Resource) error {
	return g.guard.Check(ctx, r)
}

// startTimeout is how long to wait for a cluster that has just started. It responds before it has any brokers.
const startTimeout = 15 * time.Second

// awaitBrokers asks a seed until it knows the brokers of the cluster.
func (g *Gateway) awaitBrokers(ctx context.Context, seed int) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	b, problem := g.client.SeedBrokers()[seed], &upstream.Error{Address: g.options.Upstream.Seeds[seed], Try: "again"}
	for {
		resp, err := b.Request(ctx, allBrokers())
		switch {
		case err == nil && len(resp.(*kmsg.MetadataResponse).Brokers) > 0:
			g.learn(resp.(*kmsg.MetadataResponse))
			return nil
		case err == nil:
			problem.Problem, problem.Try = "the cluster has no brokers yet", "again when it has started"
		case problem.Problem == "":
			problem.Problem, problem.Err = "the broker has responded once, and then not any more: "+err.Error(), err
		}
		select {
		case <-ctx.Done():
			return problem
		case <-time.After(reachInterval):
		}
	}
}

// Close ends the gateway's own connections. Those of clients end with their clients.
func (g *Gateway) Close() {
	g.cancel()
	g.work.Wait()
	g.client.Close()
}

// ClientOptions returns the options of a client with this process's own credentials.
func (g *Gateway) ClientOptions() []kgo.Opt { return g.options.Upstream.Options() }

// Nodes returns the ids of all brokers that were ever seen, sorted.
func (g *Gateway) Nodes() (ids []int32) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	for id := range g.addresses {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// allBrokers returns a request for all brokers and no topic.
func allBrokers() *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{}
	return req
}

// update remembers the brokers and topics of a Metadata response, and opens ports for new brokers.
func (g *Gateway) update(resp *kmsg.MetadataResponse) {
	g.joining.Lock()
	defer g.joining.Unlock()
	for _, id := range g.learn(resp) {
		g.options.NewBroker(id)
	}
	g.learnTopics(resp)
}

// maxBrokers is how many brokers of a cluster get a port.
const maxBrokers = 1000

// learn remembers the brokers of a Metadata response, and returns the new ones.
func (g *Gateway) learn(resp *kmsg.MetadataResponse) (joined []int32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, b := range resp.Brokers {
		if g.addresses[b.NodeID] == "" {
			if len(g.addresses) == maxBrokers {
				continue
			}
			joined = append(joined, b.NodeID)
		}
		g.addresses[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	slices.Sort(joined)
	for _, id := range joined {
		g.addPortLocked(id)
	}
	return joined
}

// addPortLocked gives a broker the port that is as far from the first one as their ids are apart. If that is too far or
// taken, it is the first free port.
func (g *Gateway) addPortLocked(node int32) {
	if len(g.ports) == 0 {
		g.firstNode = node
	}
	taken := map[int32]bool{}
	for _, index := range g.ports {
		taken[index] = true
	}
	index := node - g.firstNode
	if index < 0 || index >= maxBrokers || taken[index] {
		for index = 0; taken[index]; index++ {
		}
	}
	g.ports[node] = index
}

// PortIndex returns how many ports the port of a broker is after the first one.
func (g *Gateway) PortIndex(node int32) int32 {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if index, ok := g.ports[node]; ok {
		return index
	}
	return maxBrokers // where nothing listens
}

func (g *Gateway) address(node int32) string {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.addresses[node]
}

// Handle passes a request on and returns the response.
func (g *Gateway) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	if req.Mode == wire.Internal {
		resp := g.ask(ctx, req.Body)
		return wire.Reply{Result: resp, Response: resp}
	}
	if produce, ok := req.Body.(*kmsg.ProduceRequest); ok {
		return g.produce(ctx, req, produce)
	}
	return g.relay(ctx, req, req.Body, func(resp kmsg.Response, err error) wire.Reply {
		if err != nil {
			return disconnect(err)
		}
		if init, ok := resp.(*kmsg.InitProducerIDResponse); ok && kerr.IsRetriable(kerr.ErrorForCode(init.ErrorCode)) {
			g.retriedInits.Add(1)
		}
		g.rememberNewMember(req.Body, resp)
		g.translate(req, resp)
		return wire.Reply{Result: resp, Response: resp}
	})
}

// RetriedInits returns how many InitProducerId requests got an error of the cluster after which clients try again. A
// broker returns one to its first producer, because it has no producer ids yet.
func (g *Gateway) RetriedInits() int { return int(g.retriedInits.Load()) }

func disconnect(err error) wire.Reply {
	reason := wire.ReasonUpstream
	if _, ok := errors.AsType[notAuthenticatedError](err); ok {
		reason = wire.ReasonNotAuthenticated
	}
	return wire.Reply{Action: wire.Disconnect, Reason: reason, Detail: err.Error()}
}

// relay sends a request over the client's connection to its broker. finish makes a reply of the response, or of the reason why there is
// none. For a pipelined request, it is called later.
func (g *Gateway) relay(ctx context.Context, req *wire.Request, body kmsg.Request, finish func(kmsg.Response, error) wire.Reply) wire.Reply {
	c, err := g.connFor(ctx, req.Conn, body)
	if err != nil {
		return finish(nil, err)
	}
	err = g.guard.CheckRequest(ctx, body, g.TopicName)
	if rejection, ok := errors.AsType[*protect.Rejection](err); ok {
		return finish(wire.ErrorResponse(body, rejection.Code(), "fencepost: "+rejection.Problem()), nil)
	}
	g.rememberSender(req)
	if req.Mode != wire.Pipelined {
		return finish(c.roundTrip(req, body))
	}
	response, err := c.sendPipelined(req, body)
	if err != nil {
		return finish(nil, err)
	}
	return wire.Reply{Later: func() wire.Reply { return finish(response()) }}
}

// connFor returns the connection to the broker for a request of a client.
func (g *Gateway) connFor(ctx context.Context, client *wire.Conn, body kmsg.Request) (*conn, error) {
	c, err := g.connect(ctx, client)
	if err != nil {
		return nil, &notSentError{err}
	}
	if g.options.Upstream.SASL != nil {
		if err := c.checkSASL(body); err != nil {
			return nil, &notSentError{err}
		}
	}
	return c, nil
}

// A notSentError means that a broker did not get a whole request.
type notSentError struct{ error }

func (e *notSentError) Unwrap() error { return e.error }

// connect returns the connection to the broker for a connection of a client.
func (g *Gateway) connect(ctx context.Context, client *wire.Conn) (*conn, error) {
	if c, ok := g.conns.Load(client); ok {
		return c.(*conn), nil
	}
	upstream, err := g.dial(ctx, client.Node)
	if err != nil {
		return nil, err
	}
	c := newConn(upstream, client)
	g.conns.Store(client, c)
	context.AfterFunc(ctx, func() {
		c.close()
		<-c.ended
		g.conns.Delete(client)
	})
	return c, nil
}

// PollClients closes the connections of clients that are gone, because their program has ended.
func (g *Gateway) PollClients() {
	g.conns.Range(func(_, value any) bool {
		value.(*conn).pollClient()
		return true
	})
}

// StopWaiting ends the wait for requests whose clients are gone, because this process ends.
func (g *Gateway) StopWaiting() {
	g.conns.Range(func(_, value any) bool {
		value.(*conn).stopWaiting()
		return true
	})
}

// EndRequests ends the wait for responses, because the clients have ended. The log shows which batches are stored. Connections that
// are idle or wait for records stay open.
func (g *Gateway) EndRequests() {
	var all sync.WaitGroup
	g.conns.Range(func(_, value any) bool {
		if c := value.(*conn); c.awaitsResult() {
			all.Go(c.endRequests)
		}
		return true
	})
	all.Wait()
}

// dial connects to a broker. If that fails, the broker may have a new address.
func (g *Gateway) dial(ctx context.Context, node int32) (net.Conn, error) {
	address := g.address(node)
	conn, err := g.options.Upstream.DialAdvertised(ctx, address, g.options.IsOwn)
	if err == nil || ctx.Err() != nil { // the client's connection has ended, which says nothing about the broker
		return conn, err
	}
	g.listBrokersAgain(ctx)
	if next := g.address(node); next != address {
		if conn, err = g.options.Upstream.DialAdvertised(ctx, next, g.options.IsOwn); err == nil {
			return conn, nil
		}
	}
	g.options.SetReachable(node, false)
	g.awaitBroker(node, err)
	return nil, err
}

// listTimeout is how long to look for the new address of a broker.
const listTimeout = 2 * time.Second

func (g *Gateway) listBrokersAgain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if resp, err := allBrokers().RequestWith(ctx, g.client); err == nil {
		g.update(resp)
	}
}

// Unreachable returns why a broker cannot be reached, nil if all can. It is an *upstream.Error.
func (g *Gateway) Unreachable() error {
	g.mu.RLock()
	defer g.mu.RUnlock()
	for _, err := range g.unreachable {
		return err
	}
	return nil
}

// reachInterval is the time between two attempts to reach a broker.
const reachInterval = 100 * time.Millisecond

// awaitBroker waits in the background until a broker can be reached, and then opens its port again.
func (g *Gateway) awaitBroker(node int32, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.unreachable[node] != nil || g.ctx.Err() != nil {
		return
	}
	g.unreachable[node] = err
	g.options.Log.Warn("a broker of the cluster cannot be reached", zap.Int32("broker", node), zap.Error(err))
	g.work.Go(func() {
		for {
			select {
			case <-g.ctx.Done():
				return
			case <-time.After(reachInterval):
			}
			conn, err := g.options.Upstream.DialAdvertised(g.ctx, g.address(node), g.options.IsOwn)
			if err != nil {
				g.listBrokersAgain(g.ctx)
				continue
			}
			conn.Close()
			g.mu.Lock()
			delete(g.unreachable, node)
			g.mu.Unlock()
			g.options.Log.Info("a broker of the cluster can be reached again", zap.Int32("broker", node))
			g.options.SetReachable(node, true)
			return
		}
	})
}
