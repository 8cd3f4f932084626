package api

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// An idClient sends requests with ids of its own choice, as a client from before a restart does.
type idClient struct {
	t      *testing.T
	broker *kafkatest.Broker
	client *kgo.Client
	orders [16]byte // the id of that topic at the start
}

func (c *idClient) request(req kmsg.Request) kmsg.Response {
	c.t.Helper()
	resp, err := c.client.SeedBrokers()[0].Request(c.t.Context(), req)
	if err != nil {
		c.t.Fatal(err)
	}
	return resp
}

func (c *idClient) produce(topic [16]byte, producer int64, value string, options ...fixture.BatchOption) {
	c.produceBatch(topic, fixture.NewBatch(fixture.Values(value), append(options, fixture.WithProducer(producer, 0, 0))...))
}

func (c *idClient) produceBatch(topic [16]byte, batch []byte) *kmsg.ProduceResponse {
	req := kmsg.NewPtrProduceRequest()
	req.Topics = []kmsg.ProduceRequestTopic{{TopicID: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	return c.request(req).(*kmsg.ProduceResponse)
}

func (c *idClient) fetch(topics ...[16]byte) {
	req := kmsg.NewPtrFetchRequest()
	for _, id := range topics {
		req.Topics = append(req.Topics, kmsg.FetchRequestTopic{TopicID: id, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}})
	}
	c.request(req)
}

func (c *idClient) newProducerID() int64 {
	return c.request(kmsg.NewPtrInitProducerIDRequest()).(*kmsg.InitProducerIDResponse).ProducerID
}

func (c *idClient) deleteOrders() {
	c.request(&kmsg.DeleteTopicsRequest{Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: c.orders}}})
}

func TestUnknownIDs(t *testing.T) {
	const unknownProducer = `client "old" uses the unknown producer id 1000, probably from before a restart of the broker: `
	const unknownTopic = ` uses an unknown topic id, probably from before a restart of the broker: restart the client`
	for name, c := range map[string]struct {
		option kafkatest.Option
		act    func(*idClient)
		line   string // the beginning of the only one, or "" for none
		nextID int64
	}{
		"ids of this broker":  {act: func(c *idClient) { c.produce(c.orders, c.newProducerID(), "a"); c.fetch(c.orders) }, nextID: 1001},
		"a test's own low id": {act: func(c *idClient) { c.produce(c.orders, 7, "a") }, nextID: 1000},
		"producer id": {
			act:  func(c *idClient) { c.produce(c.orders, 1000, "a"); c.produce(c.orders, 1000, "a") },
			line: unknownProducer + "restart the client, or start the broker with --unknown-producer accept", nextID: 1001,
		},
		"accepted producer id": {
			option: kafkatest.UnknownProducer("accept"), act: func(c *idClient) { c.produce(c.orders, 1000, "a") },
			line: unknownProducer + "--unknown-producer accept lets it go on", nextID: 1001,
		},
		"producer id in a request that a rule stops": {
			option: kafkatest.Fault("error NOT_ENOUGH_REPLICAS before produce"), act: func(c *idClient) { c.produce(c.orders, 1000, "a") },
			line: unknownProducer, nextID: 1001,
		},
		"producer id in a transaction": {
			act:  func(c *idClient) { c.request(&kmsg.EndTxnRequest{TransactionalID: "billing", ProducerID: 1000}) },
			line: unknownProducer + "restart the client; --unknown-producer accept does not", nextID: 1001,
		},
		"producer that asks for its next epoch": {
			act:  func(c *idClient) { c.request(&kmsg.InitProducerIDRequest{ProducerID: 1000}) },
			line: unknownProducer, nextID: 1002,
		},
		"topic id of a producer": {
			act:  func(c *idClient) { c.produce([16]byte{1}, 1000, "a"); c.produce([16]byte{1}, 1000, "b") },
			line: `client "old" (producer 1000)` + unknownTopic, nextID: 1001,
		},
		"topic ids of a consumer": {
			act:  func(c *idClient) { c.fetch([16]byte{1}, [16]byte{2}); c.fetch([16]byte{2}) },
			line: `client "old"` + unknownTopic, nextID: 1000,
		},
		"cluster id, and then a topic id": {
			act: func(c *idClient) {
				c.request(&kmsg.ApiVersionsRequest{ClientSoftwareName: "a", ClientSoftwareVersion: "1", ClusterID: new("earlier"), NodeID: 1})
				c.fetch([16]byte{1})
			},
			line: `client "old" has an unknown cluster id and unknown topic ids, probably from before a restart`, nextID: 1000,
		},
		"deleted topic": {act: func(c *idClient) { c.deleteOrders(); c.fetch(c.orders); c.produce(c.orders, 7, "a") }, nextID: 1000},
		"topic that is created again": {
			act: func(c *idClient) {
				c.deleteOrders()
				if err := c.broker.CreateTopic("orders", 1); err != nil {
					c.t.Fatal(err)
				}
				c.produce(c.orders, 7, "a")
			},
			line: `client "old" (producer 7) uses the id that the topic orders had before it was deleted`, nextID: 1000,
		},
		"retry with another timestamp": {
			act: func(c *idClient) { c.produce(c.orders, 7, "a"); c.produce(c.orders, 7, "a", fixture.WithTimestamp(1)) }, nextID: 1000,
		},
		"retry with other records": {
			act: func(c *idClient) {
				c.produce(c.orders, 7, "a")
				c.produce(c.orders, 7, "b")
				c.produce(c.orders, 7, "c")
			},
			line: `a batch of client "old" (producer 7) for orders-0 is not stored: the broker took it for a retry of sequence 0, but it has other records. ` +
				"The client may use a sequence number twice", nextID: 1000,
		},
	} {
		t.Run(name, func(t *testing.T) {
			core, log := observer.New(zap.InfoLevel)
			options := []kafkatest.Option{kafkatest.Topic("orders", 1), kafkatest.Log(zap.New(core))}
			if c.option != nil {
				options = append(options, c.option)
			}
			b := kafkatest.RunT(t, options...)
			client := &idClient{t: t, broker: b, client: newClient(t, b, kgo.ClientID("old"))}
			client.orders = client.request(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse).Topics[0].TopicID
			log.TakeAll()
			c.act(client)
			lines := log.All()
			if len(lines) != min(len(c.line), 1) || len(lines) == 1 && !strings.HasPrefix(lines[0].Message, c.line) {
				t.Errorf("got the log %v, want only %q", lines, c.line)
			}
			if id := client.newProducerID(); id != c.nextID {
				t.Errorf("the next producer got the id %d, want %d", id, c.nextID)
			}
		})
	}
}
