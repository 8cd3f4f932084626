package broker

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeTransactions, version 0 (KIP-664).

func (b *Broker) describeTransactions(node int32, r *kmsg.DescribeTransactionsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	for _, id := range r.TransactionalIDs {
		state := b.txns.describe(id)
		if err := b.checkCoordinator(node, keyOfTxn(id)); err != nil && id != "" {
			state = kmsg.NewDescribeTransactionsResponseTransactionState()
			state.TransactionalID, state.ErrorCode = id, err.Code
		}
		resp.TransactionStates = append(resp.TransactionStates, state)
	}
	return resp
}

func (t *transactions) describe(id string) kmsg.DescribeTransactionsResponseTransactionState {
	resp := kmsg.NewDescribeTransactionsResponseTransactionState()
	resp.TransactionalID = id
	t.mu.Lock()
	defer t.mu.Unlock()
	switch tx := t.table.Lookup(id); {
	case id == "":
		resp.ErrorCode = kerr.InvalidRequest.Code
	case tx == nil:
		resp.ErrorCode = kerr.TransactionalIDNotFound.Code
	default:
		resp.State, resp.TimeoutMillis, resp.StartTimestamp = tx.State.String(), tx.Timeout, tx.Started
		resp.ProducerID, resp.ProducerEpoch = tx.Producer.ID, tx.Producer.Epoch
		resp.Topics = txnTopics(tx)
	}
	return resp
}

// txnTopics returns the partitions of an open transaction by topic, in order.
func txnTopics(tx *txn.Transaction[txnPartition]) (all []kmsg.DescribeTransactionsResponseTransactionStateTopic) {
	partitions := slices.SortedFunc(slices.Values(tx.Partitions), func(a, b txnPartition) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.number, b.number))
	})
	for _, p := range partitions {
		if n := len(all); n == 0 || all[n-1].Topic != p.topic {
			all = append(all, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.topic})
		}
		last := &all[len(all)-1]
		last.Partitions = append(last.Partitions, p.number)
	}
	return all
}
