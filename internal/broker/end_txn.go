package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// EndTxn, versions 0 to 5 (from 5 on, each end returns the next epoch, KIP-890).
//
// Difference from Apache Kafka: the markers are in the logs when the response is sent. Kafka writes
// them a moment later.

func (b *Broker) endTxn(r *kmsg.EndTxnRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.EndTxnResponse)
	p, err := txn.Producer{ID: -1, Epoch: -1}, kerr.InvalidRequest
	if r.TransactionalID != "" {
		var endErr error
		p, endErr = b.txns.end(r.TransactionalID, txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}, r.Commit, r.Version >= 5)
		err = txnError(endErr, r.Version >= 2)
	}
	if err != nil {
		resp.ErrorCode = err.Code
	}
	resp.ProducerID, resp.ProducerEpoch = p.ID, p.Epoch
	return resp
}
