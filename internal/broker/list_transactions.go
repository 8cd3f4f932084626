package broker

import (
	"regexp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListTransactions, versions 0 to 2 (a minimum duration from 1, a pattern for ids from 2).
//
// A broker lists the transactions that it coordinates.
//
// Difference from Apache Kafka: the pattern uses Go's RE2 syntax, which differs from RE2/J in rare
// character classes.

// txnStates are the states that a filter may have. Here no transaction is ever in a Prepare state.
var txnStates = []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence"}

func (b *Broker) listTransactions(node int32, r *kmsg.ListTransactionsRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ListTransactionsResponse)
	pattern, err := compileIDPattern(r.TransactionalIDPattern)
	if err != nil {
		resp.ErrorCode = kerr.InvalidRegularExpression.Code
		return resp
	}
	for _, s := range r.StateFilters {
		if !slices.Contains(txnStates, s) {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, s)
		}
	}
	resp.TransactionStates = b.txns.list(func(id string, tx *txn.Transaction[txnPartition]) bool {
		return b.checkCoordinator(node, keyOfTxn(id)) == nil &&
			(len(r.StateFilters) == 0 || slices.Contains(r.StateFilters, tx.State.String())) &&
			(len(r.ProducerIDFilters) == 0 || slices.Contains(r.ProducerIDFilters, tx.Producer.ID)) &&
			(r.DurationFilterMillis < 0 || time.Now().UnixMilli()-tx.Started > r.DurationFilterMillis) &&
			pattern.MatchString(id)
	})
	return resp
}

// compileIDPattern returns a pattern that matches whole ids; null and "" match all.
func compileIDPattern(pattern *string) (*regexp.Regexp, error) {
	if pattern == nil || *pattern == "" {
		return regexp.Compile("")
	}
	if _, err := regexp.Compile(*pattern); err != nil { // "a)(b" is valid in the parentheses below
		return nil, err
	}
	return regexp.Compile("^(?:" + *pattern + ")$")
}

func (t *transactions) list(match func(id string, tx *txn.Transaction[txnPartition]) bool) (all []kmsg.ListTransactionsResponseTransactionState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range t.table.IDs() {
		tx := t.table.Lookup(id)
		if !match(id, tx) {
			continue
		}
		s := kmsg.NewListTransactionsResponseTransactionState()
		s.TransactionalID, s.ProducerID, s.TransactionState = id, tx.Producer.ID, tx.State.String()
		all = append(all, s)
	}
	return all
}
