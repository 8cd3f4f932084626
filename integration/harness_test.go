// Package integration tests Fencepost from outside: stock clients talk to a broker that runs
// in the test or as a process. The tests compare the results that the clients got with the
// records that a consumer reads afterwards. Begin with lost_ack_test.go.
//
// The tests of the command and of sweeps are in the directories command and sweep.
package integration

import (
	"context"
	"net"
	"os"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// parallelTests does not depend on the number of CPUs, because most tests wait for a timeout of a client.
const parallelTests = 20

func TestMain(m *testing.M) {
	wire.OverwriteRequests.Store(true)
	if spec := os.Getenv(chaosEnv); spec != "" {
		os.Exit(chaosMain(spec))
	}
	os.Exit(commandtest.Main(m, parallelTests))
}

// loseEveryAckOnce is a fault rule: the first acknowledgement of every batch is lost.
const loseEveryAckOnce = "disconnect after produce attempt=1 times=all"

// A testBroker is a broker with helpers that run clients against it.
type testBroker struct {
	*kafkatest.Broker
	inMemory bool // it has no socket
}

// startBroker starts a broker whose verdicts include the order of records. The test fails if one of its
// faults never fires.
func startBroker(t *testing.T, options ...kafkatest.Option) *testBroker {
	t.Helper()
	return &testBroker{Broker: kafkatest.RunT(t, append(options, kafkatest.Ordered())...)}
}

// startInMemory is startBroker for a test with virtual time.
func startInMemory(t *testing.T, options ...kafkatest.Option) *testBroker {
	t.Helper()
	b := startBroker(t, append(options, kafkatest.InMemory())...)
	b.inMemory = true
	return b
}

// client returns a client of franz-go, which is closed at the end of the test if not before.
func (b *testBroker) client(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	if b.inMemory {
		options = append([]kgo.Opt{kgo.Dialer(b.Dial)}, options...)
	}
	client, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(b.Addr())}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// wrapConnections returns an option that wraps each connection of a client.
func wrapConnections(wrap func(net.Conn) net.Conn) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return wrap(conn), err
	})
}

// finalVerdict waits until all requests are handled, and returns the final verdict on a topic.
func (b *testBroker) finalVerdict(t testing.TB, topic string) verdict.Topic {
	t.Helper()
	server.Of(b).Finish(commandtest.Context(t))
	v, err := b.Verdict(commandtest.Context(t), kafkatest.Query{Topics: []string{topic}, Final: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.Topics) != 1 {
		t.Fatalf("%d verdicts on topic %s: %s", len(v.Topics), topic, v)
	}
	return v.Topics[0]
}

// inVirtualTime returns a parallel test whose timeouts do not depend on the machine's speed. Its broker is that of startInMemory.
func inVirtualTime(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, test)
	}
}
