package verdict

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// maxPositions limits what is remembered of consumers and transactional ids: the offsets that were fetched or committed last, and
// the times when transactions ended.
const maxPositions = 100_000

// maxMarkers is how many markers of transactions may be between the committed offset of a group and the next record.
const maxMarkers = 2

// Offsets are committed offsets of consumer groups.
type Offsets map[GroupPartition]int64

// A GroupPartition is a partition that a consumer group reads.
type GroupPartition struct {
	Group, Topic string
	Partition    int32
}

// An inputOffset is a consumer group offset that a transaction commits.
type inputOffset struct {
	offset    int64
	first     int64 // of the input
	advances  bool  // the committed offset was lower before
	resumed   bool  // a consumer has read a lower committed offset since
	readAgain bool  // a consumer has fetched the input again
	unless    int64 // connection: if it still fetches, that was another consumer; 0 for none
	skipped   bool  // a later transaction committed this offset before the input was fetched again
	assumed   bool  // see assumeInput
}

// A consumerPartition is a partition that is read over a connection.
type consumerPartition struct {
	connection int64
	topic      string
	partition  int32
}

// A groupClient is a client that has read the committed offsets of a group. There is also one without a client for each group, and
// one without a group for each client.
type groupClient struct{ group, client string }

// A Consumer is a connection over which a client reads.
type Consumer struct {
	Client      string
	Connection  int64
	Uncommitted bool // it also reads the records of transactions that are open or were aborted
}

// A fetchPosition is how far a consumer has read.
type fetchPosition struct {
	Consumer
	end       int64 // the next offset
	offset    int64 // of the last request
	delivered bool  // the client got records for it
	start     fetchStart
}

// A fetchStart is where a consumer began to read, or last went back to.
type fetchStart struct {
	offset      int64
	transaction uint64 // Tracker.lastNumber at that time
}

// WithInput returns the transactions that have input, and are open or failed.
func (t *Tracker) WithInput() (all []*Transaction) {
	add := func(x *Transaction) {
		if len(x.offsets) > 0 && !(x.Ended && !x.Aborted) {
			all = append(all, x)
		}
	}
	for _, x := range t.replaced {
		add(x)
	}
	for _, x := range t.txns {
		add(x)
	}
	return all
}

// CommitsOffsets records that a transaction commits offsets of a consumer group.
func (t *Tracker) CommitsOffsets(by Writer, offsets Offsets, arrived time.Time) {
	x := t.openFor(by, arrived)
	x.forgetAssumed()
	open := t.Uncommitted()
	for p, offset := range offsets {
		if x.commitsOffset(p, offset) {
			continue // a copy of the request, which may arrive after the group has advanced
		}
		first := t.groupOffsets[p]
		in := &inputOffset{offset: offset, first: first, advances: offset > first}
		for _, failed := range open {
			if earlier := failed.offsets[p]; earlier != nil && failed != x && !earlier.readAgain && earlier.offset <= offset {
				in.first = max(in.first, earlier.offset) // the program did not go back
			}
		}
		x.offsets[p] = in
	}
}

// commitOffsets records that a transaction was committed with its offsets. If it did not advance the group, its records may
// be a repetition.
func (t *Tracker) commitOffsets(x *Transaction) {
	t.assumeInputBefore(x)
	if len(x.offsets) == 0 {
		return
	}
	open := slices.DeleteFunc(t.WithInput(), func(o *Transaction) bool { return o == x })
	advances, missing := false, t.markReprocessed(x, open)
	for p, o := range x.offsets {
		advances = advances || o.offset > t.farthest[p]
		if len(t.farthest) < maxPositions || t.farthest[p] > 0 {
			t.farthest[p] = max(t.farthest[p], o.offset)
		}
		before := t.committed[p]
		if before != nil && before != x && x.hasInputOf(before) {
			before.confirmedByOffsets = false // else the program would not have processed its input again
		}
		if before == nil || !x.commit.Arrived.Before(before.commit.Arrived) {
			t.committed[p] = x
			t.setGroupOffset(p, o.offset)
		}
		for _, failed := range open {
			if in := failed.offsets[p]; in != nil && in.offset <= o.offset && !in.readAgain && !in.skipped && !(in.assumed && failed.readAgain()) {
				in.skipped = true
				if failed.estimatedAt != x.number {
					failed.estimate, failed.estimatedAt = failed.estimate+missing, x.number
				}
				if failed.skippedBy == nil {
					failed.skippedBy, failed.lastCommit, failed.needsOverlap = x, before, in.assumed
				}
				if in.assumed {
					in.offset = min(in.first+int64(max(1, missing)), o.offset)
				}
				if failed.output == "" && len(x.Ranges) > 0 {
					failed.output = x.Ranges[0].Topic
				}
			}
		}
	}
	for _, r := range x.Ranges {
		if topic := t.topics[r.Topic]; topic != nil {
			topic.hasInput = true
			if !advances {
				topic.sameInput += r.Records
			}
		}
	}
}

// markReprocessed marks the input of open or failed transactions for which x has the output. It returns the estimate of missingInput.
func (t *Tracker) markReprocessed(x *Transaction, open []*Transaction) int {
	if len(open) == 0 {
		return 0
	}
	missing, kept := t.missingInput(x)
	again := func(failed *Transaction, in *inputOffset) bool { // whether x has the output for the same input
		if in.assumed {
			return failed.Ended && (missing == 0 && !failed.assumedLater || len(x.Ranges) == 0 || failed.retriedBy == x.number)
		}
		return missing == 0 && kept && x.records() > failed.records()
	}
	for _, failed := range open {
		same := !failed.assumedLater && x.hasInputOf(failed)
		for p, in := range failed.offsets {
			o := x.offsets[p]
			if !same && (o == nil || in.offset > o.offset || in.skipped || !again(failed, in)) {
				continue
			}
			switch {
			case in.assumed: // nothing is missing here, but maybe in another partition
				failed.hasOutput = true
				delete(failed.offsets, p)
			case !same && x.hasOnlyNewInput(failed):
				failed.MaybeReprocessed = true
			default:
				in.readAgain = true
			}
		}
	}
	return missing
}

// missingInput estimates how many input records since the committed offsets have no output in x. The committed transaction with the
// fewest records for its input shows how many the program writes at least. kept means that the input begins earlier than it
// seems: the program kept that of transactions that failed, and processed it together with the next records.
func (t *Tracker) missingInput(x *Transaction) (missing int, kept bool) {
	input, records, per := 0, 1, 0
	for p, o := range x.offsets {
		input += int(o.offset - t.offsetBefore(p, o))
	}
	failed := false // the one before, whose input may have been skipped, or which a delayed EndTxn request has split
	early := 0      // records for the same input that a delayed EndTxn request has committed
	for _, o := range t.ended {
		if o == x || o.ID != x.ID {
			continue
		}
		if !o.Aborted && len(o.offsets) > 0 {
			early = 0
		} else if !o.Aborted && o.Abandoned {
			early += o.records()
		}
		if in := o.input(); !failed && !o.Aborted && in > 0 && (per == 0 || o.records()*per < records*in) {
			records, per = o.records(), in
		}
		failed = o.Aborted || o.early != nil && len(o.offsets) == 0
	}
	if records == 0 {
		return 0, input > x.input()
	}
	return max(0, input-(x.records()+x.notStored+early)*max(1, per)/records), input > x.input()
}

// offsetBefore returns the committed offset that o replaces. If the group has none, it returns where its consumer began.
func (t *Tracker) offsetBefore(p GroupPartition, o *inputOffset) int64 {
	before := t.groupOffsets[p]
	if before >= o.offset { // the response to the commit is delayed, and a consumer has read the new offset
		before = o.first
	}
	if before > 0 {
		return before
	}
	for c, at := range t.positions {
		if c.partition == p.Partition && c.topic == p.Topic && at.start.offset <= o.offset && t.readsFor(p.Group, at.Client) {
			before = max(before, at.start.offset)
		}
	}
	return before
}

// hasOnlyNewInput reports whether the input of a transaction begins after that of an earlier one, and it has not written more for
// each record.
func (x *Transaction) hasOnlyNewInput(earlier *Transaction) bool {
	for p, o := range x.offsets {
		if before := earlier.offsets[p]; before != nil && o.first < before.offset {
			return false
		}
	}
	return x.input() > 0 && x.records()*earlier.input() <= earlier.records()*x.input() && earlier.input() > 0
}

// input returns how many records a transaction has processed, apart from those of transactions that failed before.
func (x *Transaction) input() (n int) {
	for _, o := range x.offsets {
		n += int(o.offset - o.first)
	}
	return n
}

// hasInputOf reports whether two transactions commit the same offsets, so that x has the output for the same records. A program
// can process them again without reading them again.
func (x *Transaction) hasInputOf(failed *Transaction) bool {
	if len(x.Ranges) == 0 || len(failed.offsets) == 0 {
		return false
	}
	covers := func(a, b *Transaction) bool {
		for p, o := range a.offsets {
			if o.advances && !b.commitsOffset(p, o.offset) {
				return false
			}
		}
		return true
	}
	return covers(x, failed) && covers(failed, x)
}

func (t *Tracker) setGroupOffset(p GroupPartition, offset int64) {
	if offset <= 0 {
		delete(t.groupOffsets, p)
	} else if _, known := t.groupOffsets[p]; known || len(t.groupOffsets) < maxPositions {
		t.groupOffsets[p] = offset
	}
}

// OffsetsRead records that a client has read the committed offsets of a consumer group. If it is a consumer, and a transaction
// committed exactly these offsets, the client now knows that the transaction succeeded.
func (t *Tracker) OffsetsRead(client string, offsets Offsets, byConsumer bool, now time.Time) {
	for p := range offsets {
		if last := t.committed[p]; byConsumer && last != nil && t.txns[last.ID] != nil {
			t.assumeInput(t.txns[last.ID])
		}
		if len(t.groupClients) < maxPositions {
			t.groupClients[groupClient{"", client}] = struct{}{}
			if byConsumer {
				t.groupClients[groupClient{p.Group, client}] = struct{}{}
				t.groupClients[groupClient{p.Group, ""}] = struct{}{}
			}
		}
	}
	open := t.Uncommitted()
	if byConsumer && len(t.began)+len(open) > 0 && t.readBeyond(offsets) {
		t.takenOver = now
	}
	for p, offset := range offsets {
		t.setGroupOffset(p, offset)
		if !byConsumer {
			continue
		}
		for _, x := range open {
			x.confirmedByOffsets = x.confirmedByOffsets || x.ending > 0 && x.commitsOffset(p, offset)
			if in := x.offsets[p]; in != nil && offset < in.offset {
				in.resumed = true
			}
		}
		if x := t.committed[p]; x != nil && x.commitsOffset(p, offset) {
			x.confirmedByOffsets = true
		}
	}
}

// readBeyond reports whether a consumer has read beyond one of the committed offsets.
func (t *Tracker) readBeyond(offsets Offsets) bool {
	farthest := make(map[consumerPartition]int64) // of all connections
	for c, at := range t.positions {
		c.connection = 0
		farthest[c] = max(farthest[c], at.end)
	}
	for p, offset := range offsets {
		if farthest[consumerPartition{0, p.Topic, p.Partition}] > max(offset, 0) {
			return true
		}
	}
	return false
}

func (x *Transaction) commitsOffset(p GroupPartition, offset int64) bool {
	o := x.offsets[p]
	return o != nil && o.offset == offset
}

// Delivered records that a consumer got records up to the offset end. With a fetch session, it may get the same records again
// without another call of Fetched (KIP-227).
func (t *Tracker) Delivered(connection int64, topic string, partition int32, end int64, open []*Transaction) {
	c := consumerPartition{connection, topic, partition}
	at, known := t.positions[c]
	if !known {
		return
	}
	if at.delivered {
		t.Fetched(at.Consumer, topic, partition, at.offset, open)
		at.start = t.positions[c].start
	}
	at.end, at.delivered = max(at.end, end), true
	t.positions[c] = at
}

// readsFor reports whether a client may be a consumer of a group.
func (t *Tracker) readsFor(group, client string) bool {
	_, known := t.groupClients[groupClient{group, ""}]
	_, reads := t.groupClients[groupClient{group, client}]
	return reads || !known
}

// Fetched records the fetch offset of a consumer. A consumer of the group reads the input of a failed transaction again if it
// fetches from the committed offset, and had got these records before or has looked that offset up. open is the result of WithInput.
func (t *Tracker) Fetched(by Consumer, topic string, partition int32, offset int64, open []*Transaction) {
	c := consumerPartition{by.Connection, topic, partition}
	before, known := t.positions[c]
	earlier := int64(0)
	if !known && len(open) > 0 {
		earlier = t.fetchedBeyond(by.Client, topic, partition, offset)
	}
	if len(t.positions) >= maxPositions {
		clear(t.positions) // most of these connections have ended
	}
	start := before.start
	if !known || offset < before.offset || offset == before.offset && before.delivered {
		start = fetchStart{offset, t.lastNumber}
	}
	t.positions[c] = fetchPosition{Consumer: by, end: offset, offset: offset, start: start}

	for _, x := range open {
		for p, o := range x.offsets {
			if p.Topic != topic || p.Partition != partition || !t.readsFor(p.Group, by.Client) {
				continue
			}
			committed := t.groupOffsets[p]
			if o.unless == by.Connection {
				o.readAgain, o.unless, o.skipped = false, 0, committed >= o.offset
			}
			switch {
			case offset >= o.offset || o.skipped || committed > 0 && (offset < committed || offset > committed+maxMarkers):
			case known && offset < before.end || o.resumed:
				o.readAgain, o.unless = true, 0
			case earlier > 0 && !o.readAgain: // it has probably connected again
				o.readAgain, o.unless = true, earlier
			}
		}
	}
}

// fetchedBeyond returns the connection over which a client has read farthest, if that is beyond offset, else 0.
func (t *Tracker) fetchedBeyond(client, topic string, partition int32, offset int64) (connection int64) {
	for c, at := range t.positions {
		if c.partition == partition && c.topic == topic && at.Client == client && at.end > offset {
			connection, offset = c.connection, at.end
		}
	}
	return connection
}

// readAborted returns the client id of a consumer group's member that may have read records of an aborted transaction as if they were
// committed, or "".
func (t *Tracker) readAborted(topic string) string {
	farthest := make(map[int32]fetchPosition) // by partition, of the consumers that read everything
	for c, at := range t.positions {
		if !at.Uncommitted || c.topic != topic || at.end <= farthest[c.partition].end {
			continue
		}
		if _, inGroup := t.groupClients[groupClient{"", at.Client}]; inGroup {
			farthest[c.partition] = at
		}
	}
	if len(farthest) == 0 {
		return ""
	}
	for _, x := range t.ended {
		for _, r := range x.Ranges {
			if at := farthest[r.Partition]; x.Aborted && r.Topic == topic && at.end > r.First {
				return at.Client
			}
		}
	}
	return ""
}

// Reprocessed reports whether the input of x was processed again: a consumer fetched it again, and the group then committed the
// offsets of x. The new records may have other values.
func (t *Tracker) Reprocessed(x *Transaction) (again bool) {
	again = x.hasOutput
	for p, o := range x.offsets {
		if !o.advances || o.assumed && !o.readAgain && !o.skipped {
			continue
		}
		if !o.readAgain || t.groupOffsets[p] < o.offset {
			return false
		}
		again = true
	}
	return again
}

// wentBack reports whether the program read the input of a failed transaction again. So it writes the records again, maybe with other
// values.
func (x *Transaction) wentBack() bool { return x.hasOutput || x.readAgain() }

// readAgain reports whether a consumer has fetched any of the input again.
func (x *Transaction) readAgain() bool {
	for _, o := range x.offsets {
		if o.readAgain {
			return true
		}
	}
	return false
}

// skippedInput returns the offsets of the input that the group went past without reading it again.
func (x *Transaction) skippedInput() (all []Range) {
	if x.awaitsOverlap() {
		return nil // the numbers alone also fit a program that filters
	}
	for p, o := range x.offsets {
		if o.advances && o.skipped && !o.readAgain {
			all = append(all, Range{Topic: p.Topic, Partition: p.Partition, First: o.first, Last: o.offset - 1, Records: int(o.offset - o.first)})
		}
	}
	slices.SortFunc(all, func(a, b Range) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return all
}

// lostInput returns skippedInput if the transaction wrote no records that a finding could count instead, and if the topic of the
// finding is known.
func (x *Transaction) lostInput() []Range {
	if x.output == "" || len(x.Ranges) > 0 {
		return nil
	}
	return x.skippedInput()
}

// deleteInput forgets the offsets in a topic that was deleted.
func (t *Tracker) deleteInput(topic string) {
	maps.DeleteFunc(t.committed, func(p GroupPartition, _ *Transaction) bool { return p.Topic == topic })
	maps.DeleteFunc(t.groupOffsets, func(p GroupPartition, _ int64) bool { return p.Topic == topic })
	maps.DeleteFunc(t.farthest, func(p GroupPartition, _ int64) bool { return p.Topic == topic })
	maps.DeleteFunc(t.positions, func(c consumerPartition, _ fetchPosition) bool { return c.topic == topic })
}
