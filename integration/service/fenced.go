package main

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func init() { designs["txn-renews"] = renewProducer }

// renewProducer writes each invoice in a transaction with its offset. If its producer is fenced, it makes a new one and seeks back.
// With the bug reads-on it does not seek, as if another instance had got the partition.
func renewProducer() {
	producer := newTxnProducer()
	consumer := newClient(consumerOptions(), kgo.DisableAutoCommit())
	for {
		for r := range consumer.PollRecords(ctx, 1).RecordsAll() {
			err := invoiceInTransaction(producer, consumer, r)
			if !errors.Is(err, kerr.ProducerFenced) && !errors.Is(err, kerr.InvalidProducerEpoch) {
				check(err)
				continue
			}
			producer.Close()
			producer = newTxnProducer()
			if bug != "reads-on" {
				consumer.SetOffsets(map[string]map[int32]kgo.EpochOffset{r.Topic: {r.Partition: {Epoch: -1, Offset: r.Offset}}})
			}
		}
	}
}

// newTxnProducer returns a producer with version 1 of transactions, whose requests sendOffset has.
func newTxnProducer() *kgo.Client {
	producer := newClient(producerOptions(), append(transactionOptions(), kgo.MaxVersions(kversion.V3_7_0()))...)
	_, _, err := producer.ProducerID(ctx) // aborts the transaction of an earlier process
	check(err)
	return producer
}

func invoiceInTransaction(producer, consumer *kgo.Client, r *kgo.Record) error {
	check(producer.BeginTransaction())
	if err := producer.ProduceSync(ctx, invoice(orderOf(r).ID)).FirstErr(); err != nil {
		return err
	}
	if err := sendOffset(producer, consumer, r); err != nil {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TryCommit)
}

// sendOffset sends the requests itself, because franz-go commits offsets in a transaction only for a client that also consumes.
func sendOffset(producer, consumer *kgo.Client, r *kgo.Record) error {
	id, epoch, err := producer.ProducerID(ctx)
	check(err)
	add := kmsg.AddOffsetsToTxnRequest{TransactionalID: name("billing"), ProducerID: id, ProducerEpoch: epoch, Group: name("billing")}
	added, err := add.RequestWith(ctx, producer)
	check(err)
	if added.ErrorCode != 0 {
		return kerr.ErrorForCode(added.ErrorCode)
	}
	commit := kmsg.TxnOffsetCommitRequest{TransactionalID: add.TransactionalID, ProducerID: id, ProducerEpoch: epoch, Group: add.Group}
	commit.MemberID, commit.Generation = consumer.GroupMetadata()
	offset := kmsg.TxnOffsetCommitRequestTopicPartition{Partition: r.Partition, Offset: r.Offset + 1, LeaderEpoch: -1}
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: r.Topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{offset}}}
	committed, err := commit.RequestWith(ctx, producer)
	check(err)
	return kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode)
}
