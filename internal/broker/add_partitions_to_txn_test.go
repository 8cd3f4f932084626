package broker

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAddPartitionsToTxn(t *testing.T) {
	verify := func(r *kmsg.AddPartitionsToTxnRequest) { r.Transactions[0].VerifyOnly = true }
	for _, tt := range []struct {
		name       string
		id         string
		epoch      int16
		version    int16
		partitions []int32
		edit       func(r *kmsg.AddPartitionsToTxnRequest)
		want       []string
	}{
		{"missing partition", "tx", 1, 4, []int32{0, 7}, nil, []string{"OPERATION_NOT_ATTEMPTED", "UNKNOWN_TOPIC_OR_PARTITION"}},
		{"old epoch", "tx", 0, 4, []int32{0}, nil, []string{"PRODUCER_FENCED"}},
		{"old epoch, version 1", "tx", 0, 1, []int32{0}, nil, []string{invalidEpoch}},
		{"unknown transactional id", "other", 1, 4, []int32{0}, nil, []string{"INVALID_PRODUCER_ID_MAPPING"}},
		{"empty transactional id", "", 1, 4, []int32{0}, nil, []string{"INVALID_REQUEST"}},
		{"verify only", "tx", 1, 4, []int32{0}, verify, []string{"TRANSACTION_ABORTABLE"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b, c := startWithTopics(t, "orders")
			c.initTxnProducer()
			p := c.initTxnProducer() // epoch 1
			req := addPartitionsToTxnRequest(tt.id, txn.Producer{ID: p.ID, Epoch: tt.epoch}, tt.version, "orders", tt.partitions...)
			if tt.edit != nil {
				tt.edit(req)
			}
			want(t, "errors", c.addPartitionsToTxn(req), tt.want)
			want(t, "state", b.txns.table.Lookup("tx").State, txn.Empty)
		})
	}
}
