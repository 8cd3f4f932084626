package broker

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTxnOffsetCommit(t *testing.T) {
	for commit, offset := range map[bool]int64{true: 5, false: -1} {
		t.Run(fmt.Sprint("commit=", commit), func(t *testing.T) {
			b, c := startWithTopics(t, "orders")
			p := c.initTxnProducer()
			c.do(addOffsetsToTxnRequest(p, "g"))
			c.do(c.txnOffsetCommitRequest("tx", p, 3, "g", "orders", 5))
			want(t, "offset while it is open", fetchedOffsets(c.do(c.offsetFetchRequest(7, "g", "orders", 0))), []int64{-1})
			c.endTxn(p, commit)
			want(t, "offset after the end", fetchedOffsets(c.do(c.offsetFetchRequest(7, "g", "orders", 0))), []int64{offset})
			want(t, "memory", b.memory.used.Load(), 0)
		})
	}
	for _, tt := range []struct {
		name    string
		version int16
		id      string
		epoch   int16
		want    string
	}{
		{"group not added, version 3", 3, "tx", 1, "INVALID_TXN_STATE"},
		{"group not added, version 4", 4, "tx", 1, "TRANSACTION_ABORTABLE"},
		{"group not added, version 5", 5, "tx", 1, "NONE"},
		{"old epoch", 5, "tx", 0, invalidEpoch},
		{"unknown transactional id", 5, "other", 1, "INVALID_PRODUCER_ID_MAPPING"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			c.initTxnProducer()
			p := txn.Producer{ID: c.initTxnProducer().ID, Epoch: tt.epoch}
			r := c.do(c.txnOffsetCommitRequest(tt.id, p, tt.version, "g", "orders", 5)).(*kmsg.TxnOffsetCommitResponse)
			wantCode(t, r.Topics[0].Partitions[0].ErrorCode, tt.want)
		})
	}
}
