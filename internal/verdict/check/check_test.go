package check

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

type example struct {
	name, want string
	play       func(s *story)
}

var producerExamples = []example{
	{"a lost response and an idempotent retry", "", func(s *story) { s.idempotent(); s.retry(s.send("a b", lost)) }},
	{"the retry comes after a long backoff", "", func(s *story) {
		s.idempotent()
		d := s.send("k=a", lost)
		s.wait(1000)
		s.send("l=b")
		s.wait(1000)
		s.retry(d)
	}},
	{"a lost response and a plain retry", "2 duplicated", func(s *story) { s.retry(s.send("a b", lost)) }},
	{"a lost response and a new record", "1 probably_duplicated", func(s *story) { s.send("a", lost); s.send("a") }},
	{"a lost response", "1 unconfirmed", func(s *story) { s.send("a", lost) }},
	{"a lost response, while the client runs", "pending 1", func(s *story) { s.send("a", lost); s.Ended = false }},
	{"a lost response, after the verdict was asked for", "", func(s *story) { s.Asked, s.Ended = s.now, false; s.send("a", lost) }},
	{"a rejected record", "1 missing", func(s *story) { s.send("a", before, failed(invalidRecord)) }},
	{"a rejected record and its retry", "", func(s *story) { s.retry(s.send("a", before, failed(notLeader))) }},
	{"a rejected record and an equal one", "doubt 1 replaced", func(s *story) { s.send("a", before, failed(notLeader)); s.send("a") }},
	{"a sequence number is used twice", "1 falsely_acknowledged, 1 unconfirmed", func(s *story) {
		s.idempotent()
		first := s.send("a", failed(invalidRecord))
		first.Records = newStory().send("b").Records
		s.retry(first)
	}},
	{"a gap in the sequence numbers", "doubt 2 sequence_gap", func(s *story) { s.idempotent(); s.send("a b"); s.skip(2) }},
	{"a gap, and the right count", "", func(s *story) { s.idempotent(); s.send("a"); s.skip(1); s.send("b"); s.expect(3) }},
	{"a gap at the first record", "doubt 1 sequence_gap", func(s *story) { s.idempotent(); s.NewProducers = map[int64]bool{0: true}; s.skip(1) }},
	{"a producer from before the history", "", func(s *story) { s.idempotent(); s.skip(100) }},
	{"out of order behind a rejected batch", "1 missing", func(s *story) { s.idempotent(); s.send("a"); s.send("b", before, failed(invalidRecord)); s.skip(0) }},
	{"a batch overtakes another", "", func(s *story) {
		s.idempotent()
		s.send("a")
		s.sequence = 2
		early := s.send("c", before, failed(outOfOrder))
		s.sequence = 1
		s.send("b")
		s.retry(early)
	}},
	{"three ticks, one rejected and retried", "doubt 2 equal_records, doubt 1 replaced", func(s *story) {
		s.send("tick")
		s.retry(s.send("tick", before, failed(notLeader)))
		s.send("tick")
	}},
	{"the same with a count", "", func(s *story) {
		s.send("tick")
		s.retry(s.send("tick", before, failed(notLeader)))
		s.send("tick")
		s.expect(3)
	}},
	{"equal records without a fault", "", func(s *story) { s.send("tick"); s.send("tick") }},
	{"equal records from two connections", "doubt 1 equal_records", func(s *story) { s.send("tick"); s.connection++; s.send("tick") }},
	{"one identity twice", "1 duplicated", func(s *story) { s.identity = true; s.send("k=a"); s.send("k=b") }},
	{"a late success", "doubt 1 unheard", func(s *story) { s.send("a", took(200)) }},
	{"a slow success without a fault", "", func(s *story) { s.send("a"); s.Deliveries[0].Responded = s.now.Add(2 * ClientTimeout) }},
	{"an application gives up waiting", "1 probably_duplicated?", func(s *story) {
		s.idempotent()
		s.send("a", took(600))
		s.wait(500)
		s.send("a")
	}},
	{"the same in a topic with equal records on purpose", "doubt 2 equal_records, doubt 1 unheard", func(s *story) {
		s.idempotent()
		s.send("b b")
		s.send("a", took(600))
		s.wait(500)
		s.send("a")
	}},
	{"another value while a record waits", "doubt 1 waited", func(s *story) {
		s.idempotent()
		d := s.send("k=a", lost)
		s.wait(500)
		s.send("k=b")
		s.wait(100)
		s.retry(d)
	}},
	{"a late success, and then a burst of equal records with its timestamp", "doubt 2 equal_records, doubt 1 unheard", func(s *story) {
		d := s.send("tick", took(300))
		s.wait(100)
		s.retry(d)
		s.retry(d)
	}},
	{"a late success among equal records, and a repeat that is lost", "doubt 1 equal_records, doubt 1 replaced, doubt 1 unheard", func(s *story) {
		s.send("b b")
		s.send("k=a", took(200))
		s.send("k=a", before, lost)
	}},
	{"a batch overtakes a lost one, and is sent again with it", "1 duplicated?", func(s *story) {
		first := s.send("k=a", before, lost)
		second := s.send("l=b")
		s.retry(first)
		s.retry(second)
	}},
	{"a batch is on its way when another is rejected, and both are written again", "1 probably_duplicated?", func(s *story) { behindRejected(s, 0) }},
	{"the same after the client has stalled", "doubt 1 equal_records", func(s *story) { behindRejected(s, 200) }},
	{"a batch is lost twice on the connection after a closed one", "doubt 1 replaced", func(s *story) {
		s.retry(s.send("k=a", before, lost))
		lostTwice(s)
	}},
	{"the same without a reason to repeat it", "doubt 2 replaced", lostTwice},
	{"a batch overtakes a lost one, is stored, and is lost again on that connection", "2 duplicated", func(s *story) {
		first := s.send("k=a", lost)
		second := s.send("b", lost)
		s.connection = second.Connection
		s.retry(second, before, lost)
		s.retry(first)
		s.retry(second)
	}},
	{"a stored record comes again with its timestamp, and is rejected", "doubt 1 replaced", func(s *story) {
		s.retry(s.send("k=a"), before, failed(invalidRecord))
	}},
	{"the same with a count of two", "-1 wrong_count, doubt 1 replaced", func(s *story) {
		s.retry(s.send("k=a"), before, failed(invalidRecord))
		s.expect(2)
	}},
	{"an equal record with a later timestamp is rejected", "1 missing", func(s *story) { s.send("k=a"); s.send("k=a", before, failed(invalidRecord)) }},
	{"a retry overtakes", "1 reordered", func(s *story) {
		d := s.send("a", before, failed(notLeader))
		s.send("b")
		s.retry(d)
		s.truth.Ordered = true
	}},
	{"rejected records are merged with a newer one", "", func(s *story) {
		s.identity, s.truth.Ordered = true, true
		s.send("a=1 b=1", before, failed(notLeader))
		s.send("a=1 b=1 c=1")
	}},
	{"a newer record comes between them", "1 reordered", func(s *story) {
		s.identity, s.truth.Ordered = true, true
		s.send("a=1 b=1", before, failed(notLeader))
		s.send("a=1 c=1 b=1")
	}},
	{"the right count refutes a guess", "", func(s *story) { slowTwice(s); s.expect(2) }},
	{"another count does not", "1 probably_duplicated?", func(s *story) { slowTwice(s); s.expect(1) }},
	{"nor the right one if a record is missing", "1 missing, 1 probably_duplicated?", func(s *story) {
		slowTwice(s)
		s.send("b", before, failed(invalidRecord))
		s.expect(2)
	}},
	{"nor if the first copy was never acknowledged", "1 probably_duplicated", func(s *story) { s.send("a", lost); s.send("a"); s.expect(2) }},
	{"too few records", "-1 wrong_count", func(s *story) { s.send("a"); s.expect(2) }},
	{"many equal records are rejected and retried", "doubt 999 equal_records, doubt 1000 replaced", func(s *story) {
		for range 5 * maxOpen {
			s.retry(s.send("tick", before, failed(notLeader)))
		}
	}},
	{"many equal records, and the last ones are lost", "300 missing", func(s *story) {
		s.send("tick")
		for range 300 {
			s.send("tick", before, failed(notLeader))
			s.Deliveries[len(s.Deliveries)-1].Responded = s.now.Add(ClientTimeout)
			s.now = s.Deliveries[0].Arrived
		}
	}},
}

var transactionExamples = []example{
	{"a commit is lost", "1 commit_unconfirmed", func(s *story) { s.begin(); s.send("k=a"); s.commit(0, lost) }},
	{"a commit is lost, and the offsets show it", "", func(s *story) {
		s.begin()
		s.send("k=a")
		s.commit(1, lost)
		s.group(facts.OffsetRead, 0, 1)
	}},
	{"a commit is lost, and the work repeated", "1 committed_twice", func(s *story) {
		s.begin()
		s.send("k=a")
		s.commit(0, lost)
		s.begin()
		s.send("k=a")
		s.commit(0)
	}},
	{"a commit is rejected", "1 never_committed", func(s *story) { s.begin(); s.send("k=a"); s.commit(0, before, failed(-1)) }},
	{"an abort on purpose", "", func(s *story) { s.begin(); s.send("k=a"); s.abort() }},
	{"an abort on purpose, and some group reads again", "doubt 1 read_again", func(s *story) {
		s.begin()
		s.send("k=a")
		s.abort()
		s.group(facts.Sent, 0, 1)
		s.group(facts.Sent, 0, 1)
	}},
	{"an abort after an error", "doubt 1 aborted", func(s *story) { s.begin(); s.send("k=a", failed(invalidRecord)); s.abort() }},
	{"no seek after an abort", "1 never_committed?", func(s *story) { abortAndGoOn(s, 1, "l=b") }},
	{"no seek after an abort, with an identity", "1 never_committed", func(s *story) { s.identity = true; abortAndGoOn(s, 1, "l=b") }},
	{"no seek, and the key comes again", "doubt 1 aborted", func(s *story) { abortAndGoOn(s, 1, "k=b") }},
	{"a seek after an abort", "", func(s *story) { abortAndGoOn(s, 0, "k=b") }},
	{"two transactions process the same input", "doubt 1 read_again", func(s *story) {
		for _, record := range []string{"k=a", "k=b"} {
			s.group(facts.Sent, 0, 1)
			s.begin()
			s.send(record)
			s.commit(1)
		}
	}},
}

// abortAndGoOn aborts the output for the first input record after an error, reads on at an offset, and commits other output.
func abortAndGoOn(s *story, offset int64, output string) {
	s.group(facts.Sent, 0, 1)
	s.begin()
	s.send("k=a", failed(invalidRecord))
	s.abort()
	s.group(facts.Sent, offset, 2)
	s.begin()
	s.send(output)
	s.commit(2)
}

var groupExamples = []example{
	{"a restart writes the output again", "1 probably_duplicated?, doubt 10 read_again", func(s *story) { restart(s, "a", "a") }},
	{"a restart writes other output", "doubt 10 read_again", func(s *story) { restart(s, "k=a", "k=b") }},
	{"a restart, and the output has an identity", "", func(s *story) { s.identity = true; restart(s, "k=a", "l=b") }},
	{"a restart, and the output has a count", "", func(s *story) { restart(s, "a", "b"); s.expect(2) }},
	{"the same while the group has a lag", "doubt 10 read_again", func(s *story) { restart(s, "a", "b"); s.expect(2); s.in.End++ }},
	{"a reset to the end", "80 skipped", func(s *story) { jump(s, facts.OutOfRange, 0) }},
	{"a reset to what retention has left", "doubt 80 passed", func(s *story) { jump(s, facts.OutOfRange, 90) }},
	{"a restart without a committed offset", "80 skipped", func(s *story) { jump(s, facts.OffsetRead, -1) }},
	{"a seek", "doubt 80 passed", func(s *story) { jump(s, facts.Joined, 0) }},
	{"an admin tool moves the group", "", func(s *story) { jump(s, facts.Moved, 90) }},
	{"a reset over aborted records and a marker", "9 skipped", func(s *story) {
		s.in.Aborted, s.in.Markers = facts.Spans{{From: 10, To: 80}}, []facts.Marker{{Offset: 80}}
		jump(s, facts.OutOfRange, 0)
	}},
}

func restart(s *story, outputs ...string) {
	s.in.End = 10
	for _, output := range outputs {
		s.group(facts.Joined, 0, 0)
		s.group(facts.Sent, 0, 10)
		s.send(output)
		s.connection++
	}
	s.group(facts.Committed, 0, 10)
}

// jump reads ten records, and after an event the last ten.
func jump(s *story, kind facts.GroupEventKind, to int64) {
	s.group(facts.Sent, 0, 10)
	s.group(kind, 10, to)
	s.group(facts.Sent, 90, 100)
	s.group(facts.Committed, 0, 100)
}

func TestCheck(t *testing.T) {
	for _, tt := range slices.Concat(producerExamples, transactionExamples, groupExamples) {
		t.Run(tt.name, func(t *testing.T) {
			s, same := newStory(), newStory()
			tt.play(s)
			tt.play(same)
			if got := summary(s.check()); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			if same.Now = s.Now; !reflect.DeepEqual(s, same) {
				t.Error("Check has changed its arguments")
			}
		})
	}
}

// After OFFSET_OUT_OF_RANGE, kafkajs commits the offset -1 and reads it back. The error stays the cause.
func TestCauseOfSkip(t *testing.T) {
	s := newStory()
	s.group(facts.Sent, 0, 10)
	s.group(facts.OutOfRange, 10, 0)
	s.group(facts.Committed, 0, -1)
	s.group(facts.OffsetRead, 0, -1)
	s.group(facts.Committed, 0, 100)
	if skips := s.check().Groups[0].Skips; len(skips) != 1 || !skips[0].OutOfRange || skips[0].Records != 90 {
		t.Errorf("got %+v", skips)
	}
}

// The check allocates at most 800 bytes for each entry of the history, so the bound of the history bounds its memory, too.
func TestMemory(t *testing.T) {
	const records = 20_000
	for _, size := range []int{1, 1000} {
		s, entries := newStory(), 0
		for i := 0; i < records; i += size {
			var values []string
			for n := range size {
				values = append(values, fmt.Sprint(i+n))
			}
			s.retry(s.send(strings.Join(values, " "), lost))
			entries += 2 * (2 + size)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s.check()
		runtime.ReadMemStats(&after)
		if each := int(after.TotalAlloc-before.TotalAlloc) / entries; each > 800 {
			t.Errorf("batches of %d: %d bytes for each entry", size, each)
		}
	}
}

// Fold drops settled records, and no finding that is certain.
func TestFold(t *testing.T) {
	certain := func(s *story) (kinds []string) {
		for _, t := range s.check().Topics {
			for _, f := range t.Findings {
				if !f.Guess && !f.Intent[0].Identified && f.Kind != Reordered {
					kinds = append(kinds, f.Kind)
				}
			}
		}
		return slices.Sorted(slices.Values(kinds))
	}
	for _, tt := range slices.Concat(producerExamples, transactionExamples) {
		t.Run(tt.name, func(t *testing.T) {
			s := newStory()
			tt.play(s)
			played := len(s.Deliveries)
			s.idempotent()
			s.txn = ""
			for i := range 20 {
				s.retry(s.send(fmt.Sprint("settled-", i), lost))
			}
			want := certain(s)
			s.Deliveries, s.TxnRequests = Fold(&s.History, s.log(), s.requests+1)
			if got := certain(s); !slices.Equal(got, want) || len(s.Deliveries) > played {
				t.Errorf("findings %v, want %v; %d deliveries are left of %d", got, want, len(s.Deliveries), played+40)
			}
		})
	}
}

// BenchmarkCheck shows how the time grows with the number of records.
func BenchmarkCheck(b *testing.B) {
	for _, bb := range []struct {
		name string
		step func(s *story, i int)
	}{
		{"distinct", func(s *story, i int) { s.send(fmt.Sprint(i)) }},
		{"distinct and all retried", func(s *story, i int) { s.retry(s.send(fmt.Sprint(i), lost)) }},
		{"equal", func(s *story, _ int) { s.send("tick") }},
		{"equal and all retried", func(s *story, _ int) { s.retry(s.send("tick", lost)) }},
		{"equal and all late", func(s *story, _ int) { s.send("tick", took(500)) }},
		{"transactions", func(s *story, i int) {
			s.group(facts.Sent, int64(i), int64(i+1))
			s.begin()
			s.send("k=tick")
			s.commit(int64(i+1), lost)
		}},
	} {
		for _, records := range []int{10_000, 100_000} {
			b.Run(fmt.Sprintf("%s/%d", bb.name, records), func(b *testing.B) {
				s := newStory()
				for i := range records {
					bb.step(s, i)
				}
				b.ReportAllocs()
				for b.Loop() {
					s.check()
				}
			})
		}
	}
}

// behindRejected sends a batch stall milliseconds after another was rejected, and writes both again with a new producer.
func behindRejected(s *story, stall int) {
	s.idempotent()
	first := s.send("k=a", before, failed(invalidRecord))
	s.wait(stall)
	s.send("l=b")
	s.idempotent()
	s.send("k=a")
	s.Deliveries[len(s.Deliveries)-1].Records = first.Records
	s.send("l=b")
}

// slowTwice writes a record again after a slow success.
func slowTwice(s *story) {
	s.idempotent()
	s.send("a", took(600))
	s.wait(500)
	s.send("a")
}

// lostTwice loses two equal batches on one connection, and stores one on the next.
func lostTwice(s *story) {
	d := s.send("l=b", before, lost)
	s.connection = d.Connection
	s.retry(d, before, lost)
	s.retry(d)
}
