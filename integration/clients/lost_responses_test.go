package clients

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// records is how many records a client sends to a topic, batchSize how many to a batch.
	records, batchSize = 1000, 10
	// minLostResponses is less than records / batchSize / 10, because some clients send
	// larger batches.
	minLostResponses = 5
)

var codecNames = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// produceWithLostResponses fills a row of the table "lost" of README.md. The client produces
// with each codec, and without idempotence, while the response to every tenth batch is lost.
func (c *client) produceWithLostResponses(t *testing.T, p *page, b *kafkatest.Broker) {
	var safe, unsafe []string
	if c.missing != "idempotence" {
		safe = c.createJobs(t, b, c.codecs, "idempotent")
	}
	if c.missing != "plain" {
		unsafe = c.createJobs(t, b, c.codecs[:1], "plain")
	}
	outcomes := c.produce(t, b.Addr(), append(safe, unsafe...))
	var did, verdicts []string
	var waits []time.Duration
	for _, job := range safe {
		topic := topicOf(job)
		log := readLog(t, b.Addr(), topic)
		checkOnce(t, log, outcomes[topic])
		checkLog(t, log, strings.Split(job, ",")[2])
		done, wait := describeRetries(t, eventsOn(b, topic))
		did, waits = append(did, done...), append(waits, wait...)
		v := verdictOn(t, b, topic)
		if verdicts = append(verdicts, findings(v)); v.State != verdict.ExactlyOnce {
			t.Error(v)
		}
	}
	if len(safe) > 0 {
		p.set(t, "lost", c.name, "verdict", joinDistinct(verdicts))
	} else {
		did, waits = describeRetries(t, eventsOn(b, topicOf(unsafe[0])))
		p.set(t, "lost", c.name, "verdict", "has no idempotence")
	}
	p.set(t, "lost", c.name, "when its ack is lost", joinDistinct(did))
	p.set(t, "lost", c.name, recoveryColumn, median(waits))
	p.set(t, "lost", c.name, "codecs", strings.Join(c.codecs[1:], ", "))
	for _, job := range unsafe {
		c.checkDuplicates(t, p, b, topicOf(job))
	}
}

// checkDuplicates checks the records that were sent without idempotence.
func (c *client) checkDuplicates(t *testing.T, p *page, b *kafkatest.Broker, topic string) {
	v := verdictOn(t, b, topic)
	if !strings.HasSuffix(findings(v), "duplicated") {
		t.Errorf("without idempotence, and the verdict is %s", v)
	}
	p.set(t, "lost", c.name, "without idempotence", findings(v))
	checkLog(t, readLog(t, b.Addr(), topic), "none")
}

func (c *client) createJobs(t *testing.T, b *kafkatest.Broker, codecs []string, mode string) (jobs []string) {
	for _, codec := range codecs {
		topic := c.topic(mode + "-" + codec)
		makeTopic(t, b, topic, fmt.Sprintf("disconnect after produce topic=%s every=10 times=all", topic))
		jobs = append(jobs, fmt.Sprintf("%s,%d,%s,%d,%s", topic, records, codec, batchSize, mode))
	}
	return jobs
}

func topicOf(job string) string { return strings.Split(job, ",")[0] }

func makeTopic(t *testing.T, b *kafkatest.Broker, topic, rule string) {
	t.Helper()
	if err := b.CreateTopic(topic, 1); err != nil {
		t.Fatal(err)
	}
	if err := b.Fault(rule); err != nil {
		t.Fatal(err)
	}
}

// key returns the key of record n.
func key(n int) string { return fmt.Sprintf("k-%d", n) }

// readLog reads a topic with one partition.
func readLog(t *testing.T, addr, topic string) (log []*kgo.Record) {
	t.Helper()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(0)}}))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	ends, err := kadm.NewClient(consumer).ListEndOffsets(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	for end, _ := ends.Lookup(topic, 0); int64(len(log)) < end.Offset; {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("reading %s: %v", topic, err)
		}
		log = append(log, fetches.Records()...)
	}
	return log
}

// checkOnce fails the test unless the log has each record once, at the offset that the
// client reported.
func checkOnce(t *testing.T, log []*kgo.Record, outcomes []produceResult) {
	t.Helper()
	if len(outcomes) != records || len(log) != records {
		t.Errorf("%d results, and %d records are stored", len(outcomes), len(log))
		return
	}
	keys := map[string]int64{}
	for _, r := range log {
		keys[string(r.Key)] = r.Offset
	}
	for _, o := range outcomes {
		at, stored := keys[key(o.N)]
		if !stored || o.Error != "" || o.Offset >= 0 && o.Offset != at {
			t.Errorf("record %d is at offset %d (stored: %t), and the client reported %+v", o.N, at, stored, o)
		}
	}
}

// checkLog checks the values, headers and codec of all records.
func checkLog(t *testing.T, log []*kgo.Record, codec string) {
	t.Helper()
	for _, r := range log {
		_, n, _ := strings.Cut(string(r.Key), "-")
		if len(r.Headers) != 1 || r.Headers[0].Key != "from" || string(r.Headers[0].Value) != "matrix" || string(r.Value) != "value "+n {
			t.Errorf("offset %d has %q = %q with headers %v", r.Offset, r.Key, r.Value, r.Headers)
			return
		}
	}
	compressed := func(r *kgo.Record) bool { return codecNames[r.Attrs.CompressionType()] == codec }
	if !slices.ContainsFunc(log, compressed) {
		t.Errorf("nothing in the log is compressed with %s", codec)
	}
}

// describeRetries returns what a client did after each lost response, and how long it took
// until the response to the retry.
func describeRetries(t *testing.T, events []journal.Event) (did []string, waits []time.Duration) {
	t.Helper()
	for i, e := range events {
		if len(e.Rules) == 0 {
			continue
		}
		if i+1 == len(events) {
			return append(did, "nothing"), waits
		}
		did = append(did, describeRetry(e, events[i+1:]))
		waits = append(waits, events[i+1].Time.Sub(e.Time))
	}
	if len(did) < minLostResponses {
		t.Errorf("only %d acknowledgements were lost", len(did))
	}
	return did, waits
}

// describeRetry returns how a producer continued after a fault: with the same batch, a new
// epoch, a new producer ID, or not.
func describeRetry(lost journal.Event, later []journal.Event) string {
	is := func(what func(e journal.Event) bool) bool { return slices.ContainsFunc(later, what) }
	switch {
	case len(later) == 0:
		return "nothing"
	case lost.ProducerID < 0:
		return "again"
	case is(func(e journal.Event) bool {
		return e.ProducerID == lost.ProducerID && e.Epoch == lost.Epoch && e.FirstSequence == lost.FirstSequence
	}):
		return "same"
	case is(func(e journal.Event) bool { return e.ProducerID != lost.ProducerID }):
		return "new id"
	case is(func(e journal.Event) bool { return e.Epoch != lost.Epoch }):
		return "new epoch"
	}
	return "next sequence"
}

// joinDistinct joins distinct words.
func joinDistinct(all []string) string {
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ", ")
}

func median(waits []time.Duration) string {
	if len(waits) == 0 {
		return "never"
	}
	slices.Sort(waits)
	return fmt.Sprintf("%d ms", max(1, waits[len(waits)/2].Milliseconds()))
}
