package integration

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A fetchRecorder records the Fetch requests of a client.
type fetchRecorder struct {
	mu      sync.Mutex
	fetches []*kmsg.FetchRequest
}

type recordedConn struct {
	net.Conn
	recorder *fetchRecorder
}

// Write expects a whole request, because kgo writes each one at once.
func (c *recordedConn) Write(frame []byte) (int, error) {
	r := kbin.Reader{Src: frame[4:]}
	if key, version := r.Int16(), r.Int16(); key == int16(kmsg.Fetch) {
		r.Int32() // correlation id
		r.NullableString()
		req := &kmsg.FetchRequest{Version: version}
		if req.IsFlexible() {
			kmsg.SkipTags(&r)
		}
		if err := req.ReadFrom(r.Src); err == nil {
			c.recorder.mu.Lock()
			c.recorder.fetches = append(c.recorder.fetches, req)
			c.recorder.mu.Unlock()
		}
	}
	return c.Conn.Write(frame)
}

// sessions returns the highest session epoch and the number of sessions.
func (p *fetchRecorder) sessions() (highestEpoch int32, sessions int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.fetches {
		highestEpoch = max(highestEpoch, r.SessionEpoch)
		if r.SessionEpoch == 0 {
			sessions++
		}
	}
	return highestEpoch, sessions
}

// forgottenPartitions returns how many partitions the client removed from its sessions.
func (p *fetchRecorder) forgottenPartitions() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.fetches {
		for i := range r.ForgottenTopics {
			n += len(r.ForgottenTopics[i].Partitions)
		}
	}
	return n
}

// A fetchTest is a consumer and a producer.
type fetchTest struct {
	*testBroker
	fetchRecorder
	t                  *testing.T
	consumer, producer *kgo.Client
	written            int
}

// startFetchTest starts a consumer that reads topics from their beginning.
func startFetchTest(t *testing.T, b *testBroker, topics ...string) *fetchTest {
	t.Helper()
	f := &fetchTest{testBroker: b, t: t, producer: b.client(t, commandtest.FastRetries()...)}
	f.consumer = b.client(t, append(commandtest.FastRetries(), wrapConnections(func(conn net.Conn) net.Conn { return &recordedConn{conn, &f.fetchRecorder} }),
		kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	return f
}

// produceAndRead writes three records to each topic. The consumer must read each one once and
// nothing else.
func (f *fetchTest) produceAndRead(topics ...string) {
	f.t.Helper()
	const records = 3
	want := map[string]bool{}
	for _, topic := range topics {
		for range records {
			value := fmt.Sprint("record ", f.written)
			f.written++
			want[topic+" "+value] = true
			if err := f.producer.ProduceSync(commandtest.Context(f.t), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr(); err != nil {
				f.t.Fatal(err)
			}
		}
	}
	for ctx := commandtest.Context(f.t); len(want) > 0; {
		for _, got := range f.consumer.PollFetches(ctx).Records() {
			if name := got.Topic + " " + string(got.Value); want[name] {
				delete(want, name)
			} else {
				f.t.Fatalf("read %q twice or before it was written", name)
			}
		}
		if ctx.Err() != nil {
			f.t.Fatalf("timed out waiting for %v", want)
		}
	}
}

func TestFetchSession(t *testing.T) {
	t.Parallel()
	f := startFetchTest(t, startBroker(t, kafkatest.Topic("t", 3), kafkatest.Topic("u", 1)), "t", "u")
	for range 20 {
		f.produceAndRead("t", "u")
	}
	if epoch, sessions := f.sessions(); epoch < 20 || sessions != 1 {
		t.Errorf("%d sessions up to epoch %d", sessions, epoch)
	}
}

// TestFetchSessionFaults fires faults in the middle of a session. They match topics and
// partitions although the requests of a session do not list them each time.
func TestFetchSessionFaults(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	for _, tt := range []struct {
		fault   string
		fired   int
		restart bool // the client starts another session
	}{
		{"error NOT_LEADER_OR_FOLLOWER before fetch topic=t nth=5 times=3", 3, false},
		{"error NOT_LEADER_OR_FOLLOWER after fetch topic=t nth=5 times=3", 3, false},
		{"error UNKNOWN_LEADER_EPOCH before fetch topic=t partition=1 nth=5 times=2", 2, false},
		{"error INVALID_FETCH_SESSION_EPOCH before fetch nth=5", 1, true},
		{"error FETCH_SESSION_ID_NOT_FOUND before fetch nth=5", 1, true},
		{"error FETCH_SESSION_ID_NOT_FOUND after fetch nth=5", 1, true},
		{"disconnect before fetch topic=t nth=5 times=2", 2, true},
		{"disconnect after fetch topic=t nth=5 times=2", 2, true},
		{"delay 5ms before fetch topic=t nth=5 times=2", 2, false},
	} {
		t.Run(tt.fault, func(t *testing.T) {
			t.Parallel()
			f := startFetchTest(t, startBroker(t, kafkatest.Topic("t", 3), kafkatest.Topic("u", 1), kafkatest.Fault(tt.fault)), "t", "u")
			for range 12 {
				f.produceAndRead("u", "t")
			}
			if fired, err := f.Fired(""); err != nil || fired != tt.fired {
				t.Errorf("the fault fired %d times, want %d: %v", fired, tt.fired, err)
			}
			if epoch, sessions := f.sessions(); epoch < 3 || (sessions > 1) != tt.restart {
				t.Errorf("%d sessions up to epoch %d", sessions, epoch)
			}
		})
	}
}

func TestFetchSessionTopicRecreated(t *testing.T) {
	t.Parallel()
	b := startBroker(t, kafkatest.Topic("t", 2), kafkatest.Topic("u", 1))
	f := startFetchTest(t, b, "t", "u")
	for range 3 {
		f.produceAndRead("t", "u")
	}
	admin := kadm.NewClient(b.client(t))
	if _, err := admin.DeleteTopic(commandtest.Context(t), "t"); err != nil {
		t.Fatal(err)
	}
	f.produceAndRead("u") // the other topic is not affected
	if err := b.CreateTopic("t", 2); err != nil {
		t.Fatal(err)
	}
	f.producer = b.client(t, commandtest.FastRetries()...) // because kgo keeps the old topic id
	f.consumer.PurgeTopicsFromClient("t")                  // for the same reason
	f.consumer.AddConsumeTopics("t")
	for range 3 {
		f.produceAndRead("t", "u")
	}
}

func TestFetchSessionForgottenPartition(t *testing.T) {
	t.Parallel()
	f := startFetchTest(t, startBroker(t, kafkatest.Topic("t", 1), kafkatest.Topic("u", 1)), "t", "u")
	for range 3 {
		f.produceAndRead("t", "u")
		f.consumer.PauseFetchTopics("t")
		f.produceAndRead("u")
		f.produceAndRead("u")
		f.consumer.ResumeFetchTopics("t")
		f.produceAndRead("t", "u")
	}
	if f.forgottenPartitions() == 0 {
		t.Error("the client removed no partition from its session")
	}
}

func TestFetchSessionDisconnects(t *testing.T) {
	t.Parallel()
	f := startFetchTest(t, startBroker(t, kafkatest.Topic("t", 3),
		kafkatest.Fault("disconnect after fetch every=7 times=all"), kafkatest.Fault("disconnect before fetch every=11 times=all")), "t")
	for range 40 {
		f.produceAndRead("t")
	}
	if epoch, sessions := f.sessions(); epoch < 2 || sessions < 3 {
		t.Errorf("%d sessions up to epoch %d", sessions, epoch)
	}
}

// TestFetchSessionEvents matches a fault against the offset that a session has reached.
func TestFetchSessionEvents(t *testing.T) {
	t.Parallel()
	f := startFetchTest(t, startBroker(t, kafkatest.Topic("t", 1), kafkatest.Topic("u", 1),
		kafkatest.Fault("error NOT_LEADER_OR_FOLLOWER before fetch topic=t offset=3")), "t", "u")
	for range 3 {
		f.produceAndRead("t", "u")
	}
	at := slices.IndexFunc(f.Events(), func(e kafkatest.Event) bool { return e.API == "Fetch" })
	if at < 0 || f.Events()[at].Response.Error != "NOT_LEADER_OR_FOLLOWER" {
		t.Errorf("no Fetch with the error in the events %+v", f.Events())
	}
	if v := f.finalVerdict(t, "t"); v.State != verdict.ExactlyOnce {
		t.Errorf("the verdict is %+v", v)
	}
}
