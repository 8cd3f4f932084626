package integration

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// transact writes orders in one transaction, and ends it.
func transact(t *testing.T, client *kgo.Client, end kgo.TransactionEndTry, keys ...string) (produced, ended error) {
	t.Helper()
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	for _, k := range keys {
		err := client.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord(k, "order")).FirstErr()
		produced = errors.Join(produced, err)
	}
	ctx, cancel := context.WithTimeout(commandtest.Context(t), commitTimeout)
	defer cancel()
	return produced, client.EndTransaction(ctx, end)
}

// commitTimeout is how long a client waits until a transaction is committed.
const commitTimeout = 500 * time.Millisecond

func (b *testBroker) transactionalClient(t *testing.T, id string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	return b.client(t, slices.Concat(commandtest.FastRetries(), options, []kgo.Opt{kgo.TransactionalID(id), kgo.DefaultProduceTopic("orders")})...)
}

func TestVerdictTransaction(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, fault string
		first       kgo.TransactionEndTry
		log         string // after the same orders were written and committed again
		findings    []string
	}{
		{"commit reported as failed", "error UNKNOWN_SERVER_ERROR after end_txn", kgo.TryCommit, "o-0 o-1 o-0 o-1",
			[]string{`committed_twice key "o-0" to key "o-1" 0:0 0:3 (error UNKNOWN_SERVER_ERROR after end_txn)`}},
		{"commit confirmed late", "delay 1h after end_txn", kgo.TryCommit, "o-0 o-1 o-0 o-1",
			[]string{`committed_twice key "o-0" to key "o-1" 0:0 0:3 (delay 1h after end_txn)`}},
		{"commit rejected", "error UNKNOWN_SERVER_ERROR before end_txn", kgo.TryCommit, "o-0 o-1", nil},
		{"record rejected and transaction aborted", "error INVALID_RECORD before produce nth=2", kgo.TryAbort, "o-0 o-1", nil},
	} {
		t.Run(tt.name, inVirtualTime(func(t *testing.T) {
			b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault))
			client := b.transactionalClient(t, "tx")
			if produced, ended := transact(t, client, tt.first, "o-0", "o-1"); produced == nil && ended == nil {
				t.Fatal("the first transaction succeeded")
			}
			client.Close()
			client = b.transactionalClient(t, "tx", kgo.ClientID("restarted")) // it is the same application
			if produced, ended := transact(t, client, kgo.TryCommit, "o-0", "o-1"); produced != nil || ended != nil {
				t.Fatalf("second transaction: %v, %v", produced, ended)
			}
			client.Close()
			if tt.findings == nil {
				if v, err := b.Verdict(commandtest.Context(t), kafkatest.Query{}); err != nil || v.State != kafkatest.ExactlyOnce {
					t.Errorf("before the program has ended, the verdict is %s, error %v", v, err)
				}
			}
			b.checkLogAndVerdict(t, tt.log, tt.findings...)
		}))
	}
	t.Run("record rejected and transaction aborted for good", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error INVALID_RECORD before produce nth=2"))
		client := b.transactionalClient(t, "tx")
		if produced, ended := transact(t, client, kgo.TryAbort, "o-0", "o-1"); produced == nil || ended != nil {
			t.Fatalf("transaction: %v, %v", produced, ended)
		}
		client.Close()
		b.checkLogAndDoubt(t, "")
		if v := b.finalVerdict(t, "orders"); len(v.Doubts) != 1 || v.Doubts[0].Kind != verdict.DoubtAborted || v.Doubts[0].Records != 2 {
			t.Error(v)
		}
	}))
	t.Run("commit failed, and the program goes on", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error UNKNOWN_SERVER_ERROR before end_txn"))
		for _, order := range []string{"o-0", "o-1"} {
			client := b.transactionalClient(t, "tx")
			if produced, ended := transact(t, client, kgo.TryCommit, order); produced != nil || (ended == nil) != (order == "o-1") {
				t.Fatalf("order %s: %v, %v", order, produced, ended)
			}
			client.Close()
		}
		b.checkLogAndVerdict(t, "o-1", `never_committed key "o-0" 0:0 (error UNKNOWN_SERVER_ERROR before end_txn)`)
	}))
	t.Run("never committed", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1))
		b.leaveTransactionOpen(t).Close()
		b.checkLogAndVerdict(t, "", `never_committed key "o-0" 0:0`)
	}))
	t.Run("timed out", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1))
		b.leaveTransactionOpen(t).Close()
		waitForTimeout(t, b.client(t))
		b.checkLogAndVerdict(t, "", `never_committed key "o-0" 0:0`)
		savedtext.Check(t, "", b.finalVerdict(t, "orders").Findings[0].Text)
	}))
	t.Run("never committed, and another program wrote equal records before", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1))
		write := func(client *kgo.Client, key string, second int64) {
			r := kgo.KeyStringRecord(key, "order")
			r.Topic, r.Timestamp = "orders", time.Unix(second, 0)
			if err := client.ProduceSync(commandtest.Context(t), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		other, client := b.client(t), b.transactionalClient(t, "tx")
		write(other, "o-0", 2)
		write(other, "o-1", 2)
		if err := client.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		write(client, "o-0", 1)
		write(client, "o-1", 3)
		other.Close()
		client.Close()
		b.checkLogAndVerdict(t, "o-0 o-1", `never_committed key "o-0" to key "o-1" 0:2`)
	}))
	t.Run("never committed, and written again in another one", inVirtualTime(func(t *testing.T) {
		b := startInMemory(t, kafkatest.Topic("orders", 1))
		b.leaveTransactionOpen(t).Close()
		client := b.transactionalClient(t, "restarted")
		waitForTimeout(t, client)
		if produced, ended := transact(t, client, kgo.TryCommit, "o-0"); produced != nil || ended != nil {
			t.Fatalf("second transaction: %v, %v", produced, ended)
		}
		client.Close()
		b.checkLogAndVerdict(t, "o-0")
	}))
}

// TestVerdictRemovedTransaction removes the records of a transaction whose commit failed, before the verdict is asked for.
func TestVerdictRemovedTransaction(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, next  string // next is the order of the next transaction
		deleteTopic bool
		want        verdict.State
	}{
		{"written again, records deleted", "o-0", false, verdict.ExactlyOnce},
		{"written again, topic deleted", "o-0", true, verdict.ExactlyOnce},
		{"lost, records deleted", "o-1", false, verdict.NotExactlyOnce},
		{"lost, topic deleted", "o-1", true, verdict.NotExactlyOnce},
	} {
		t.Run(tt.name, inVirtualTime(func(t *testing.T) {
			b := startInMemory(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error TRANSACTION_ABORTABLE before end_txn"))
			client := b.transactionalClient(t, "tx")
			if writeOrAbort(t, client, "o-0") || !writeOrAbort(t, client, tt.next) {
				t.Fatal("want that only the first commit fails")
			}
			admin, all := kadm.NewClient(client), kadm.Offsets{}
			all.AddOffset("orders", 0, -1, -1)
			var err error
			if tt.deleteTopic {
				_, err = admin.DeleteTopic(commandtest.Context(t), "orders")
			} else {
				_, err = admin.DeleteRecords(commandtest.Context(t), all)
			}
			if err != nil {
				t.Fatal(err)
			}
			client.Close()
			v := b.finalVerdict(t, "orders")
			isLoss := func(f verdict.Finding) bool { return f.Kind == verdict.NeverCommitted && f.First == `key "o-0"` }
			if v.State != tt.want || v.Deleted != tt.deleteTopic || slices.ContainsFunc(v.Findings, isLoss) != (tt.next != "o-0") {
				t.Errorf("want %q: %s", tt.want, v)
			}
		}))
	}
}

// TestVerdictTopicOfOpenTransactionDeleted deletes one of two topics of an open transaction, after another program has written equal
// records to some of them.
func TestVerdictTopicOfOpenTransactionDeleted(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		equalIn []string
		commits bool
		topic   string
		want    verdict.Kind
	}{
		{"and its commit is reported as failed", []string{"orders", "audit"}, true, "orders", verdict.CommitUnconfirmed},
		{"and it stays open", []string{"orders"}, false, "audit", verdict.NeverCommitted},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1))
			if tt.commits {
				if err := b.Fault("error UNKNOWN_SERVER_ERROR after end_txn"); err != nil {
					t.Fatal(err)
				}
			}
			write := func(client *kgo.Client, topics ...string) {
				for _, topic := range topics {
					if err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Topic: topic, Key: []byte("o-0")}).FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
			}
			client, other := b.transactionalClient(t, "tx"), b.client(t, kgo.ClientID("other"))
			if err := client.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
			write(client, "orders", "audit")
			write(other, tt.equalIn...)
			if _, err := kadm.NewClient(other).DeleteTopic(commandtest.Context(t), "audit"); err != nil {
				t.Fatal(err)
			}
			if tt.commits && client.EndTransaction(commandtest.Context(t), kgo.TryCommit) == nil {
				t.Fatal("the commit succeeded")
			}
			client.Close()
			other.Close()
			if v := b.finalVerdict(t, tt.topic); v.Totals[tt.want] == 0 {
				t.Errorf("want %q: %s", tt.want, v)
			}
		})
	}
}

// TestVerdictAbortAndRetry runs the usual loop: a transaction that fails is aborted, and the same producer writes its
// record again. The records are equal on purpose.
func TestVerdictAbortAndRetry(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, fault string
		kafka       *kversion.Versions
		log         string
		findings    []string
	}{
		{"commit rejected", "error TRANSACTION_ABORTABLE before end_txn", kversion.Stable(), "o o", nil},
		{"commit rejected, with transaction version 1", "error TRANSACTION_ABORTABLE before end_txn", kversion.V3_9_0(), "o o", nil},
		{"commit confirmed late", "delay 300ms after end_txn", kversion.Stable(), "o o", nil},
		{"batch reported as failed", "error UNKNOWN_SERVER_ERROR after produce", kversion.Stable(), "o o", nil},
		{"batch reported as failed, with transaction version 1", "error UNKNOWN_SERVER_ERROR after produce", kversion.V3_9_0(), "o",
			[]string{`falsely_acknowledged key "o" (error UNKNOWN_SERVER_ERROR after produce)`}},
		{"response to a batch lost", "disconnect after produce", kversion.Stable(), "o o", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault))
			client := b.transactionalClient(t, "tx", kgo.MaxVersions(tt.kafka))
			for range 2 {
				for !writeOrAbort(t, client, "o") {
				}
			}
			client.Close()
			b.checkLogAndDoubt(t, tt.log, tt.findings...)
		})
	}
}

// writeOrAbort writes an order in a transaction, and aborts that if anything fails.
func writeOrAbort(t *testing.T, client *kgo.Client, key string) (committed bool) {
	t.Helper()
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if client.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord(key, "order")).FirstErr() == nil && client.EndTransaction(commandtest.Context(t), kgo.TryCommit) == nil {
		return true
	}
	if err := client.EndTransaction(commandtest.Context(t), kgo.TryAbort); err != nil {
		t.Fatal(err)
	}
	return false
}

// waitForTimeout waits until the broker has aborted the transaction of leaveTransactionOpen.
func waitForTimeout(t *testing.T, client *kgo.Client) {
	t.Helper()
	commandtest.WaitUntil(t, "the broker aborts the transaction", func() bool {
		all, err := kadm.NewClient(client).DescribeTransactions(commandtest.Context(t), "tx")
		return err == nil && all["tx"].State == "CompleteAbort"
	})
}

// leaveTransactionOpen writes an order in a transaction with a timeout of a second, and does
// not end it.
func (b *testBroker) leaveTransactionOpen(t *testing.T) *kgo.Client {
	t.Helper()
	client := b.transactionalClient(t, "tx", kgo.TransactionTimeout(time.Second))
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord("o-0", "order")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return client
}
