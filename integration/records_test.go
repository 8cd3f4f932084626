package integration

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// key returns the key of a numbered record. Keys sort like their numbers.
func key(number int) string { return fmt.Sprintf("o-%05d", number) }

// upTo returns the numbers from 0 to n-1.
func upTo(n int) (numbers []int) {
	for i := range n {
		numbers = append(numbers, i)
	}
	return numbers
}

// produce writes a record for each number, and returns the numbers of those that failed.
func produce(t testing.TB, client *kgo.Client, topic string, numbers []int) (failed []int) {
	t.Helper()
	errs := make([]error, len(numbers))
	var ended sync.WaitGroup
	ended.Add(len(numbers))
	ctx := commandtest.Context(t)
	for i, n := range numbers {
		client.Produce(ctx, &kgo.Record{Topic: topic, Key: []byte(key(n)), Value: []byte("order")}, func(_ *kgo.Record, err error) {
			errs[i] = err
			ended.Done()
		})
	}
	ended.Wait()
	for i, err := range errs {
		if err != nil {
			failed = append(failed, numbers[i])
		}
	}
	return failed
}

// committedRecords reads the committed records of a topic, sorted by partition and offset.
func (b *testBroker) committedRecords(t testing.TB, topic string) (log []*kgo.Record) {
	t.Helper()
	client := b.client(t)
	defer client.Close()
	admin := kadm.NewClient(client)
	starts, err := admin.ListStartOffsets(commandtest.Context(t), topic)
	if err != nil {
		t.Fatal(err)
	}
	ends, err := admin.ListCommittedOffsets(commandtest.Context(t), topic)
	if err != nil {
		t.Fatal(err)
	}
	for partition := range int32(len(ends[topic])) {
		from, _ := starts.Lookup(topic, partition)
		to, _ := ends.Lookup(topic, partition)
		if from.Offset == to.Offset {
			continue
		}
		reader := b.client(t, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
			kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().At(from.Offset)}}))
		for next := from.Offset; next < to.Offset; {
			fetches := reader.PollFetches(commandtest.Context(t))
			if err := fetches.Err(); err != nil {
				t.Fatalf("reading %s from offset %d to %d: %v", topic, next, to.Offset, err)
			}
			fetches.EachRecord(func(r *kgo.Record) {
				next = r.Offset + 1
				if !r.Attrs.IsControl() {
					log = append(log, r)
				}
			})
		}
		reader.Close()
	}
	return log
}

// committedKeys returns the keys of all committed records, or the values of those without
// a key.
func (b *testBroker) committedKeys(t *testing.T, topic string) string {
	t.Helper()
	var keys []string
	for _, r := range b.committedRecords(t, topic) {
		if r.Key == nil {
			r.Key = r.Value
		}
		keys = append(keys, string(r.Key))
	}
	return strings.Join(keys, " ")
}

// checkLogAndVerdict compares the committed keys of topic orders and the findings of the
// final verdict with what the test expects.
func (b *testBroker) checkLogAndVerdict(t *testing.T, log string, findings ...string) {
	t.Helper()
	b.checkLogAndState(t, log, kafkatest.ExactlyOnce, findings)
}

// checkLogAndDoubt is checkLogAndVerdict for a run that is undecided if it has no findings.
func (b *testBroker) checkLogAndDoubt(t *testing.T, log string, findings ...string) {
	t.Helper()
	b.checkLogAndState(t, log, kafkatest.Undecided, findings)
}

// checkLogAndState wants a state unless there are findings.
func (b *testBroker) checkLogAndState(t *testing.T, log string, state verdict.State, findings []string) {
	t.Helper()
	if slices.ContainsFunc(findings, func(f string) bool { return !strings.HasPrefix(f, string(verdict.ProbablyDuplicated)) }) {
		state = kafkatest.NotExactlyOnce
	} else if len(findings) > 0 {
		state = kafkatest.Undecided
	}
	v := b.finalVerdict(t, "orders")
	if got := b.committedKeys(t, "orders"); got != log {
		t.Errorf("the log has %q, want %q", got, log)
	}
	got, want := formatFindings(v), strings.Join(findings, "\n")
	if got != want || v.State != state {
		t.Errorf("verdict %s, findings:\n%s\nwant:\n%s\n%s", v.State, got, want, v)
	}
}

// formatFindings returns a line for each finding: kind, records, partition:offset of each
// copy of the first record, and the fault rule.
func formatFindings(v verdict.Topic) string {
	var lines []string
	for _, f := range v.Findings {
		words := []string{string(f.Kind), f.First}
		if f.Last != "" {
			words = append(words, "to", f.Last)
		}
		seen := map[string]bool{}
		for _, c := range f.Copies {
			if at := fmt.Sprintf("%d:%d", c.Partition, c.Offset); c.Offset >= 0 && !seen[at] {
				seen[at] = true
				words = append(words, at)
			}
		}
		if f.Rule != "" {
			words = append(words, fmt.Sprintf("(%s)", f.Rule))
		}
		lines = append(lines, strings.Join(words, " "))
	}
	return strings.Join(lines, "\n")
}
