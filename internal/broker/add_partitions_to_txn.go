package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AddPartitionsToTxn, versions 0 to 5 (several transactions in one request from 4).
//
// Behavior:
//   - It adds all partitions of a transaction or none. If one does not exist, the others get
//     OPERATION_NOT_ATTEMPTED.
//   - Kafka's brokers use versions 4 and 5 among themselves. Here clients may, too, and any broker
//     serves them.

func (b *Broker) addPartitionsToTxn(r *kmsg.AddPartitionsToTxnRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
	if r.Version < 4 {
		p := txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}
		resp.Topics = b.addTxnPartitions(r.TransactionalID, p, r.Topics, r.Version, false)
		return resp
	}
	for _, req := range r.Transactions {
		var topics []kmsg.AddPartitionsToTxnRequestTopic
		for _, t := range req.Topics {
			topics = append(topics, kmsg.AddPartitionsToTxnRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		p := txn.Producer{ID: req.ProducerID, Epoch: req.ProducerEpoch}
		tx := kmsg.NewAddPartitionsToTxnResponseTransaction()
		tx.TransactionalID = req.TransactionalID
		for _, t := range b.addTxnPartitions(req.TransactionalID, p, topics, r.Version, req.VerifyOnly) {
			converted := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				converted.Partitions = append(converted.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition(p))
			}
			tx.Topics = append(tx.Topics, converted)
		}
		resp.Transactions = append(resp.Transactions, tx)
	}
	return resp
}

// addTxnPartitions adds partitions to one transaction, or with verifyOnly checks that they were added.
func (b *Broker) addTxnPartitions(id string, p txn.Producer, topics []kmsg.AddPartitionsToTxnRequestTopic, version int16, verifyOnly bool) (resp []kmsg.AddPartitionsToTxnResponseTopic) {
	var partitions []txnPartition
	missing := false
	for _, req := range topics {
		t := b.topicByName(req.Topic)
		entry := kmsg.AddPartitionsToTxnResponseTopic{Topic: req.Topic}
		for _, n := range req.Partitions {
			result := kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: n}
			if partition := t.partition(n); partition != nil {
				partitions = append(partitions, txnPartition{req.Topic, n, partition})
			} else {
				result.ErrorCode = kerr.UnknownTopicOrPartition.Code
				missing = true
			}
			entry.Partitions = append(entry.Partitions, result)
		}
		resp = append(resp, entry)
	}
	var err *kerr.Error
	switch {
	case id == "":
		err = kerr.InvalidRequest
	case missing:
		err = kerr.OperationNotAttempted
	case verifyOnly:
		err = txnError(b.txns.verify(id, p, partitions), true)
	default:
		err = txnError(b.txns.add(id, p, partitions), version >= 2)
	}
	if err != nil {
		for i := range resp {
			for j := range resp[i].Partitions {
				if result := &resp[i].Partitions[j]; result.ErrorCode == 0 {
					result.ErrorCode = err.Code
				}
			}
		}
	}
	return resp
}
