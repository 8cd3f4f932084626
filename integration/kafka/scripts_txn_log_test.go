package kafka

import "github.com/twmb/franz-go/pkg/kmsg"

// txnLogScripts produce in transactions, and read the logs afterwards.
var txnLogScripts = []script{
	{name: "every version of Produce in a transaction", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0"),
		sendInTxn(3, "x", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(4, "x", to("t-0", by("a", 1, 1).inTxn())), sendInTxn(5, "x", to("t-0", by("a", 2, 1).inTxn())),
		sendInTxn(6, "x", to("t-0", by("a", 3, 1).inTxn())), sendInTxn(7, "x", to("t-0", by("a", 4, 1).inTxn())), sendInTxn(8, "x", to("t-0", by("a", 5, 1).inTxn())),
		sendInTxn(9, "x", to("t-0", by("a", 6, 1).inTxn())), sendInTxn(10, "x", to("t-0", by("a", 7, 1).inTxn())), sendInTxn(11, "x", to("t-0", by("a", 8, 1).inTxn())),
		sendInTxn(12, "x", to("t-0", by("a", 9, 1).inTxn())), sendInTxn(13, "x", to("t-0", by("a", 10, 1).inTxn())),
		sendInTxn(13, "x", to("t-0", by("a", 10, 1).inTxn())), sendInTxn(9, "x", to("t-0", by("a", 8, 1).inTxn())), sendInTxn(9, "x", to("t-0", by("a", 12, 1).inTxn())), // a replay is a replay, and a gap a gap
		commitTxn(4, "x", "a"), awaitTransactionEnd("x"), readCommitted(from("t-0", 9)), sendInTxn(13, "x", to("t-0", by("a", 10, 1).inTxn())), describeProducers("t-0"),
	}},
	{name: "a partition that was not added", alone: true, steps: []step{
		awaitCoordinator(1, "x"), topic("t", 3),
		initTxn(4, "x", "a", nil),
		sendInTxn(3, "x", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(9, "x", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(10, "x", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn())),
		addTo(3, "x", "a", "t-1"), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn()), to("t-1", by("a", 0, 1).inTxn())), describeTxns("x"),
		sendInTxn(12, "x", to("t-0", by("a", 0, 1).inTxn())), describeTxns("x"), sendInTxn(3, "x", to("t-0", by("a", 1, 1).inTxn())),
		sendInTxn(12, "x", to("t-2", by("a", 3, 1).inTxn().withEpoch(7))), sendInTxn(12, "x", to("t-7", by("a", 0, 1).inTxn())), describeTxns("x"),
		commitTxn(4, "x", "a"), awaitTransactionEnd("x"), sendInTxn(11, "x", to("t-0", by("a", 2, 1).inTxn())), readCommitted(from("t-0", 0), from("t-1", 0)),
	}},
	{name: "epochs change with every EndTxn", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 2),
		initTxn(5, "x", "a", nil), sendInTxn(12, "x", to("t-0", by("a", 0, 2).inTxn())), describeTxns("x"), sendInTxn(13, "x", to("t-1", by("a", 0, 1).inTxn())), describeTxns("x"),
		commitTxn(5, "x", "a"), awaitTransactionEnd("x"), describeTxns("x"), read(from("t-0", 0)), describeProducers("t-0", "t-1"),
		sendInTxn(12, "x", to("t-0", by("a", 2, 1).inTxn())), sendInTxn(12, "x", to("t-0", by("a", 2, 1).withEpoch(1).inTxn())), sendInTxn(12, "x", to("t-0", by("a", 0, 1).withEpoch(1).inTxn())),
		abortTxn(5, "x", "a in 1"), awaitTransactionEnd("x"), readCommitted(from("t-0", 0)), describeProducers("t-0"),
		sendInTxn(12, "x", to("t-0", by("a", 0, 1).withEpoch(2).inTxn())), sendInTxn(12, "x", to("t-0", by("a", 0, 1).withEpoch(2).inTxn())), commitTxn(3, "x", "a in 2"), awaitTransactionEnd("x"), describeTxns("x"),
		sendInTxn(12, "x", to("t-0", by("a", 1, 1).withEpoch(2).inTxn())), commitTxn(5, "x", "a in 2"), awaitTransactionEnd("x"), describeTxns("x"), readCommitted(from("t-0", 4)),
	}},
	{name: "producers that may not write in a transaction", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), initTxn(4, "other", "b", nil), addTo(3, "x", "a", "t-0"),
		sendInTxn(11, "x", to("t-0", by("b", 0, 1).inTxn())), sendInTxn(11, "nosuch", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(12, "nosuch", to("t-0", by("a", 0, 1).inTxn())), sendInTxn(10, "nosuch", to("t-0", by("a", 0, 1).inTxn())),
		sendInTxn(11, "x", to("t-0", by("a", 0, 1).withEpoch(7).inTxn())), sendInTxn(12, "x", to("t-0", by("a", 0, 1).withEpoch(7).inTxn())), sendInTxn(12, "x", to("t-0", by("b", 0, 1).inTxn())), sendInTxn(12, emptyName, to("t-0", by("a", 0, 1).inTxn())), sendInTxn(9, emptyName, to("t-0", by("a", 0, 1).inTxn())),
		sendInTxn(11, "x", to("t-0", by("a", 4, 1).inTxn())), sendVersion(12, to("t-0", by("a", 0, 1).inTxn())),
		sendInTxn(11, "x", to("t-0", by("a", 0, 1))), // no record of the transaction
		readCommitted(from("t-0", 0)), end("t-0"), describeProducers("t-0"), abortTxn(4, "x", "a"), awaitTransactionEnd("x"), readCommitted(from("t-0", 0)),
	}},
	{name: inventedEpoch, alone: true, steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(5, "x", "a", nil), sendInTxn(12, "x", to("t-0", by("a", 0, 1).inTxn())),
		sendInTxn(12, "x", to("t-0", by("a", 0, 1).withEpoch(1).inTxn())), sendInTxn(11, "x", to("t-0", by("a", 0, 1).withEpoch(1).inTxn())),
		sendInTxn(12, "x", to("t-0", by("a", 1, 1).withEpoch(1).inTxn())),
		describeProducers("t-0"), end("t-0"),
		sendInTxn(12, "x", to("t-0", by("a", 1, 1).inTxn())), commitTxn(5, "x", "a"),
	}},
	{name: "acks in a transaction", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0"), sendInTxnWithAcks(1, to("t-0", by("a", 0, 1).inTxn())), sendInTxnWithAcks(0, to("t-0", by("a", 1, 1).inTxn())), sendInTxnWithAcks(0, to("t-0", by("a", 9, 1).inTxn())),
		commitTxn(4, "x", "a"), awaitTransactionEnd("x"), readCommitted(from("t-0", 0)),
	}},
	{name: "transactions and others mixed", steps: []step{
		awaitCoordinator(1, "x"), awaitCoordinator(1, "y"), topic("t", 1), producer("p"),
		initTxn(4, "x", "a", nil), initTxn(4, "y", "b", nil), addTo(3, "x", "a", "t-0"), addTo(3, "y", "b", "t-0"),
		send("t-0", by("p", 0, 1)), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn())), send("t-0", nonidempotent(1)), sendInTxn(11, "y", to("t-0", by("b", 0, 2).inTxn())), send("t-0", by("p", 1, 1)), sendInTxn(11, "x", to("t-0", by("a", 1, 1).inTxn())),
		readCommitted(from("t-0", 0)), readCommitted(from("t-0", 1)), readCommitted(from("t-0", 2)), readCommitted(from("t-0", 7)), readCommitted(from("t-0", 8)),
		listCommitted(atSpecialTime("t-0", -1)), listCommitted(atSpecialTime("t-0", -2)), listCommitted(atSpecialTime("t-0", -3)), listCommitted(atTime("t-0", 0)), describeProducers("t-0"),
		abortTxn(4, "y", "b"), awaitTransactionEnd("y"), readCommitted(from("t-0", 0)), listCommitted(atSpecialTime("t-0", -1)), // x is still open
		commitTxn(4, "x", "a"), awaitTransactionEnd("x"), readCommitted(from("t-0", 0)), readCommitted(from("t-0", 3)), readCommitted(from("t-0", 5)), readCommitted(from("t-0", 7)), readCommitted(from("t-0", 8)),
		read(from("t-0", 7)), fetchVersion(4, committedReader, from("t-0", 6)), fetchVersion(13, committedReader, from("t-0", 7)), fetchVersion(18, committedReader, from("t-0", 8)), describeProducers("t-0"),
	}},
	{name: "times in transactions", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), send("t-0", nonidempotent(2).withTimes(0, 1000)), addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 2).inTxn().withTimes(2000, 3000))), send("t-0", nonidempotent(1).withTimes(2500)),
		listCommitted(atTime("t-0", 500)), listCommitted(atTime("t-0", 1500)), listCommitted(atTime("t-0", 2500)), listCommitted(atSpecialTime("t-0", -3)), listOffsets(7, atTime("t-0", 1500)), listOffsets(7, atSpecialTime("t-0", -3)),
		abortTxn(4, "x", "a"), awaitTransactionEnd("x"), listCommitted(atTime("t-0", 1500)), listCommitted(atTime("t-0", 2500)), listCommitted(atSpecialTime("t-0", -1)),
	}},
	{name: "trims in transactions", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 2).inTxn())), send("t-0", nonidempotent(2)),
		trim("t-0", 1), readCommitted(from("t-0", 1)), trim("t-0", 3), readCommitted(from("t-0", 3)), listCommitted(atSpecialTime("t-0", -1)), listCommitted(atSpecialTime("t-0", -2)), read(from("t-0", 3)),
		sendInTxn(11, "x", to("t-0", by("a", 2, 1).inTxn())), describeProducers("t-0"), abortTxn(4, "x", "a"), awaitTransactionEnd("x"), readCommitted(from("t-0", 3)), readCommitted(from("t-0", 5)), listCommitted(atSpecialTime("t-0", -1)), describeProducers("t-0"),
		trim("t-0", -1), readCommitted(from("t-0", 6)), listCommitted(atSpecialTime("t-0", -1)),
	}},
	{name: "a Fetch waits in a trimmed transaction", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 3).inTxn())), send("t-0", nonidempotent(1)), trim("t-0", 1),
		sendPending("waiting", fetchVersion(usualFetch, patientCommittedReader, from("t-0", 1))), fetchVersion(usualFetch, patientCommittedReader, from("t-0", 3)), // the second one is in a later batch
		commitTxn(4, "x", "a"), awaitTransactionEnd("x"), responseTo("waiting"),
	}},
	{name: "several transactions are aborted", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil),
		addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn())), abortTxn(4, "x", "a"), awaitTransactionEnd("x"), addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 1, 1).inTxn())), commitTxn(4, "x", "a"), awaitTransactionEnd("x"),
		addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 2, 1).inTxn())), abortTxn(4, "x", "a"), awaitTransactionEnd("x"),
		readCommitted(from("t-0", 0)), readCommitted(from("t-0", 1)), readCommitted(from("t-0", 2)), readCommitted(from("t-0", 4)), readCommitted(from("t-0", 5)), readCommitted(from("t-0", 6)),
		readCommitted(from("t-0", 0).withMaxBytes(1)), fetchVersion(12, changeFetch("read committed, up to 1 byte", func(r *kmsg.FetchRequest) { r.IsolationLevel, r.MaxBytes = 1, 1 }), from("t-0", 2)), readCommitted(from("t-0", 7)),
	}},
	{name: "a topic is deleted in the middle", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1), topic("u", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0", "u-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn()), to("u-0", by("a", 0, 1).inTxn())),
		deleteTopics(6, "t"), awaitDeletion("t", "older"), commitTxn(4, "x", "a"), awaitTransactionEnd("x"), describeTxns("x"), readCommitted(from("u-0", 0)),
	}},
	{name: "a reader of committed records in a session", steps: []step{
		awaitCoordinator(1, "x"), topic("t", 1),
		initTxn(4, "x", "a", nil), addTo(3, "x", "a", "t-0"), sendInTxn(11, "x", to("t-0", by("a", 0, 1).inTxn())),
		on("reader"), beginSession("s", 12, from("t-0", 0)), on(""), continueSessionWith("s", "read committed", 12, func(r *kmsg.FetchRequest) { r.IsolationLevel = 1 }),
		abortTxn(4, "x", "a"), awaitTransactionEnd("x"), continueSessionWith("s", "read committed", 12, func(r *kmsg.FetchRequest) { r.IsolationLevel = 1 }), continueSessionWith("s", "read committed", 12, func(r *kmsg.FetchRequest) { r.IsolationLevel = 1 }),
	}},
}

// sendInTxnWithAcks produces in a transaction with other acks.
func sendInTxnWithAcks(acks int16, deliveries ...delivery) step {
	return produceStep{version: 11, acks: acks, txn: kmsg.StringPtr("x"), deliveries: deliveries}.step()
}
