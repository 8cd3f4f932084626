package api

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"
)

// parallelTests does not depend on the number of CPUs, because the slow tests wait.
const parallelTests = "6"

func TestMain(m *testing.M) {
	wire.OverwriteRequests.Store(true)
	flag.Set("test.parallel", parallelTests) // flag.Parse may change it
	goleak.VerifyTestMain(m)
}

const loseEveryAck = "disconnect after produce attempt=1 times=all"

// newClient returns a stock producer that retries quickly.
func newClient(t testing.TB, b *kafkatest.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	options = append([]kgo.Opt{
		kgo.SeedBrokers(strings.Split(b.Bootstrap(), ",")...), kgo.DefaultProduceTopic("orders"),
		kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }), kgo.MetadataMinAge(10 * time.Millisecond),
	}, options...)
	cl, err := kgo.NewClient(options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

// produce writes the orders first to end-1, each in its own batch.
func produce(t testing.TB, cl *kgo.Client, first, end int) {
	t.Helper()
	for i := first; i < end; i++ {
		r := kgo.KeyStringRecord(fmt.Sprintf("o-%d", i), fmt.Sprintf("order %d", i))
		if err := cl.ProduceSync(context.Background(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRunT(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(loseEveryAck))
	produce(t, newClient(t, b), 0, 20)
	b.CheckExactlyOnce(t, "orders")
	records, err := b.Records("orders")
	if err != nil {
		t.Fatal(err)
	}
	if len(records) != 20 {
		t.Fatalf("got %d records, want 20", len(records))
	}
	for i, r := range records {
		if want := fmt.Sprintf("order %d", i); r.Offset != int64(i) || string(r.Value) != want {
			t.Errorf("record %d has offset %d and value %q", i, r.Offset, r.Value)
		}
	}
	if fired, err := b.Fired(loseEveryAck); fired != 20 || err != nil {
		t.Errorf("the rule fired %d times (%v), want 20", fired, err)
	}
}

func TestInMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1),
			kafkatest.Fault("delay 10m after produce attempt=1"))
		cl := newClient(t, b, kgo.Dialer(b.Dial), kgo.RequestTimeoutOverhead(15*time.Minute))
		produce(t, cl, 0, 3)
		b.CheckExactlyOnce(t, "orders")
		if took := time.Since(start); took < 10*time.Minute || took > 11*time.Minute {
			t.Errorf("a delay of 10 minutes took %s in the bubble", took)
		}
		cl.Close()
	})
}

// A fakeT records what RunT and CheckExactlyOnce report.
type fakeT struct {
	testing.TB
	errors, logs []string
	cleanups     []func()
	skipped      bool
}

func (f *fakeT) Helper()                      {}
func (f *fakeT) Failed() bool                 { return len(f.errors) > 0 }
func (f *fakeT) Skipped() bool                { return f.skipped }
func (f *fakeT) Cleanup(do func())            { f.cleanups = append(f.cleanups, do) }
func (f *fakeT) Logf(format string, a ...any) { f.logs = append(f.logs, fmt.Sprintf(format, a...)) }
func (f *fakeT) Errorf(format string, a ...any) {
	f.errors = append(f.errors, fmt.Sprintf(format, a...))
}
func (f *fakeT) Fatalf(format string, a ...any) { f.Errorf(format, a...); panic(f) }
func (f *fakeT) end()                           { f.cleanups[0]() }

// wantError fails the test unless an error contains text.
func (f *fakeT) wantError(t *testing.T, text string) {
	t.Helper()
	if got := strings.Join(f.errors, "\n"); !strings.Contains(got, text) {
		t.Errorf("got errors %q, want %q", got, text)
	}
}

// wantSavedErrors fails the test unless there are errors, and they equal its saved text.
func (f *fakeT) wantSavedErrors(t *testing.T) {
	t.Helper()
	if !f.Failed() {
		t.Error("got no error")
	}
	savedtext.Check(t, "errors", strings.Join(f.errors, "\n"))
}

// logWithout returns the log without the lines of some events, whose connection numbers vary.
func (f *fakeT) logWithout(events []kafkatest.Event) string {
	lines := strings.Split(strings.Join(f.logs, "\n"), "\n")
	for _, e := range events {
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, e.String()) })
	}
	return strings.Join(lines, "\n")
}

func TestRunTReports(t *testing.T) {
	t.Run("a rule that never fired", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Topic("orders", 1), kafkatest.Seed(42), kafkatest.Fault("error NOT_LEADER_OR_FOLLOWER before produce topic=order"))
		produce(t, newClient(t, b), 0, 2)
		events := b.Events()
		f.end()
		f.wantSavedErrors(t)
		savedtext.Check(t, "log", f.logWithout(events))
		log := strings.Join(f.logs, "\n")
		for _, want := range []string{"42", "topic=order", events[len(events)-1].String()} {
			if !strings.Contains(log, want) {
				t.Errorf("the log does not contain %q: %q", want, log)
			}
		}
	})
	t.Run("nothing if the test is skipped", func(t *testing.T) {
		f := fakeT{skipped: true}
		kafkatest.RunT(&f, kafkatest.Fault("drop after produce"))
		f.end()
		if f.Failed() {
			t.Errorf("got errors %q", f.errors)
		}
	})
	t.Run("nothing if the test passes", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Topic("orders", 1), kafkatest.Fault(loseEveryAck))
		produce(t, newClient(t, b), 0, 1)
		b.CheckExactlyOnce(&f)
		f.end()
		if len(f.errors)+len(f.logs) > 0 {
			t.Errorf("got errors %q and logs %q", f.errors, f.logs)
		}
	})
	t.Run("an invalid option", func(t *testing.T) {
		var f fakeT
		defer func() {
			if recover() != any(&f) {
				t.Error("Fatalf was not called")
			}
			f.wantError(t, `did you mean "disconnect"?`)
		}()
		kafkatest.RunT(&f, kafkatest.Fault("disconect after produce"))
	})
}

func TestCheckExactlyOnceReports(t *testing.T) {
	t.Parallel()
	t.Run("duplicates", func(t *testing.T) {
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Topic("orders", 1), kafkatest.Seed(42), kafkatest.Fault("disconnect after produce attempt=1"))
		produce(t, newClient(t, b, kgo.DisableIdempotentWrite()), 41, 43)
		b.CheckExactlyOnce(&f, "orders")
		f.end()
		f.wantError(t, "o-41")
		f.wantSavedErrors(t)
	})
	t.Run("an empty topic", func(t *testing.T) {
		tier.Need(t, tier.EndToEnd)
		var f fakeT
		b := kafkatest.RunT(&f, kafkatest.Topic("orders", 1), kafkatest.Seed(7))
		b.CheckExactlyOnce(&f, "orders")
		f.end()
		f.wantError(t, "orders")
		f.wantSavedErrors(t)
	})
}

func TestInvalidOptions(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for _, c := range []struct {
		name   string
		option kafkatest.Option
		want   string
	}{
		{"a port in use", kafkatest.Listen(taken.Addr().String()), taken.Addr().String() + " is in use by another program"},
		{"an HTTP port in use", fencepost.HTTP(taken.Addr().String()), taken.Addr().String() + " is in use by another program"},
		{"no port", kafkatest.Listen("127.0.0.1"), `invalid address "127.0.0.1": want HOST:PORT, such as 127.0.0.1:9092`},
		{"an advertised address without host", kafkatest.Listen("127.0.0.1:0=:9092"), `invalid address ":9092": want HOST:PORT, such as 127.0.0.1:9092`},
		{"an advertised port 0", kafkatest.Listen("127.0.0.1:0=broker:0"), `invalid address "broker:0": want HOST:PORT, such as 127.0.0.1:9092`},
		{"a topic name", kafkatest.Topic("or ders", 1), `topic "or ders": Topic name is invalid: 'or ders' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`},
		{"no partitions", kafkatest.Topic("orders", 0), `topic "orders": Number of partitions was set to an invalid non-positive value.`},
		{"a config without value", kafkatest.Topic("orders", 1, "retention.ms"), `topic "orders": invalid config "retention.ms": want key=value`},
		{"an unknown config", kafkatest.Topic("orders", 1, "retention=1"), `topic "orders": Unknown topic config name: retention`},
		{"a topic spec", kafkatest.TopicSpec("orders:many"), `topic "orders:many": invalid number of partitions "many": want NAME[:PARTITIONS[:key=value,...]], such as orders:3`},
		{"default partitions", kafkatest.Partitions(0), "invalid number of partitions 0: want 1 to 10000"},
		{"a policy", kafkatest.UnknownProducer("maybe"), `unknown producer policy "maybe": want `},
		{"memory", kafkatest.Memory(0), "invalid memory limit 0: want 1 or more bytes"},
		{"a scenario", fencepost.Scenario("testdata/none.yaml"), "testdata/none.yaml"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, err := kafkatest.Run(c.option)
			if err == nil {
				b.Close()
				t.Fatal("got no error")
			}
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("got error %q, want %q", err, c.want)
			}
		})
	}
}

func TestListenError(t *testing.T) {
	_, err := kafkatest.Run(kafkatest.Listen("127.0.0.1:99999"))
	var listen *kafkatest.ListenError
	if !errors.As(err, &listen) || listen.Address != "127.0.0.1:99999" || errors.Unwrap(listen) == nil {
		t.Errorf("got error %v", err)
	}
}

func TestListenAdvertised(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Listen("127.0.0.1:0"), kafkatest.Listen("127.0.0.1:0=localhost:4711"))
	addrs := b.Addrs()
	if len(addrs) != 2 || addrs[0] == addrs[1] || b.Addr() != addrs[0] {
		t.Fatalf("the addresses are %q", addrs)
	}
	for i, want := range []string{addrs[0], "localhost:4711"} {
		if got := advertised(t, b, addrs[i]); got != want {
			t.Errorf("listener %d advertises %s, want %s", i, got, want)
		}
	}
}

// advertised returns the addresses of all brokers in the response to a Metadata request.
func advertised(t *testing.T, b *kafkatest.Broker, addr string) string {
	t.Helper()
	resp, err := newClient(t, b, kgo.SeedBrokers(addr)).SeedBrokers()[0].Request(t.Context(), kmsg.NewPtrMetadataRequest())
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, n := range resp.(*kmsg.MetadataResponse).Brokers {
		all = append(all, fmt.Sprintf("%s:%d", n.Host, n.Port))
	}
	return strings.Join(all, ",")
}

func TestAdvertise(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Brokers(2), kafkatest.Listen("127.0.0.1:0"), kafkatest.Listen("127.0.0.1:0=kafka:9092"))
	if err := b.Advertise("localhost"); err == nil {
		t.Error("Advertise gave no error for an address without a port")
	}
	if err := b.StopBroker(2); err != nil {
		t.Fatal(err)
	}
	if err := b.Advertise("localhost:32768"); err != nil {
		t.Fatal(err)
	}
	if err := b.StartBroker(2); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"localhost:32768,localhost:32769", "localhost:32768,localhost:32769", "kafka:9092,kafka:9093"} {
		if got := advertised(t, b, b.Addrs()[i]); got != want {
			t.Errorf("port %d advertises %s, want %s", i, got, want)
		}
	}
}

func TestReset(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(loseEveryAck))
	cl := newClient(t, b)
	produce(t, cl, 0, 2)
	b.Reset()
	if n := len(b.Events()); n > 0 {
		t.Errorf("got %d events, want none", n)
	}
	if fired, _ := b.Fired(""); fired != 0 {
		t.Errorf("the rules fired %d times, want 0", fired)
	}
	if records, err := b.Records("orders"); err != nil || len(records) != 2 {
		t.Errorf("got %d records (%v), want 2", len(records), err)
	}
	produce(t, cl, 2, 3)
	b.CheckExactlyOnce(t)
}

func TestFaultRules(t *testing.T) {
	b := kafkatest.RunT(t)
	if err := b.Fault("drop after produce name=lost"); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Fired("no such rule"); err == nil {
		t.Error("Fired gave no error for an unknown rule")
	}
	if err := b.RemoveFault("found"); err == nil {
		t.Error("RemoveFault gave no error for an unknown rule")
	}
	if err := b.RemoveFault("lost"); err != nil {
		t.Error(err)
	}
	if n := len(b.Faults()); n > 0 {
		t.Errorf("got %d rules, want none", n)
	}
}

func TestCloseTwice(t *testing.T) {
	b, err := kafkatest.Run()
	if err != nil {
		t.Fatal(err)
	}
	b.Close()
	b.Close()
	if _, err := b.Dial(t.Context(), "", ""); err == nil {
		t.Error("Dial gave no error after Close")
	}
}

func TestMemoryLimit(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Memory(600))
	cl := newClient(t, b, kgo.RecordRetries(1), kgo.ProducerBatchCompression(kgo.NoCompression()))
	produce(t, cl, 0, 1)
	large := kgo.StringRecord(strings.Repeat("x", 1000))
	if err := cl.ProduceSync(t.Context(), large).FirstErr(); err == nil {
		t.Error("a record of 1000 bytes was stored in 600 bytes of memory")
	}
	records, err := b.Records("orders")
	if err != nil || len(records) != 1 {
		t.Errorf("got %d records (%v), want 1", len(records), err)
	}
}

// TestHold holds a request until its client has left, and then releases it.
func TestHold(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault("hold before produce name=late"))
	cl := newClient(t, b)
	cl.Produce(t.Context(), kgo.StringRecord("late"), nil)
	if err := b.WaitFired(t.Context(), "late", 1); err != nil {
		t.Fatal(err)
	}
	if records, err := b.Records("orders"); err != nil || len(records) != 0 {
		t.Errorf("got %d records (%v) while the request is held, want none", len(records), err)
	}
	cl.Close()
	if err := b.Release("late"); err != nil {
		t.Error(err)
	}
	server.Of(b).Finish(t.Context())
	if records, err := b.Records("orders"); err != nil || len(records) != 1 {
		t.Errorf("got %d records (%v) after the release, want 1", len(records), err)
	}
	if err := b.Release("late"); err == nil {
		t.Error("Release gave no error although nothing is held")
	}
}
