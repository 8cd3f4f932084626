// Package integration tests Fencepost from outside: stock clients talk to a broker that runs
// in the test or as a process. The tests compare the results that the clients got with the
// records that a consumer reads afterwards.
package integration

import (
	"context"
	"flag"
	"net"
	"os"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/kafkatest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"
)

// workDir is a temporary directory for the command that the tests build.
var workDir string

// parallelTests does not depend on the number of CPUs, because most tests wait for a timeout
// of a client. The long variants have whole sweeps, which need the CPUs, so fewer run at a time.
func parallelTests() string {
	if kafkatest.IsFull() {
		return "8"
	}
	return "20"
}

func TestMain(m *testing.M) {
	if spec := os.Getenv(chaosEnv); spec != "" {
		os.Exit(chaosMain(spec))
	}
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	dir, err := os.MkdirTemp("", "fencepost-integration-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	workDir = dir
	flag.Parse()
	if err := flag.Set("test.parallel", parallelTests()); err != nil {
		panic(err)
	}
	code := m.Run()
	if err := goleak.Find(); code == 0 && err != nil {
		println("goroutines are left:", err.Error())
		return 1
	}
	return code
}

// loseEveryAckOnce is a fault rule: the first acknowledgement of every batch is lost.
const loseEveryAckOnce = "disconnect after produce attempt=1 times=all"

// clientTimeout is how long a test waits for a client. It is long enough for a busy machine.
const clientTimeout = 5 * time.Minute

// A testBroker is a broker with helpers that run clients against it.
type testBroker struct {
	*fencepost.Broker
	inMemory bool // it has no socket
}

// startBroker starts a broker whose verdicts include the order of records. The test fails if one of its
// faults never fires.
func startBroker(t *testing.T, options ...fencepost.Option) *testBroker {
	t.Helper()
	return &testBroker{Broker: fencepost.RunT(t, append(options, fencepost.Ordered())...)}
}

// startInMemory is startBroker for a test with virtual time.
func startInMemory(t *testing.T, options ...fencepost.Option) *testBroker {
	t.Helper()
	b := startBroker(t, append(options, fencepost.InMemory())...)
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
	b.Finish(timeout(t))
	v, err := b.Verdict(timeout(t), fencepost.Query{Topics: []string{topic}, Final: true})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.Topics) != 1 {
		t.Fatalf("%d verdicts on topic %s: %s", len(v.Topics), topic, v)
	}
	return v.Topics[0]
}

// timeout returns a context that ends after clientTimeout.
func timeout(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	t.Cleanup(cancel)
	return ctx
}

// waitUntil fails the test if a condition does not become true.
func waitUntil(t testing.TB, condition string, holds func() bool) {
	t.Helper()
	ctx := timeout(t)
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for !holds() {
		select {
		case <-again.C:
		case <-ctx.Done():
			t.Fatalf("timed out waiting until %s", condition)
		}
	}
}

// fastRetries are options without kgo's default pauses, and with small batches so that a
// few thousand records need many requests.
func fastRetries() []kgo.Opt {
	return []kgo.Opt{
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }),
		kgo.MetadataMinAge(10 * time.Millisecond),
		kgo.ProducerBatchMaxBytes(4 << 10),
		kgo.ProducerLinger(0),
	}
}

// shortTimeout is how long a client with shortTimeouts waits for a Produce response.
const shortTimeout = time.Second

// shortTimeouts are options of a client that soon retries. kgo waits for the sum of both.
func shortTimeouts() []kgo.Opt {
	return []kgo.Opt{
		kgo.ProduceRequestTimeout(shortTimeout / 2),
		kgo.RequestTimeoutOverhead(shortTimeout / 2),
	}
}
