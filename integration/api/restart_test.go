package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startIDClient starts a broker with the topic orders and a fixed seed.
func startIDClient(t *testing.T, options ...kafkatest.Option) *idClient {
	b := kafkatest.RunT(t, append(options, kafkatest.Topic("orders", 1), kafkatest.Seed(7))...)
	c := &idClient{t: t, broker: b, client: newClient(t, b)}
	c.orders = c.request(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse).Topics[0].TopicID
	return c
}

// restart closes the broker, and starts another one at its address.
func (c *idClient) restart(options ...kafkatest.Option) *idClient {
	if err := c.broker.Close(); err != nil {
		c.t.Fatal(err)
	}
	return startIDClient(c.t, append(options, kafkatest.Listen(c.broker.Addr()))...)
}

// send writes a record, and checks the error of the response.
func (c *idClient) send(producer int64, sequence int32, value string, want error) {
	c.t.Helper()
	resp := c.produceBatch(c.orders, fixture.NewBatch(fixture.Values(value), fixture.WithProducer(producer, 0, sequence)))
	if err := kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode); err != want {
		c.t.Errorf("%s: got the error %v, want %v", value, err, want)
	}
}

func (c *idClient) wantValues(want ...string) {
	c.t.Helper()
	records, err := c.broker.Records("orders")
	var got []string
	for _, r := range records {
		got = append(got, string(r.Value))
	}
	if err != nil || !slices.Equal(got, want) {
		c.t.Errorf("got the records %q and the error %v, want %q", got, err, want)
	}
}

// beginTransaction writes a record in a transaction, and leaves that open.
func (c *idClient) beginTransaction(value string) (client *kgo.Client, producer int64) {
	c.t.Helper()
	client = newClient(c.t, c.broker, kgo.TransactionalID("billing"))
	if err := client.BeginTransaction(); err != nil {
		c.t.Fatal(err)
	}
	r, err := client.ProduceSync(c.t.Context(), kgo.StringRecord(value)).First()
	if err != nil {
		c.t.Fatal(err)
	}
	return client, r.ProducerID
}

func TestProducerOfEarlierBroker(t *testing.T) {
	t.Run("gets an error", func(t *testing.T) {
		c := startIDClient(t)
		for range 2 { // from a free port, and then from a fixed one
			old := c.newProducerID()
			c = c.restart()
			young := c.newProducerID()
			c.send(young, 0, "new-1", nil)
			c.send(young, 1, "new-2", nil)
			c.send(old, 1, "old-2", kerr.OutOfOrderSequenceNumber)
			c.wantValues("new-1", "new-2")
			c.send(old, 0, "old-1", nil) // its first batch in this partition
			c.wantValues("new-1", "new-2", "old-1")
			c = c.restart()
		}
	})
	t.Run("goes on with accept", func(t *testing.T) {
		c := startIDClient(t)
		old := c.newProducerID()
		c = c.restart(kafkatest.UnknownProducer("accept"))
		young := c.newProducerID()
		c.send(young, 0, "new-1", nil)
		c.send(young, 1, "new-2", nil)
		c.send(old, 1, "old-2", nil)
		c.wantValues("new-1", "new-2", "old-2")
	})
	t.Run("cannot end the transaction of a new one", func(t *testing.T) {
		c := startIDClient(t).restart()
		_, old := c.beginTransaction("old-1")
		c = c.restart(kafkatest.UnknownProducer("accept"))
		c.beginTransaction("new-1")
		resp := c.request(&kmsg.EndTxnRequest{TransactionalID: "billing", ProducerID: old, Commit: true}).(*kmsg.EndTxnResponse)
		if err := kerr.ErrorForCode(resp.ErrorCode); err != kerr.InvalidProducerIDMapping {
			t.Errorf("got the error %v", err)
		}
	})
}

func TestProducerIDsAtFixedPort(t *testing.T) {
	t.Run("are whole in every response", func(t *testing.T) {
		c := startIDClient(t).restart()
		_, id := c.beginTransaction("a")
		if id == 1000 || id%100_000_000 != 1000 || id >= 1<<53 {
			t.Fatalf("got the id %d, want one that ends in 1000 and fits into a float64", id)
		}
		admin := kadm.NewClient(c.client)
		listed, _ := admin.ListTransactions(t.Context(), []int64{id}, nil)
		described, _ := admin.DescribeTransactions(t.Context(), "billing")
		producers, _ := admin.DescribeProducers(t.Context(), kadm.TopicsSet{"orders": {0: {}}})
		fetched := newClient(t, c.broker, kgo.ConsumeTopics("orders")).PollFetches(t.Context()).Records()
		for api, got := range map[string]int64{
			"ListTransactions": listed["billing"].ProducerID, "DescribeTransactions": described["billing"].ProducerID,
			"DescribeProducers": producers.SortedProducers()[0].ProducerID, "Fetch": fetched[0].ProducerID,
		} {
			if got != id {
				t.Errorf("%s: got the id %d, want %d", api, got, id)
			}
		}
	})
	t.Run("are short in a list of transactions", func(t *testing.T) {
		c := startIDClient(t).restart()
		c.beginTransaction("a")
		if open, err := c.broker.Transactions(t.Context()); err != nil || open[0].ProducerID != 1000 {
			t.Errorf("got %+v and the error %v", open, err)
		}
		if err := c.broker.AbortTransaction(t.Context(), "billing"); err != nil {
			t.Error(err)
		}
	})
	t.Run("are short in events and findings", func(t *testing.T) {
		c := startIDClient(t).restart()
		id, watched := c.newProducerID(), c.broker.WatchFaults(t.Context())
		c.send(id, 0, "a", nil)
		c.send(id, 0, "b", nil) // is taken for a retry
		v, err := c.broker.Verdict(t.Context(), kafkatest.Query{Final: true})
		if err != nil {
			t.Fatal(err)
		}
		got := []int64{c.broker.Events()[0].ProducerID, (<-watched).ProducerID, v.Topics[0].Findings[0].Copies[0].ProducerID}
		if !slices.Equal(got, []int64{1000, 1000, 1000}) {
			t.Errorf("got the ids %d", got)
		}
	})
	t.Run("are short or whole in a rule", func(t *testing.T) {
		c := startIDClient(t).restart()
		old := c.newProducerID()
		c = c.restart()
		first, second := c.newProducerID(), c.newProducerID()
		for _, ids := range []any{1000, first} {
			if err := c.broker.Fault(fmt.Sprint("error POLICY_VIOLATION before produce producer=", ids)); err != nil {
				t.Fatal(err)
			}
			c.send(old, 0, "old", nil)
			c.send(second, 0, "second", nil)
			c.send(first, 0, "first", kerr.PolicyViolation)
		}
	})
}
