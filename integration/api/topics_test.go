package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// wantKeys compares the offsets and keys of the topic orders.
func wantKeys(t *testing.T, b *kafkatest.Broker, want string) {
	t.Helper()
	records, err := b.Records("orders")
	var got []string
	for _, r := range records {
		got = append(got, fmt.Sprintf("%d:%s", r.Offset, []byte(r.Key)))
	}
	if err != nil || strings.Join(got, " ") != want {
		t.Errorf("the topic has %v (%v), want %s", got, err, want)
	}
}

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// wantVerdict checks that the final verdict fails, and that its findings of a kind name some records, rules or settings.
// It returns the sentences of those findings.
func wantVerdict(t *testing.T, b *kafkatest.Broker, kind verdict.Kind, names ...string) (sentences string) {
	t.Helper()
	v, named := finalVerdict(t, b, kafkatest.Query{}), ""
	for _, f := range findingsOf(v, kind) {
		sentences += f.Text + "\n"
		named += fmt.Sprintln(f.First, f.Last, f.Rule, f.Advice)
	}
	isAbsent := func(name string) bool { return !strings.Contains(named, name) }
	if v.State != kafkatest.NotExactlyOnce || named == "" || slices.ContainsFunc(names, isAbsent) {
		t.Errorf("want findings of the kind %s with %q:\n%s", kind, names, v)
	}
	return sentences
}

// findingsOf returns the findings of a kind in all topics.
func findingsOf(v kafkatest.Verdict, kind verdict.Kind) (all []verdict.Finding) {
	for _, topic := range v.Topics {
		for _, f := range topic.Findings {
			if f.Kind == kind {
				all = append(all, f)
			}
		}
	}
	return all
}

// runUnchecked starts brokers whose verdict the test checks itself.
func runUnchecked(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
	b, err := kafkatest.Run(options...)
	noError(t, err)
	t.Cleanup(func() { b.Close() })
	return b
}

var acks1 = []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}

func TestCrashLose(t *testing.T) {
	const rule = "crash lose after produce nth=2"
	start := func(t *testing.T) *kafkatest.Broker {
		return runUnchecked(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
	}
	t.Run("acks=1", func(t *testing.T) {
		b := start(t)
		produce(t, newClient(t, b, acks1...), 0, 3)
		wantKeys(t, b, "0:o-0 1:o-2")
		wantVerdict(t, b, verdict.FalselyAcknowledged, "o-1", rule, "acks=all")
	})
	t.Run("acks=1, through a function of Intercept", func(t *testing.T) {
		b := start(t)
		b.Intercept(passOn)
		produce(t, newClient(t, b, acks1...), 0, 3)
		wantKeys(t, b, "0:o-0 1:o-2")
		savedtext.Check(t, "", wantVerdict(t, b, verdict.FalselyAcknowledged, rule))
	})
	t.Run("acks=all", func(t *testing.T) {
		b := start(t)
		produce(t, newClient(t, b), 0, 3)
		wantKeys(t, b, "0:o-0 1:o-1 2:o-2")
		b.CheckExactlyOnce(t, "orders")
	})
	t.Run("the only broker stands for a cluster", func(t *testing.T) {
		b := runUnchecked(t, kafkatest.Topic("orders", 1), kafkatest.Fault("crash lose 10ms after produce nth=2"))
		produce(t, newClient(t, b, acks1...), 0, 3)
		wantKeys(t, b, "0:o-0 1:o-2")
		savedtext.Check(t, "", wantVerdict(t, b, verdict.FalselyAcknowledged))
	})
	t.Run("without a follower", func(t *testing.T) {
		b := runUnchecked(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 1), kafkatest.Fault("crash lose 10ms after produce"))
		noError(t, b.StopBroker(2))
		produce(t, newClient(t, b, acks1...), 0, 2)
		wantKeys(t, b, "0:o-0 1:o-1")
		b.CheckExactlyOnce(t, "orders")
	})
	t.Run("invalid", func(t *testing.T) {
		b := kafkatest.RunT(t)
		for rule, want := range map[string]string{
			"crash lose before produce": "crash lose before a request",
			"crash lose after fetch":    "no effect on fetch", "crash lose after produce offset=3": "never appended",
		} {
			if err := b.Fault(rule); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", rule, err, want)
			}
		}
	})
}

func TestUncleanElection(t *testing.T) {
	// loseLeader leaves only broker 2, which has missed two of four records.
	loseLeader := func(t *testing.T, configs ...string) (*kafkatest.Broker, *kgo.Client) {
		b := runUnchecked(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 1, configs...))
		cl := newClient(t, b, acks1...)
		produce(t, cl, 0, 2)
		noError(t, b.StopBroker(2))
		produce(t, cl, 2, 4)
		noError(t, b.StopBroker(1), b.StartBroker(2))
		return b, cl
	}
	t.Run("not set", func(t *testing.T) {
		b, cl := loseLeader(t)
		produce(t, cl, 4, 5)
		wantKeys(t, b, "0:o-0 1:o-1 2:o-2 3:o-3 4:o-4")
		b.CheckExactlyOnce(t, "orders")
	})
	t.Run("false", func(t *testing.T) {
		b, cl := loseLeader(t, "unclean.leader.election.enable=false")
		if err := b.MoveLeader("orders", 0, 2); err == nil || b.Leader("orders", 0) != -1 {
			t.Errorf("broker %d leads (%v), want none", b.Leader("orders", 0), err)
		}
		noError(t, b.StartBroker(1))
		produce(t, cl, 4, 5)
		wantKeys(t, b, "0:o-0 1:o-1 2:o-2 3:o-3 4:o-4")
		b.CheckExactlyOnce(t, "orders")
	})
	t.Run("true", func(t *testing.T) {
		b, cl := loseLeader(t, "unclean.leader.election.enable=true")
		produce(t, cl, 4, 7)
		wantKeys(t, b, "0:o-0 1:o-1 2:o-4 3:o-5 4:o-6")
		savedtext.Check(t, "", wantVerdict(t, b, verdict.FalselyAcknowledged, "o-2", "o-3", "unclean"))
	})
}

func TestCompact(t *testing.T) {
	t.Run("keeps the verdict", func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.Topic("orders", 1, "cleanup.policy=compact"), kafkatest.Fault("disconnect after produce nth=2"))
		cl := newClient(t, b)
		for i := range 4 {
			noError(t, cl.ProduceSync(t.Context(), kgo.KeyStringRecord(fmt.Sprint("o-", i%2), fmt.Sprint(i))).FirstErr())
		}
		noError(t, b.Compact("orders"))
		wantKeys(t, b, "2:o-0 3:o-1")
		b.CheckExactlyOnce(t, "orders")
	})
	t.Run("hides no duplicate", func(t *testing.T) {
		b := runUnchecked(t, kafkatest.Topic("orders", 1, "cleanup.policy=compact"), kafkatest.Identity("key"))
		produce(t, newClient(t, b), 0, 2)
		produce(t, newClient(t, b), 1, 2)
		noError(t, b.Compact("orders"))
		wantKeys(t, b, "0:o-0 2:o-1")
		wantVerdict(t, b, verdict.Duplicated, "o-1")
	})
	t.Run("invalid", func(t *testing.T) {
		b := kafkatest.RunT(t, kafkatest.Topic("orders", 1, "retention.ms=-1"), kafkatest.Topic("prices", 1, "cleanup.policy=compact"))
		for want, err := range map[string]error{
			"does not include compact": b.Compact("orders"), "no topic": b.Compact("other"), `"none"`: b.ExpireProducers("none"),
			"retention.ms is -1": b.ExpireRecords("orders", 0), "does not include delete": b.ExpireRecords("prices", 0), "invalid time": b.ExpireRecords("orders", -1),
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

func TestExpireRecords(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	cl := newClient(t, b)
	noError(t, cl.ProduceSync(t.Context(), &kgo.Record{Key: []byte("old"), Timestamp: time.Now().AddDate(0, 0, -8)}).FirstErr())
	produce(t, cl, 0, 1)
	wantKeys(t, b, "0:old 1:o-0")
	noError(t, b.ExpireRecords("orders", 0))
	wantKeys(t, b, "1:o-0")
	noError(t, b.ExpireRecords("orders", 8*24*time.Hour))
	wantKeys(t, b, "")
	b.CheckExactlyOnce(t, "orders")
}

// TestExpireProducers forgets a producer between a batch and its retry.
func TestExpireProducers(t *testing.T) {
	b := runUnchecked(t, kafkatest.Topic("orders", 1), kafkatest.Fault("hold, disconnect after produce nth=2 name=held"))
	cl := newClient(t, b)
	produce(t, cl, 0, 1)
	cl.Produce(t.Context(), kgo.KeyStringRecord("o-1", "order"), nil)
	noError(t, b.WaitFired(t.Context(), "held", 1), b.ExpireProducers("orders"), b.Release("held"), cl.Flush(t.Context()))
	wantKeys(t, b, "0:o-0 1:o-1 2:o-1")
	savedtext.Check(t, "", wantVerdict(t, b, verdict.Duplicated, "o-1"))
}

// TestTransactionNeedsCoordinator crashes the coordinator, and nobody notices.
func TestTransactionNeedsCoordinator(t *testing.T) {
	b := runUnchecked(t, kafkatest.Brokers(3), kafkatest.Topic("orders", 1))
	cl := newClient(t, b, kgo.TransactionalID("a"), kgo.RecordRetries(1)) // broker 3 coordinates it
	transact(t, cl)
	noError(t, b.CrashBroker(3, kafkatest.Crash{Detect: time.Hour}), cl.BeginTransaction())
	if err := cl.ProduceSync(t.Context(), kgo.StringRecord("order")).FirstErr(); !errors.Is(err, kerr.NotEnoughReplicas) {
		t.Errorf("got %v, want NOT_ENOUGH_REPLICAS", err)
	}
}

// TestUncleanElectionOfTransactions loses the marker of one transaction, and all of a second one.
func TestUncleanElectionOfTransactions(t *testing.T) {
	b := runUnchecked(t, kafkatest.Seed(42), kafkatest.Brokers(2), kafkatest.Topic("orders", 1, "unclean.leader.election.enable=true"))
	cl := newClient(t, b, kgo.TransactionalID("a"))
	noError(t, cl.BeginTransaction())
	produce(t, cl, 0, 1)
	noError(t, b.StopBroker(2), cl.EndTransaction(t.Context(), kgo.TryCommit), cl.BeginTransaction())
	produce(t, cl, 1, 2)
	noError(t, cl.EndTransaction(t.Context(), kgo.TryCommit), b.StopBroker(1), b.StartBroker(2))
	wantVerdict(t, b, verdict.FalselyAcknowledged, "o-1")
	savedtext.Check(t, "", finalVerdict(t, b, kafkatest.Query{}).String())
}

// TestUncleanElectionBeforeRetry loses a batch without a response. Its retry gets the same offset.
func TestUncleanElectionBeforeRetry(t *testing.T) {
	b := runUnchecked(t, kafkatest.Brokers(2), kafkatest.Topic("orders", 1, "unclean.leader.election.enable=true"),
		kafkatest.ExpectRecords("orders", 2), kafkatest.Fault("hold after produce nth=2 name=held"))
	cl := newClient(t, b)
	produce(t, cl, 0, 1)
	noError(t, b.StopBroker(2))
	cl.Produce(t.Context(), kgo.KeyStringRecord("o-1", "order"), nil)
	noError(t, b.WaitFired(t.Context(), "held", 1), b.CrashBroker(1, kafkatest.Crash{}), b.StartBroker(2), cl.Flush(t.Context()))
	wantKeys(t, b, "0:o-0 1:o-1")
	b.CheckExactlyOnce(t, "orders")
}
