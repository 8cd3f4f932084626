package backend

import (
	"context"
	"net"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
)

type memory struct {
	*broker.Broker
	journal *journal.Journal
	server  *wire.Server
	log     *zap.Logger
}

// NewMemory returns brokers in memory.
func NewMemory(o broker.Options) Backend {
	m := &memory{Broker: broker.New(o), log: o.Log}
	if o.Configs.HasAuthorizer() {
		return &authorized{m, m.Authorized()}
	}
	return m
}

// authorized is a backend with ACLs. The clients of OpenClient bypass them.
type authorized struct {
	*memory
	handler wire.Handler
}

func (a *authorized) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	return a.handler.Handle(ctx, req)
}

func (m *memory) Attach(j *journal.Journal, s *wire.Server, _ *fault.Injector) {
	m.journal, m.server = j, s
	m.OnMarker(j.Marker)
	m.Observe(j)
}

func (m *memory) IsReal() bool                          { return false }
func (m *memory) Memory(string) (*broker.Broker, error) { return m.Broker, nil }
func (m *memory) PortOrder() PortOrder                  { return nil }
func (m *memory) Unreachable() error                    { return nil }
func (m *memory) RetriedInits() int                     { return 0 }
func (m *memory) Settle(ctx context.Context)            { m.journal.AwaitResults(ctx) }
func (m *memory) StopWaiting()                          {}
func (m *memory) Close(context.Context)                 { m.Broker.Close() }

func (m *memory) CheckChange(context.Context, protect.Resource) error { return nil }
func (m *memory) ServesMember(string, string) bool                    { return true }
func (m *memory) ServesProducer(string, int64, int16) bool            { return true }

// pollInterval is how often Drain looks for Fetch requests whose clients are gone.
const pollInterval = 50 * time.Millisecond

func (m *memory) Drain(ctx context.Context) {
	for drained := false; !drained && ctx.Err() == nil; { // a client may stay connected
		m.PollClients()
		round, cancel := context.WithTimeout(ctx, pollInterval)
		drained = m.server.Drain(round) == nil
		cancel()
	}
}

// closeTimeout is how long the requests of a client of OpenClient may take after it is closed.
const closeTimeout = 800 * time.Millisecond

func (m *memory) OpenClient(options ...kgo.Opt) (*kgo.Client, func(), error) {
	server := wire.NewServer(m.Broker, m.TopicName, m.log)
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(PipeAddr(m.Nodes()[0])), kgo.ClientID("fencepost"),
		kgo.Dialer(func(_ context.Context, _, address string) (net.Conn, error) { return Pipe(server, pipedAt(address)) }))...)
	return client, func() {
		client.Close()
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		server.Shutdown(ctx)
	}, err
}
