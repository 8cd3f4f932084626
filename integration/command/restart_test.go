package command_test

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A fixedBroker is the command at a port that stays the same when it is started again.
type fixedBroker struct {
	*commandtest.Process
	t           *testing.T
	kafka, http string
}

func startAtFixedPort(t *testing.T, flags ...string) *fixedBroker {
	b := &fixedBroker{t: t, kafka: "127.0.0.1:" + servertest.FreePort(t)}
	b.start(flags...)
	return b
}

func (b *fixedBroker) start(flags ...string) {
	b.Process = commandtest.Start(b.t, nil, "", commandtest.Path(b.t), append([]string{"--listen", b.kafka, "--http", "127.0.0.1:0"}, flags...)...)
	b.http = b.Find(b.t, &b.Stdout, `page and API at (\S+)\n`)[1]
}

func (b *fixedBroker) restart(flags ...string) {
	b.Signal(b.t, syscall.SIGTERM)
	b.start(flags...)
}

// want runs a command against the broker, and checks its exit code and a part of its output.
func (b *fixedBroker) want(command string, code int, text string) {
	b.t.Helper()
	got, p := commandtest.Run(b.t, append(strings.Fields(command), "--http", b.http)...)
	if output := p.Stdout.String() + p.Stderr.String(); got != code || !strings.Contains(output, text) {
		b.t.Fatalf("%s: got exit code %d and %q, want %d and %q", command, got, output, code, text)
	}
}

func (b *fixedBroker) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(append(commandtest.FastRetries(), kgo.SeedBrokers(b.kafka), kgo.DefaultProduceTopic("orders")), options...)...)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(client.Close)
	return client
}

// send writes a record with franz-go, and checks the result.
func (b *fixedBroker) send(client *kgo.Client, value string, want error) {
	b.t.Helper()
	if err := client.ProduceSync(commandtest.Context(b.t), kgo.StringRecord(value)).FirstErr(); err != want {
		b.t.Fatalf("%s: got the error %v, want %v", value, err, want)
	}
}

// startKcat starts an idempotent producer, and returns a function that gives it a record.
func (b *fixedBroker) startKcat() (send func(value string)) {
	kcat := exec.CommandContext(b.t.Context(), commandtest.KcatInAnyTier(b.t), "-P", "-E", "-b", b.kafka, "-t", "orders",
		"-X", "enable.idempotence=true", "-X", "reconnect.backoff.max.ms=100")
	input, err := kcat.StdinPipe()
	if err == nil {
		err = kcat.Start()
	}
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { kcat.Wait() })
	return func(value string) { fmt.Fprintf(input, "%-1023s\n", value) } // kcat waits for 1,024 bytes
}

func TestRestart(t *testing.T) {
	t.Parallel()
	t.Run("under franz-go and kcat", func(t *testing.T) {
		t.Parallel()
		b := startAtFixedPort(t, "--topic", "orders")
		franz, kcat := b.client(), b.startKcat()
		kcat("k-1")
		b.want("wait records orders 1", 0, "")
		b.send(franz, "f-1", nil)

		b.restart("--topic", "orders", "--unknown-producer", "accept")
		kcat("k-2")
		b.Find(t, &b.Stderr, `client "rdkafka" uses the unknown producer id \d+00001000, probably from before a restart of the broker: --unknown-producer accept`)
		b.want("wait records orders 1", 0, "")
		b.send(b.client(), "f-2", nil)
		b.want("events -n 1", 0, "producer 1000 epoch 0 sequence 0: accepted at offset 1")
		// The old franz-go shows its cluster id only to broker 1. If it reconnects to its seed first, it gives up without showing any old id.
		for range 2 { // the first request may only find its connection closed
			franz.Broker(1).Request(t.Context(), kmsg.NewPtrMetadataRequest())
		}
		b.send(franz, "f-3", kerr.UnknownTopicID)
		b.Find(t, &b.Stderr, `client "kgo" has an unknown cluster id and unknown topic ids, probably from before a restart of the broker: restart the client.* With --data DIR`)
		if lines := strings.Count(b.Stderr.String(), "restart of the broker"); lines != 2 {
			t.Errorf("got %d lines, want one for each client", lines)
		}
	})
	t.Run("with a new producer before the old one", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--seed", "7", "--topic", "orders"}
		b := startAtFixedPort(t, flags...)
		old := b.client(kgo.ClientID("old"))
		b.send(old, "old-1", nil)
		b.restart(flags...)
		young := b.client()
		b.send(young, "new-1", nil)
		b.send(young, "new-2", nil)
		b.send(old, "old-2", nil)
		b.want("events", 0, "00001000 epoch 0 sequence 1: out of order: expected 0, got 1; error OUT_OF_ORDER_SEQUENCE_NUMBER")
		b.want("records orders", 0, "offset 2: old-2") // franz-go sends it again in a new epoch
	})
	t.Run("with a new folder of --data", func(t *testing.T) {
		t.Parallel()
		b := startAtFixedPort(t, "--seed", "7", "--topic", "orders", "--data", t.TempDir())
		old := b.client()
		b.send(old, "old-1", nil)
		b.restart("--seed", "7", "--topic", "orders", "--data", t.TempDir())
		young := b.client()
		b.send(young, "new-1", nil)
		b.send(young, "new-2", nil)
		b.send(old, "old-2", nil)
		b.want("records orders", 0, "offset 2: old-2")
	})
	t.Run("with the same folder of --data", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--topic", "orders", "--data", t.TempDir()}
		b := startAtFixedPort(t, flags...)
		old := b.client()
		b.send(old, "old-1", nil)
		b.restart(flags...)
		b.send(b.client(), "new-1", nil)
		b.want("events -n 1", 0, "producer 1001 epoch 0 sequence 0: accepted at offset 1")
		b.send(old, "old-2", nil)
		b.want("events -n 1", 0, "producer 1000 epoch 0 sequence 1: accepted at offset 2")
		if log := b.Stderr.String(); strings.Contains(log, "unknown producer id") {
			t.Errorf("got the log %q", log)
		}
	})
	t.Run("with a seed and one more topic", func(t *testing.T) {
		t.Parallel()
		b := startAtFixedPort(t, "--seed", "7", "--topic", "orders")
		franz := b.client()
		b.send(franz, "o-1", nil)
		b.restart("--seed", "7", "--unknown-producer", "accept", "--topic", "audit", "--topic", "orders")
		b.send(franz, "o-2", nil)
		b.want("topics", 0, "audit  1 partition, 0 records\norders  1 partition, 1 record\n")
	})
}

func TestMemberIDsOfTwoStarts(t *testing.T) {
	t.Parallel()
	firstMemberID := func(b *fixedBroker) string {
		join := &kmsg.JoinGroupRequest{
			Group: "billing", SessionTimeoutMillis: 10_000, ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}},
		}
		resp, err := join.RequestWith(commandtest.Context(t), b.client())
		if err != nil {
			t.Fatal(err)
		}
		return resp.MemberID
	}
	atFreePort := func() string {
		_, addr := commandtest.Serve(t, "--seed", "7")
		return firstMemberID(&fixedBroker{t: t, kafka: addr})
	}
	b := startAtFixedPort(t, "--seed", "7")
	before := firstMemberID(b)
	b.restart("--seed", "7")
	const lastDigits = 8
	if after, keep := firstMemberID(b), len(before)-lastDigits; after == before || after[:keep] != before[:keep] {
		t.Errorf("at a fixed port: got %s and %s, want a difference only in the last digits", before, after)
	}
	if first, second := atFreePort(), atFreePort(); first != second {
		t.Errorf("at free ports: got %s and %s, want the same id", first, second)
	}
}
