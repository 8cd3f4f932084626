package clients

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// groupBroker returns the address of the broker for group tests. FENCEPOST_GROUPS_AT
// replaces it, for example by Apache Kafka.
func groupBroker(t *testing.T, b *kafkatest.Broker) string {
	t.Helper()
	if other := os.Getenv("FENCEPOST_GROUPS_AT"); other != "" {
		return other
	}
	return b.Addr()
}

const (
	// firstRecords is how many records a group reads first, laterRecords how many it reads
	// after all members have left.
	firstRecords, laterRecords = 1000, 100
	// sendInterval is how often more records are sent while the members join, so that a
	// late member has something to read.
	sendInterval = 100 * time.Millisecond
)

// readInGroup has two members read a topic until each has read something. They leave, and one
// comes back. No record may be missed.
func (c *client) readInGroup(t *testing.T, p *page, addr, protocol string) {
	f := newGroupTopic(t, addr, uniqueTopic(protocol))
	begin := func() *program {
		member := *c
		member.env = append([]string{"GROUP_PROTOCOL=" + protocol}, c.env...)
		return member.start(t, addr, "consume", f.topic, f.topic)
	}
	f.send(t, firstRecords)
	f.readWithTwo(t, begin(), begin())
	before := f.total

	f.send(t, laterRecords)
	f.readRest(t, begin())
	if read := f.total - before; read < laterRecords || read > laterRecords && !c.readsAgain {
		t.Errorf("%d records were written while the group was empty, and the next member read %d", laterRecords, read)
	}
	if addr != os.Getenv("FENCEPOST_GROUPS_AT") {
		p.set(t, "lost", c.name, "group, "+protocol, "reads on")
	}
}

// uniqueTopic returns a name that is also new on a shared broker.
func uniqueTopic(what string) string { return fmt.Sprintf("matrix-%s-%d", what, time.Now().UnixNano()) }

// A groupTopic is a topic with two partitions. It knows which records were read.
type groupTopic struct {
	topic  string
	client *kgo.Client
	sent   int
	read   map[string]bool // by key
	total  int             // counts each time that a record was read
}

func newGroupTopic(t *testing.T, addr, topic string) *groupTopic {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(t.Context(), 2, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		admin.DeleteGroups(ctx, topic) // a shared broker may keep them
		admin.DeleteTopics(ctx, topic)
	})
	return &groupTopic{topic: topic, client: client, read: map[string]bool{}}
}

// send sends more records.
func (f *groupTopic) send(t *testing.T, records int) {
	t.Helper()
	var rs []*kgo.Record
	for range records {
		rs = append(rs, &kgo.Record{Key: []byte(key(f.sent)), Value: []byte("value"), Partition: int32(f.sent % 2),
			Headers: []kgo.RecordHeader{{Key: "from", Value: []byte("matrix")}}})
		f.sent++
	}
	if err := f.client.ProduceSync(t.Context(), rs...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// addRead parses one line of a member.
func (f *groupTopic) addRead(t *testing.T, line string, ok bool) {
	t.Helper()
	if !ok {
		t.Fatalf("a member ended when %d of %d records were read", len(f.read), f.sent)
	}
	r := decode[consumedRecord](t, line)
	if r.Topic != f.topic || r.Header != "matrix" {
		t.Errorf("it read %+v", r)
	}
	f.read[r.Key] = true
	f.total++
}

// readWithTwo sends records until both members have read one, and then lets them read the
// rest and leave.
func (f *groupTopic) readWithTwo(t *testing.T, first, second *program) {
	t.Helper()
	tick := time.NewTicker(sendInterval)
	defer tick.Stop()
	for a, b := false, false; !a || !b; {
		select {
		case line, ok := <-first.lines:
			a = true
			f.addRead(t, line, ok)
		case line, ok := <-second.lines:
			b = true
			f.addRead(t, line, ok)
		case <-tick.C:
			if len(f.read) == f.sent { // a member that commits each record may be slower than the ticker
				f.send(t, 2)
			}
		}
	}
	for len(f.read) < f.sent {
		select {
		case line, ok := <-first.lines:
			f.addRead(t, line, ok)
		case line, ok := <-second.lines:
			f.addRead(t, line, ok)
		}
	}
	f.stop(t, first)
	f.stop(t, second)
}

// readRest lets one member read the rest and leave.
func (f *groupTopic) readRest(t *testing.T, p *program) {
	t.Helper()
	for len(f.read) < f.sent {
		line, ok := <-p.lines
		f.addRead(t, line, ok)
	}
	f.stop(t, p)
}

// stop ends a member after it has committed.
func (f *groupTopic) stop(t *testing.T, p *program) {
	t.Helper()
	p.input.Close()
	late := time.AfterFunc(shutdownTimeout, p.cancel)
	defer late.Stop()
	for line := range p.lines {
		f.addRead(t, line, true)
	}
	if <-p.ended; p.err != nil {
		t.Errorf("a member ended with %v", p.err)
	}
}
