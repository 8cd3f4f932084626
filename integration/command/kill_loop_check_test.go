package command_test

import (
	"maps"
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// workerPartitions is the number of partitions of each topic that a worker writes.
const workerPartitions = 2

// A numberedRecord is the record with the value n. It belongs to the partition n % workerPartitions.
type numberedRecord struct {
	n      int
	offset int64 // or anyOffset
}

const anyOffset = -1

func numbered(r *kgo.Record) numberedRecord {
	n, _ := strconv.Atoi(string(r.Value))
	return numberedRecord{n, r.Offset}
}

// lastOfPartitions returns the highest number in each partition.
func lastOfPartitions(records []numberedRecord) []int {
	last := make([]int, workerPartitions)
	for _, r := range records {
		last[r.n%workerPartitions] = max(last[r.n%workerPartitions], r.n)
	}
	return last
}

// check compares what a worker has reported with what is stored. No record is in doubt, because each worker has ended without an error.
func (l *killLoop) check(w *killWorker) {
	if w.role == consumes {
		l.report(w.String(), map[string][]int{"skipped": absentFrom(w.results(), l.input(w))})
		l.t.Logf("%s: %d records", w, len(w.results()))
		return
	}
	want := w.results()
	if w.role == copies {
		want = nil
		for _, r := range l.input(w) {
			want = append(want, numberedRecord{r.n, anyOffset})
		}
	}
	var retries uint64
	for _, topic := range w.outputs() {
		l.report(topic, compareRecords(l.readCommitted(topic), want))
		retries += l.retries[topic]
	}
	if retries == 0 && w.role != copies {
		l.t.Errorf("%s: got no recognized retry, although kills came between an append and its response", w)
	}
	l.t.Logf("%s: %d records, %d retries recognized", w, len(want), retries)
}

func (l *killLoop) report(subject string, problems map[string][]int) {
	const shown = 10
	for _, problem := range slices.Sorted(maps.Keys(problems)) {
		if numbers := problems[problem]; len(numbers) > 0 {
			l.t.Errorf("%s: %d records are %s, such as %v", subject, len(numbers), problem, numbers[:min(shown, len(numbers))])
		}
	}
}

// compareRecords returns the numbers of the records that have each problem. Half a transaction is lost in one topic, or unexpected in the other.
func compareRecords(stored, want []numberedRecord) map[string][]int {
	problems := map[string][]int{"lost": absentFrom(stored, want), "visible, but aborted or never acknowledged": absentFrom(want, stored)}
	add := func(problem string, r numberedRecord) { problems[problem] = append(problems[problem], r.n) }
	offsets := map[int]int64{}
	var previous [workerPartitions]int
	for _, r := range stored {
		if _, isCopy := offsets[r.n]; isCopy {
			add("stored twice", r)
			continue
		}
		if r.n < previous[r.n%workerPartitions] {
			add("out of order", r)
		}
		offsets[r.n], previous[r.n%workerPartitions] = r.offset, r.n
	}
	for _, r := range want {
		if offset, isStored := offsets[r.n]; isStored && r.offset != anyOffset && r.offset != offset {
			add("not at their acknowledged offset", r)
		}
	}
	return problems
}

// absentFrom returns the numbers of the records that are not in set.
func absentFrom(set, records []numberedRecord) (absent []int) {
	has := map[int]bool{}
	for _, r := range set {
		has[r.n] = true
	}
	for _, r := range records {
		if !has[r.n] {
			absent = append(absent, r.n)
		}
	}
	return absent
}

// readCommitted reads a topic up to its last stable offsets. It also reads the markers, because a partition may end with one.
func (l *killLoop) readCommitted(topic string) (stored []numberedRecord) {
	ctx := commandtest.Context(l.t)
	client := l.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer client.Close()
	ends, err := kadm.NewClient(client).ListCommittedOffsets(ctx, topic)
	if err != nil || ends.Error() != nil {
		l.t.Fatal(topic, err, ends.Error())
	}
	var next [workerPartitions]int64
	for partition, end := range ends[topic] {
		for next[partition] < end.Offset {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				l.t.Fatal(topic, err)
			}
			for r := range fetches.RecordsAll() {
				next[r.Partition] = r.Offset + 1
				if !r.Attrs.IsControl() {
					stored = append(stored, numbered(r))
				}
			}
		}
	}
	return stored
}
