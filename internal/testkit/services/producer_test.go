package services

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A producer is idempotent, and has one request in flight.
type producer struct {
	*client
	txnID *string // nil without transactions

	key []byte // of the next records

	id        int64
	epoch     int16
	sequences map[string]int32
	isBusy    bool
	idle      signal
	isOpen    bool // a transaction
}

func (c *client) newProducer(txnID *string) *producer {
	req := simtest.InitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = txnID, 60_000
	resp, err := c.request(req)
	if err != nil {
		c.logf("init: %v", err)
		c.exit(1)
	}
	r := resp.(*kmsg.InitProducerIDResponse)
	return &producer{client: c, txnID: txnID, id: r.ProducerID, epoch: r.ProducerEpoch, sequences: map[string]int32{}}
}

const transactionalBit = 0x10

func (p *producer) produce(topic string, value []byte, headers ...kmsg.Header) error {
	p.waitUntil(&p.idle, func() bool { return !p.isBusy })
	p.isBusy = true
	err := p.write(p.world.topic(topic), value, headers...)
	p.isBusy = false
	p.idle.notify()
	return err
}

func (p *producer) write(topic string, value []byte, headers ...kmsg.Header) error {
	options := []fixture.BatchOption{fixture.WithProducer(p.id, p.epoch, p.sequences[topic])}
	if p.txnID != nil {
		options = append(options, fixture.WithAttributes(transactionalBit))
		topics := []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}
		if _, err := p.request(&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: *p.txnID, ProducerID: p.id, ProducerEpoch: p.epoch, Topics: topics}); err != nil {
			return err
		}
		p.isOpen = true
	}
	req := simtest.ProduceRequest(topic, 9, -1, map[int32][]byte{0: fixture.NewBatch([]kmsg.Record{{Key: p.key, Value: value, Headers: headers}}, options...)})
	req.TransactionID = p.txnID
	_, err := p.request(req)
	if err == nil {
		p.sequences[topic]++
	}
	return err
}

// commit ends the transaction with the offsets of a consumer.
func (p *producer) commit(c *consumer, all offsets) error {
	if _, err := p.request(&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: *p.txnID, ProducerID: p.id, ProducerEpoch: p.epoch, Group: c.group}); err != nil {
		return err
	}
	p.isOpen = true
	topic := kmsg.TxnOffsetCommitRequestTopic{Topic: p.world.topic(c.input())}
	for _, partition := range slices.Sorted(maps.Keys(all)) {
		topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: partition, Offset: all[partition], LeaderEpoch: -1})
	}
	if _, err := p.request(&kmsg.TxnOffsetCommitRequest{
		Version: 3, TransactionalID: *p.txnID, ProducerID: p.id, ProducerEpoch: p.epoch, Group: c.group, Generation: c.generation, MemberID: c.member,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{topic},
	}); err != nil {
		return err
	}
	return p.end(true)
}

func (p *producer) end(commit bool) error {
	if !p.isOpen {
		return nil
	}
	p.isOpen = false
	_, err := p.request(&kmsg.EndTxnRequest{Version: 3, TransactionalID: *p.txnID, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit})
	return err
}
