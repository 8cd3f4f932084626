package kafka

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnTimeoutScripts send each request of a producer whose transaction has timed out, before and after KIP-890.
var txnTimeoutScripts = []script{
	{name: "version 1 after a timeout", steps: slices.Concat(timedOutV1, []step{
		sendInTxn(7, "x", to("t-0", by("x", 2, 1).inTxn())), sendInTxn(11, "x", to("t-0", by("x", 2, 1).inTxn())), sendInTxn(11, "x", to("t-1", by("x", 0, 1).inTxn())),
		addTo(0, "x", "x", "t-1"), addTo(3, "x", "x", "t-1"), addOffsets(0, "x", "g"), addOffsets(3, "x", "g"), addOffsets(4, "x", "g"),
		commitInTxn(3, "x", "g", "", offset("t-0", 2)), commitInTxn(4, "x", "g", "", offset("t-0", 2)),
		commitTxn(1, "x", "x"), abortTxn(1, "x", "x"), commitTxn(4, "x", "x"), abortTxn(4, "x", "x"), describeTxns("x"),
		initTxn(4, "x", "again", epochOf("x", 0)), addTo(3, "x", "x in 1", "t-0"), sendInTxn(11, "x", to("t-0", by("x", 0, 1).withEpoch(1).inTxn())),
		commitTxn(4, "x", "x in 1"), awaitTransactionEnd("x"), committed(9, "g", []string{"t-0"}), describeTxns("x"),
	})},
	{name: "version 2 after a timeout", steps: slices.Concat(timedOutV2, []step{
		sendInTxn(12, "x", to("t-0", by("x", 2, 1).inTxn())), sendInTxn(12, "x", to("t-1", by("x", 0, 1).inTxn())),
		commitInTxn(5, "x", "g", "", offset("t-0", 2)), commitInTxn(6, "x", "g", "", offset("t-0", 2)),
		commitTxn(5, "x", "x"), abortTxn(5, "x", "x"), abortTxn(5, "x", "x"), describeTxns("x"),
		abortTxn(5, "x", "x in 1"), awaitTransactionEnd("x"), describeTxns("x"),
	})},
	{name: "version 2 gets its epoch after a timeout", steps: slices.Concat(timedOutV2, []step{
		initTxn(5, "x", "again", epochOf("x", 0)), sendInTxn(12, "x", to("t-0", by("x", 0, 1).withEpoch(1).inTxn())),
		commitTxn(5, "x", "x in 1"), awaitTransactionEnd("x"), committed(9, "g", []string{"t-0"}), describeTxns("x"),
	})},
	{name: "version 2 aborts and then gets its epoch after a timeout", steps: slices.Concat(timedOutV2, []step{
		abortTxn(5, "x", "x"), initTxn(5, "x", "again", epochOf("x", 1)), describeTxns("x"),
	})},
	{name: "a new producer after a timeout", steps: slices.Concat(timedOutV2, []step{
		initTxn(5, "x", "new", nil), abortTxn(5, "x", "x"), initTxn(5, "x", "again", epochOf("x", 0)), describeTxns("x"),
	})},
}

// These steps let a transaction with a batch and an offset time out. Both have to come within the timeout, also on a busy machine.
var (
	timedOutV1 = []step{
		awaitCoordinator(0, "g"), awaitCoordinator(1, "x"), topic("t", 2), awaitTopic("t", "g"), initTxn(4, "x", "x", timeout("x", 5000)),
		addTo(3, "x", "x", "t-0"), sendInTxn(11, "x", to("t-0", by("x", 0, 2).inTxn())), addOffsets(3, "x", "g"), commitInTxn(3, "x", "g", "", offset("t-0", 1)),
		awaitTransactionEnd("x"), describeTxns("x"),
	}
	timedOutV2 = []step{
		awaitCoordinator(0, "g"), awaitCoordinator(1, "x"), topic("t", 2), awaitTopic("t", "g"), initTxn(5, "x", "x", timeout("x", 5000)),
		sendInTxn(12, "x", to("t-0", by("x", 0, 2).inTxn())), commitInTxn(5, "x", "g", "", offset("t-0", 1)),
		awaitTransactionEnd("x"), describeTxns("x"),
	}
)

// addOffsets sends AddOffsetsToTxn for the producer with the name of its transactional id.
func addOffsets(version int16, id, group string) step {
	return retryWhileBusy(request(fmt.Sprintf("AddOffsetsToTxn v%d %q %q", version, id, group), func(s *scriptState) kmsg.Request {
		p := s.producer(id)
		return &kmsg.AddOffsetsToTxnRequest{Version: version, TransactionalID: id, ProducerID: p.id, ProducerEpoch: p.epoch, Group: group}
	}))
}
