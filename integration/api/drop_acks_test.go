package api

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// dropAcks is the flag --drop-acks.
func dropAcks(c *server.Config) error { c.DropsAcks = true; return nil }

// A stockTest has a broker in virtual time, and clients with the backoff and the age of metadata that franz-go has by default.
type stockTest struct {
	*testing.T
	*kafkatest.Broker
}

func inStockTest(t *testing.T, test func(stockTest), options ...kafkatest.Option) {
	synctest.Test(t, func(t *testing.T) {
		b, err := kafkatest.Run(append(options, kafkatest.InMemory(), kafkatest.Topic("orders", 1, "max.message.bytes=1000"))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.Close() })
		test(stockTest{t, b})
	})
}

func (s stockTest) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.Addr()), kgo.Dialer(s.Dial), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}, options...)...)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(client.Close)
	return client
}

func (s stockTest) send(client *kgo.Client, key, value string) error {
	return client.ProduceSync(s.Context(), kgo.KeyStringRecord(key, value)).FirstErr()
}

// In virtual time, only a backoff or a wait for metadata takes any time.
func TestNackCostsNoWait(t *testing.T) {
	inStockTest(t, func(s stockTest) {
		producer, consumer := s.client(), s.client(kgo.ConsumeTopics("orders"))
		began := time.Now()
		for i := range int64(20) {
			if err := s.send(producer, "o-1", "order"); err != nil {
				s.Fatal(err)
			}
			if got := consumer.PollFetches(s.Context()).Records(); len(got) != 1 || got[0].Offset != i || got[0].LeaderEpoch != 0 {
				s.Fatalf("record %d: got %+v", i, got)
			}
		}
		if took := time.Since(began); took > 0 {
			s.Errorf("the clients have waited for %s", took)
		}
		if fired, _ := s.Fired(""); fired != 21 {
			s.Errorf("the rules have fired %d times, want once before and 20 times after", fired)
		}
	}, dropAcks)
}

// After these errors franz-go waits for Metadata, and ignores Metadata that is older than the leader epoch of a nack.
func TestErrorAfterNack(t *testing.T) {
	for _, code := range []string{"NOT_ENOUGH_REPLICAS", "NOT_LEADER_OR_FOLLOWER"} {
		timeOfSend := func(options ...kafkatest.Option) (took time.Duration) {
			inStockTest(t, func(s stockTest) {
				producer := s.client()
				if err := errors.Join(s.send(producer, "o-1", "order"), s.Fault("error "+code+" before produce")); err != nil {
					s.Fatal(err)
				}
				began := time.Now()
				if err := s.send(producer, "o-2", "order"); err != nil {
					s.Fatal(err)
				}
				took = time.Since(began)
			}, options...)
			return took
		}
		if usual, afterNack := timeOfSend(), timeOfSend(dropAcks); afterNack > usual+time.Second {
			t.Errorf("%s: a send takes %s of virtual time after a nack, and otherwise %s", code, afterNack, usual)
		}
	}
}

func TestNackLeavesLeadersAndEpochsUsable(t *testing.T) {
	b := kafkatest.RunT(t, dropAcks, kafkatest.Brokers(3), kafkatest.Topic("orders", 1))
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if p := server.Of(b).Backend.Partitions()[0]; p.Leader != 1 || p.LeaderEpoch != 0 {
		t.Errorf("got %+v, want leader 1 in its first epoch", p)
	}
	ask := func(current, epoch int32) kmsg.OffsetForLeaderEpochResponseTopicPartition {
		req := kmsg.NewPtrOffsetForLeaderEpochRequest()
		req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{
			{Topic: "orders", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{CurrentLeaderEpoch: current, LeaderEpoch: epoch}}},
		}
		resp, err := req.RequestWith(t.Context(), client.Broker(1))
		if err != nil {
			t.Fatal(err)
		}
		return resp.Topics[0].Partitions[0]
	}
	for epoch := range int32(3) {
		if got := ask(epoch, epoch); got.ErrorCode != 0 || got.EndOffset != 1 {
			t.Errorf("epoch %d: got %+v, want the end offset 1", epoch, got)
		}
	}
	if err := errors.Join(b.MoveLeader("orders", 0, 2), b.MoveLeader("orders", 0, 1)); err != nil {
		t.Fatal(err)
	}
	if got := ask(2, 0); got.ErrorCode != kerr.FencedLeaderEpoch.Code {
		t.Errorf("after a move: got %+v, want FENCED_LEADER_EPOCH", got)
	}
}

func TestMoveWithOneBroker(t *testing.T) {
	for rule, records := range map[string]int{"move before produce": 1, "move after produce": 2} {
		t.Run(rule, func(t *testing.T) {
			inStockTest(t, func(s stockTest) {
				began := time.Now()
				err := s.send(s.client(kgo.DisableIdempotentWrite()), "o-1", "order")
				stored, _ := s.Records("orders")
				if took := time.Since(began); err != nil || took > 0 || len(stored) != records || stored[records-1].Offset != int64(records-1) {
					s.Errorf("%d records after %s (%v), want %d at once", len(stored), took, err, records)
				}
				if events := s.Events(); len(events) != 2 || events[0].Response.Error != "NOT_LEADER_OR_FOLLOWER" {
					s.Errorf("got %v, want an error and a retry", events)
				}
			}, kafkatest.Fault(rule))
		})
	}
}

func TestVerdictOfSuite(t *testing.T) {
	plain, noRetry, staysConnected := kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ConnIdleTimeout(9*time.Minute)
	warm := func(s stockTest) { s.send(s.client(), "", "takes the rejection of the first batch") }
	counts := func(want verdict.SuiteCounts) func(kafkatest.Verdict) bool {
		return func(v kafkatest.Verdict) bool { return *v.Suite == want }
	}
	has := func(kind verdict.Kind) func(kafkatest.Verdict) bool {
		return func(v kafkatest.Verdict) bool { return len(findingsOf(v, kind)) > 0 }
	}
	for name, c := range map[string]struct {
		play   func(stockTest)
		result verdict.Result
		want   func(kafkatest.Verdict) bool
	}{
		"equal records and input that is read again": {func(s stockTest) {
			for range 2 {
				s.send(s.client(), "o-1", "order")
				consumer := s.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
				consumer.PollFetches(s.Context())
				consumer.Close()
			}
		}, verdict.ResultPassed, counts(verdict.SuiteCounts{Hits: 2, Retries: 2})},
		"a record that is too large": {func(s stockTest) {
			s.send(s.client(), "o-1", strings.Repeat("x", 2000))
			s.send(s.client(), "o-2", "order")
			s.send(s.client(), "o-2", "order")
		}, verdict.ResultPassed, func(v kafkatest.Verdict) bool { return len(v.Topics[0].Notes) == 1 }},
		"an open transaction": {func(s stockTest) {
			client := s.client(kgo.TransactionalID("billing"))
			client.BeginTransaction()
			s.send(client, "o-1", "order")
		}, verdict.ResultPassed, counts(verdict.SuiteCounts{Hits: 1, Retries: 1})},
		"a rollback before the retry": {func(s stockTest) {
			client := s.client(kgo.TransactionalID("billing"), kgo.MaxVersions(versionsWithoutHint()))
			client.BeginTransaction()
			client.Produce(s.Context(), kgo.KeyStringRecord("o-1", "order"), nil)
			s.WaitFired(s.Context(), "nack before produce", 1)
			abort := kmsg.EndTxnRequest{TransactionalID: "billing"} // franz-go would retry first, and librdkafka does not
			abort.ProducerID, abort.ProducerEpoch, _ = client.ProducerID(s.Context())
			abort.RequestWith(s.Context(), client)
			client.Close()
		}, verdict.ResultPassed, func(v kafkatest.Verdict) bool { return v.Suite.Hits == 1 }},
		"acks=0": {func(s stockTest) {
			s.send(s.client(plain, kgo.RequiredAcks(kgo.NoAck())), "o-1", "order")
			synctest.Wait()
		}, verdict.ResultPassed, counts(verdict.SuiteCounts{WithoutAcks: 1})},
		"acks=1": {func(s stockTest) { s.send(s.client(plain, kgo.RequiredAcks(kgo.LeaderAck())), "o-1", "order") }, verdict.ResultFailed, has(verdict.Duplicated)},
		"an ignored error": {func(s stockTest) {
			client := s.client(plain, noRetry)
			s.send(client, "o-1", "order")
			client.Close()
		}, verdict.ResultFailed, has(verdict.Missing)},
		"an ignored error of a client that is still open": {func(s stockTest) {
			s.send(s.client(plain, noRetry, staysConnected), "o-1", "order")
		}, verdict.ResultUndecided, has(verdict.Missing)},
		"a backoff that is longer than the wait": {func(s stockTest) {
			const backoff = 90 * time.Second
			slow := s.client(staysConnected, kgo.MaxVersions(versionsWithoutHint()), kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }))
			slow.Produce(context.Background(), kgo.KeyStringRecord("o-1", "order"), nil)
			s.WaitFired(s.Context(), "nack before produce", 1)
		}, verdict.ResultUndecided, has(verdict.Missing)},
		"the key again after a rejection": {func(s stockTest) {
			s.send(s.client(plain, noRetry), "o-1", "at 10:00")
			s.send(s.client(), "o-1", "at 10:01")
		}, verdict.ResultUndecided, func(v kafkatest.Verdict) bool { return strings.Contains(v.String(), "--identity orders:key") }},
		"no write after an error": {func(s stockTest) {
			warm(s)
			s.send(s.client(plain, noRetry), "o-1", "order")
		}, verdict.ResultPassed, counts(verdict.SuiteCounts{Hits: 2, Retries: 1, Untested: 1})},
		"a write after an error": {func(s stockTest) {
			warm(s)
			s.send(s.client(plain, noRetry), "o-1", "at 10:00")
			s.send(s.client(), "o-1", "at 10:01")
		}, verdict.ResultUndecided, has(verdict.Unconfirmed)},
		"the retry of a client that is still open": {func(s stockTest) {
			warm(s)
			old := s.client(plain, kgo.MaxVersions(versionsWithoutHint()))
			old.Produce(context.Background(), kgo.KeyStringRecord("o-1", "order"), nil)
			synctest.Wait()
		}, verdict.ResultFailed, has(verdict.Duplicated)},
		"a stated count": {func(s stockTest) { warm(s); s.Expect("orders", 2) }, verdict.ResultFailed, has(verdict.WrongCount)},
	} {
		t.Run(name, func(t *testing.T) {
			inStockTest(t, func(s stockTest) {
				c.play(s)
				v, err := s.Verdict(s.Context(), kafkatest.Query{Final: true, Wait: time.Minute})
				if err != nil || v.State.Result() != c.result || !c.want(v) {
					s.Fatalf("got %s (%v), want %s:\n%s%+v", v.State.Result(), err, c.result, v, v.Suite)
				}
				if notes := v.Topics[0].Notes; len(notes) > 0 {
					savedtext.Check(t, "notes", strings.Join(notes, "\n"))
				}
			}, dropAcks)
		})
	}
}

// versionsWithoutHint has a version of Produce from before KIP-951.
func versionsWithoutHint() *kversion.Versions {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Produce.Int16(), 9)
	return versions
}
