package simulation

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A producerID identifies an idempotent producer.
type producerID struct {
	id    int64
	epoch int16
}

// noProducerID is the producer id of a client without idempotence.
var noProducerID = producerID{-1, -1}

// request returns the Produce request that carries deliveries, one for each partition. They
// are recorded by its TimeoutMillis.
func (t *truth) request(c *clientPlan, all []*delivery) *kmsg.ProduceRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last++
	t.deliveries[t.last] = all
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = c.version, all[0].acks, t.last
	if a := all[0].txnAttempt; a != nil {
		req.TransactionID = &a.id
	}
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = topicName
	for _, d := range all {
		d.request, d.sent, d.base = t.last, time.Now(), -1
		for _, i := range d.intents {
			i.deliveries = append(i.deliveries, d)
		}
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = d.partition, d.encode(c)
		topic.Partitions = append(topic.Partitions, p)
	}
	req.Topics = append(req.Topics, topic)
	return req
}

// codecs are those that need little memory for a small batch.
var codecs = []kafkatest.Codec{kafkatest.Uncompressed, kafkatest.Snappy, kafkatest.XerialSnappy}

// encode returns the record batch of a delivery.
func (d *delivery) encode(c *clientPlan) []byte {
	records := make([]kmsg.Record, len(d.intents))
	for n, i := range d.intents {
		records[n].TimestampDelta64, records[n].Value = d.times[n]-d.times[0], []byte(i.value)
		if i.key != "" {
			records[n].Key = []byte(i.key)
		}
		if c.rewrites {
			records[n].Value = fmt.Append(nil, i.value, " ", d.version)
		}
		if c.identifies {
			records[n].Headers = []kmsg.Header{{Key: "id", Value: []byte(i.name)}}
		}
		if c.padding > 0 {
			records[n].Headers = append(records[n].Headers, kmsg.Header{Key: "padding", Value: make([]byte, c.padding)})
		}
	}
	codec := kafkatest.Uncompressed
	if c.compresses {
		codec = codecs[int(d.request)%len(codecs)]
	}
	return kafkatest.NewBatch(records, kafkatest.WithCodec(codec), kafkatest.WithProducer(d.by.id, d.by.epoch, d.sequence), func(b *kmsg.RecordBatch) {
		b.FirstTimestamp, b.MaxTimestamp = d.times[0], slices.Max(d.times)
		if d.txnAttempt != nil {
			b.Attributes |= 1 << 4 // transactional
		}
	})
}
