package broker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestExpireTransaction(t *testing.T) {
	b, c := startWithTopics(t, "a")
	p := c.initTxnProducer()
	want(t, "without a transaction", b.ExpireTransaction("tx"), false)
	want(t, "error of Produce", c.produceTxn(p, "a", 0, 1), "NONE")
	want(t, "with a transaction", b.ExpireTransaction("tx"), true)
	want(t, "last stable offset", c.fetchCommitted("a", 0).Stable, 2)
	wantCode(t, c.do(endTxnRequest(p, 5, true)).(*kmsg.EndTxnResponse).ErrorCode, "INVALID_TXN_STATE") // as after a timeout in Kafka
}

func TestExpireProducersKeepsTransactions(t *testing.T) {
	b, c := startWithTopics(t, "a")
	p := c.initTxnProducer()
	c.mustProduce("a", 0, producerBatch(7, 0, 0, 1))
	want(t, "error of Produce", c.produceTxn(p, "a", 0, 1), "NONE")
	want(t, "error", b.ExpireProducers("a"), nil)
	known := c.describeProducers("a", 0).ActiveProducers
	if len(known) != 1 || known[0].ProducerID != p.ID {
		t.Errorf("the partition knows %v, want only producer %d", known, p.ID)
	}
	want(t, "offset of a batch with any sequence", c.mustProduce("a", 0, producerBatch(7, 0, 9, 1)), 2)
}
