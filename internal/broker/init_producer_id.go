package broker

import (
	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// InitProducerId, versions 0 to 5.
//
// Behavior:
//   - A producer id without an epoch is INVALID_REQUEST, and so is the reverse.
//   - Without a transactional id the client gets a new producer id with epoch 0, whatever id and
//     epoch it sends.
//   - With a transactional id it gets the same producer id and the next epoch. That fences an older
//     instance of the producer.
//   - A client that sends its current id and epoch gets the next epoch (KIP-360). If it sends the
//     ones before, it gets the current ones: it has missed a response.
//
// Difference from Apache Kafka: an open transaction is aborted before the response is sent, so the
// error CONCURRENT_TRANSACTIONS never occurs.

func (b *Broker) initProducerID(r *kmsg.InitProducerIDRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.InitProducerIDResponse)
	p, err := b.initProducer(r)
	if err != nil {
		resp.ErrorCode = err.Code
		p = txn.Producer{ID: -1, Epoch: -1}
	}
	resp.ProducerID, resp.ProducerEpoch = p.ID, p.Epoch
	return resp
}

func (b *Broker) initProducer(r *kmsg.InitProducerIDRequest) (txn.Producer, *kerr.Error) {
	if hasID, hasEpoch := r.ProducerID != -1, r.ProducerEpoch != -1; hasID != hasEpoch {
		return txn.Producer{}, kerr.InvalidRequest
	}
	if r.TransactionalID == nil {
		return txn.Producer{ID: b.producerIDs.take()}, nil
	}
	switch timeout := r.TransactionTimeoutMillis; {
	case *r.TransactionalID == "":
		return txn.Producer{}, kerr.InvalidRequest
	case timeout < 1 || int64(timeout) > b.options.Configs.Number("transaction.max.timeout.ms"):
		return txn.Producer{}, kerr.InvalidTransactionTimeout
	}
	var current *txn.Producer
	if r.ProducerID >= 0 { // from version 3 on
		current = &txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}
	}
	p, err := b.txns.init(*r.TransactionalID, current, r.TransactionTimeoutMillis)
	return p, txnError(err, r.Version >= 4)
}
