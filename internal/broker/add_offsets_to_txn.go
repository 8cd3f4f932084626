package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AddOffsetsToTxn, versions 0 to 4.
//
// It adds a group's partition of __consumer_offsets to a transaction.

func (b *Broker) addOffsetsToTxn(r *kmsg.AddOffsetsToTxnRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.AddOffsetsToTxnResponse)
	err := kerr.InvalidRequest
	if r.TransactionalID != "" {
		p := txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}
		err = txnError(b.txns.add(r.TransactionalID, p, []txnPartition{offsetsPartition(r.Group)}), r.Version >= 2)
	}
	if err != nil {
		resp.ErrorCode = err.Code
	}
	return resp
}

// offsetsPartition returns the partition of __consumer_offsets that Kafka uses for a group. The
// group coordinator stores the offsets, so the field partition stays nil.
func offsetsPartition(group string) txnPartition {
	k := keyOfGroup(group)
	return txnPartition{topic: k.topic, number: k.partition()}
}
