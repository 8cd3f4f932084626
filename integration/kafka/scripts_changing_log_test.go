package kafka

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// uncleanElectionScript cuts the topic "on" by its config, and "off" with ElectLeaders. The lost tail of "on" has a batch of an
// idempotent producer, the marker of one transaction, and the beginning of another.
func uncleanElectionScript(c *threeBrokers) script {
	after := func(epoch int32, offset int64) fetched {
		return from("on-0", offset).with(fmt.Sprint("after epoch ", epoch), func(p *kmsg.FetchRequestTopicPartition) { p.LastFetchedEpoch = epoch })
	}
	return script{name: "unclean election", steps: slices.Concat(
		c.longTransactions("x", "y"),
		[]step{
			c.at(1), producer("p", "q"),
			replicated("on", "unclean.leader.election.enable=true"), replicated("off", "unclean.leader.election.enable=false"),
			send("on-0", by("p", 0, 3)), sendInTxn(12, "x", to("on-0", by("x", 0, 2).inTxn())), send("off-0", nonidempotent(5)),
			c.at(2), untilText("HighWatermark=5", read(from("on-0", 5))), untilText("HighWatermark=5", read(from("off-0", 5))),

			c.running(2, false, 2), c.atCoordinator("y"), c.atCoordinator("x"), commitTxn(5, "x", "x"), awaitTransactionEnd("x"), c.at(1),
			send("on-0", by("p", 3, 2).withTimes(50, 51)), send("on-0", by("q", 0, 1)), sendInTxn(12, "y", to("on-0", by("y", 0, 1).inTxn())),
			sendAcks(1, to("off-0", nonidempotent(5))), readCommitted(from("on-0", 0)), repeatable(describeProducers("on-0")),

			c.running(1, false, 1), repeatable(metadata(12, "on", "off")), elect(2, 1, "off-0"),

			c.running(2, true, 2), c.at(2), untilText("Leader=2", repeatable(metadata(12, "on", "off"))),
			whileText("NOT_LEADER", end("on-0")), listOffsets(7, atSpecialTime("on-0", -3)), repeatable(describeProducers("on-0")),
			read(from("on-0", 0)), readCommitted(from("on-0", 0)), read(from("on-0", 10)), read(after(0, 10)), read(after(0, 5)),
			epochEnd(4, "on-0", 0, -1), epochEnd(4, "on-0", 1, -1), epochEnd(4, "on-0", 2, -1), epochEnd(4, "on-0", 0, 0),
			repeatable(send("on-0", by("p", 5, 1))), send("on-0", by("p", 0, 3)), send("on-0", by("p", 3, 2)), send("on-0", nonidempotent(5)),
			read(after(0, 10)), read(from("on-0", 10)), epochEnd(4, "on-0", 0, -1),

			end("off-0"), send("off-0", nonidempotent(1)), read(from("off-0", 0)), topicPartitions(10, nil, "off"),
			elect(2, 0, "off-0"), elect(2, 1, "off-0", "on-0"), whileText("NOT_LEADER", end("off-0")), repeatable(metadata(12, "off")),
			epochEnd(4, "off-0", 0, -1), read(from("off-0", 0)),

			c.running(1, true, 3), c.at(1), untilText("HighWatermark=12", read(from("on-0", 7))), c.at(3),
		},
	)}
}

// minInSyncScript writes with acks=1 while one of the two replicas is down that min.insync.replicas asks for. The follower catches up
// the first time. The second time it is elected (KIP-966). The topic "lowered" gets a minimum of 1 in between.
func minInSyncScript(c *threeBrokers) script {
	c.stopsCleanly = true
	describe := topicPartitions(10, nil, "t")
	noticed := notCompared(untilText("NOT_ENOUGH_REPLICAS\t", send("probe-0", nonidempotent(1)))) // a leader learns of the ISR later than Metadata shows it
	return script{name: "too few replicas in sync", steps: slices.Concat(
		c.longTransactions("x"),
		[]step{
			c.at(1), replicated("t", "min.insync.replicas=2", "unclean.leader.election.enable=false"),
			replicated("lowered", "min.insync.replicas=2"), replicated("probe", "min.insync.replicas=2"),
			send("t-0", nonidempotent(2)), sendInTxn(12, "x", to("t-0", by("x", 0, 1).inTxn())), c.at(2), untilText("HighWatermark=3", read(from("t-0", 3))),

			c.running(2, false, 2), c.at(1), noticed, untilText("ISR=[1]", describe), repeatable(send("t-0", nonidempotent(1))),
			sendAcks(1, to("t-0", nonidempotent(2).withTimes(50, 51))), sendAcks(1, to("lowered-0", nonidempotent(1))),
			read(from("t-0", 2)), read(from("t-0", 3)), read(from("t-0", 5)), read(from("t-0", 6)), readCommitted(from("t-0", 2)),
			end("t-0"), listOffsets(7, atTime("t-0", 50)), listOffsets(7, atSpecialTime("t-0", -3)), epochEnd(4, "t-0", 0, -1), trim("t-0", 4),
			end("lowered-0"), notCompared(alter("lowered", set("min.insync.replicas", "1"))), awaitConfig("lowered", "min.insync.replicas", "1"),
			sendAcks(1, to("lowered-0", nonidempotent(1))), untilText("Offset=2", end("lowered-0")),

			c.running(1, false, 1), describe, c.running(1, true, 2), c.at(1), untilText("LeaderEpoch=2", describe),
			whileText("_LEADER", listOffsets(7, atSpecialTime("t-0", -1).withLeaderEpoch(2))), listOffsets(4, atSpecialTime("t-0", -1)), listOffsets(7, atTime("t-0", 0)), listOffsets(7, atTime("t-0", 50)), start("t-0"),
			c.running(2, true, 3), c.at(2), untilText("HighWatermark=5", read(from("t-0", 3))), c.at(1), end("t-0"), describe,

			c.running(2, false, 2), c.at(1), noticed, untilText("ISR=[1]", describe), sendAcks(1, to("t-0", nonidempotent(1))),
			c.atCoordinator("x"), commitTxn(5, "x", "x"), c.at(1), readCommitted(from("t-0", 2)),
			c.running(1, false, 1), c.running(2, true, 2), c.at(2), untilText("LeaderID=2", describe), whileText("NOT_LEADER", read(from("t-0", 5))),
			c.running(1, true, 3), c.at(2), untilText("LastStableOffset=6", repeatable(readCommitted(from("t-0", 3)))), c.at(3),
		},
	)}
}

// compactionScript compacts three times. An open transaction ends each part that is compacted. Its batch is later than segment.ms, so
// Kafka begins a segment with it.
func compactionScript(c *threeBrokers) script {
	inTxn := func(id string, b batch) step { return sendInTxn(12, id, to("t-0", b.inTxn())) }
	finish := func(id, producer string, commit bool) []step {
		return []step{c.atCoordinator(id), endTxn(5, id, producer, commit), awaitTransactionEnd(id), c.at(1)}
	}
	open := func(epoch int16, key string) step {
		return inTxn("z", keyed("z", 0, key).withEpoch(epoch).withTimes((baseAge + time.Duration(epoch+1)*15*time.Minute).Milliseconds()))
	}
	all := repeatable(readCommitted(from("t-0", 0)))
	return script{name: "compaction", steps: slices.Concat(
		c.longTransactions("x", "y", "z"),
		[]step{
			c.at(1), producer("p", "q"), replicated("t", "segment.ms=600000", "delete.retention.ms=0", "min.cleanable.dirty.ratio=0"),
			send("t-0", keyed("", -1, "a b")),                                      // 0: is removed
			send("t-0", keyed("p", 0, "a c d e b")),                                // 2: gets gaps, also at both ends
			send("t-0", keyed("", -1, "f d f g").withCodec(fixture.Gzip)),          // 7: stays compressed
			send("t-0", keyed("q", 0, "a b")),                                      // 11: is emptied, because it is the last of its producer
			send("t-0", keyed("p", 5, "a -g h")), inTxn("x", keyed("x", 0, "c i")), // 13: has a tombstone; 16: is aborted
		}, finish("x", "x", false), // 18
		[]step{inTxn("y", keyed("y", 0, "h j"))}, finish("y", "y", true), // 19, 21
		[]step{inTxn("y", keyed("y", 0, "k").withEpoch(1))}, finish("y", "y in 1", true), // 22: is removed, 23
		[]step{
			send("t-0", keyed("", -1, "b k")), send("t-0", keyed("", -1, "-e")), open(0, "a"), // 24, 26, 27
			notCompared(alter("t", set("cleanup.policy", "compact"))), awaitConfig("t", "cleanup.policy", "compact"),
			c.compactNow("t"), whileText("Batches[0]", all),
			start("t-0"), end("t-0"), read(from("t-0", 6).withMaxBytes(1)), repeatable(readCommitted(from("t-0", 22))),
			listOffsets(7, atTime("t-0", 0)), listOffsets(7, atTime("t-0", 3)), listOffsets(7, atSpecialTime("t-0", -3)),
			repeatable(describeProducers("t-0")), send("t-0", keyed("q", 0, "a b")),
		}, finish("z", "z", true),
		[]step{open(1, "l"), c.compactNow("t"), whileText("Batches[26]", all)}, finish("z", "z in 1", false),
		[]step{open(2, "m"), c.compactNow("t"), untilText("Batches[30]", all), send("t-0", keyed("q", 2, "n")), c.at(3)},
	)}
}

// longTransactions gets a producer for each transactional id, with the same name.
func (c *threeBrokers) longTransactions(ids ...string) (steps []step) {
	for _, id := range ids {
		steps = append(steps, c.atCoordinator(id), notCompared(whileText("COORDINATOR", initTxn(5, id, id, timeout(id, 900_000)))))
	}
	return steps
}

// keyed returns a batch with a record for each key. A minus before a key makes it a tombstone.
func keyed(producer string, first int32, keys string) batch {
	all := strings.Fields(keys)
	return by(producer, first, len(all)).withRecords("keys "+keys, func(i int, r *kmsg.Record) {
		key, tombstone := strings.CutPrefix(all[i], "-")
		if r.Key = []byte(key); tombstone {
			r.Value = nil
		}
		r.Length = int32(len(r.AppendTo(nil)) - 1)
	})
}
