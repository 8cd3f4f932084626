package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A harness is a broker without a network, and the server under test.
type harness struct {
	t                    testing.TB
	broker               *broker.Broker
	journal              *journal.Journal
	faults               *fault.Injector
	server               *Server
	disconnects          atomic.Int64 // of the producer without idempotence, which has a new connection after each
	nonidempotentBatches int32        // by produceNonidempotent
}

const testSeed = 42

// A testCluster stops and starts brokers that have no listeners.
type testCluster struct {
	*broker.Broker
	mu   sync.Mutex
	down map[int]bool
}

func (c *testCluster) Cluster() cluster.Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := cluster.Status{Partitions: c.Partitions()}
	for id := 1; id <= c.Brokers(); id++ {
		s.Brokers = append(s.Brokers, cluster.Broker{ID: int32(id), Addresses: []string{fmt.Sprintf("127.0.0.1:%d", 9091+id)}, Running: !c.down[id]})
	}
	return s
}

func (c *testCluster) set(id int, down bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down[id] == down {
		return fmt.Errorf("broker %d is in this state already", id)
	}
	c.down[id] = down
	c.SetAlive(int32(id), !down)
	return nil
}

func (c *testCluster) StopBroker(id int) error                   { return c.set(id, true) }
func (c *testCluster) StartBroker(id int) error                  { return c.set(id, false) }
func (c *testCluster) CrashBroker(id int, _ cluster.Crash) error { return c.set(id, true) }
func (c *testCluster) MoveLeader(topic string, partition, to int) error {
	return c.Broker.MoveLeader(topic, int32(partition), int32(to))
}

// newHarness starts a broker with the topics orders and audit.
func newHarness(t testing.TB) *harness { return newHarnessWith(t, journal.Options{}) }

func newHarnessWith(t testing.TB, o journal.Options) *harness {
	t.Helper()
	b := broker.New(broker.Options{})
	for _, topic := range []string{"orders", "audit"} {
		if err := b.CreateTopic(topic, 2, nil); err != nil {
			t.Fatal(err)
		}
	}
	o.Seed = testSeed
	h := &harness{t: t, broker: b, faults: fault.New(testSeed, b)}
	h.journal = journal.New(h.faults, o)
	h.server = New(Options{
		Advertises: func(host string) bool { return host == "example.com" }, // that of httptest.NewRequest
		Journal:    h.journal, Faults: h.faults, Cluster: &testCluster{Broker: b, down: map[int]bool{}}, Seed: testSeed, Version: "v1.2.3", KafkaAddrs: []string{"127.0.0.1:9092"},
		Suite:    suite.Of(&server.Server{Config: &server.Config{}, Journal: h.journal, Faults: h.faults}),
		ReadTest: func([]byte) (suite.Test, error) { return suite.Test{}, nil },
		OnReset:  func() { h.faults.Reset(); h.journal.Reset() },
		OnScenario: func(_ context.Context, _ ScenarioStep, text []byte) error {
			return fmt.Errorf("a scenario of %d bytes", len(text))
		},
		Connections: func() (open, opened int64) { return 3, 7 }, Rebalance: b.Rebalance, HasTopic: b.HasTopic,
		SetUser: func(string, string) {}, RemoveUser: func(name string) error { return fmt.Errorf("there is no user %q", name) },
		Advertise: func(address string) error { return fmt.Errorf("invalid address %q", address) },
		Topics: func() (all []Topic) {
			b.EachTopic(func(name string, partitions int, records int64) { all = append(all, Topic{name, partitions, records}) })
			return all
		},
		Command:   func() []string { return []string{"fencepost", "--seed", "42"} },
		Producers: b.Producers,
		Groups: func(context.Context) ([]Group, error) {
			return []Group{{Name: "billing", State: "Stable", Partitions: []GroupPartition{{Topic: "orders", Committed: 4, Lag: 2}}}}, nil
		},
		Write: func(_ context.Context, topic string, records []readback.Record) ([]readback.Record, error) {
			if topic != "orders" {
				return nil, errors.New("it is not orders")
			}
			return records, nil
		},
	})
	return h
}

func (h *harness) addRule(text string) {
	h.t.Helper()
	r, err := fault.Parse(text)
	if err != nil {
		h.t.Fatal(err)
	}
	if _, err := h.faults.Add(r); err != nil {
		h.t.Fatal(err)
	}
}

// A batch is what a test produces. Its records have the keys o-N, where N is the sequence number.
type batch struct {
	topic     string
	partition int32
	producer  int64 // 0 for none
	epoch     int16
	first     int32 // sequence
	records   int32
	client    string
	noAcks    bool
}

// produce passes a batch to the broker, as a connection does.
func (h *harness) produce(b batch) {
	h.t.Helper()
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = 12, -1, 1000
	if b.noAcks {
		req.Acks = 0
	}
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = b.partition, b.encode()
	t := kmsg.NewProduceRequestTopic()
	t.Topic, t.Partitions = b.topic, []kmsg.ProduceRequestTopicPartition{p}
	req.Topics = []kmsg.ProduceRequestTopic{t}
	reply := h.journal.Handle(h.t.Context(), &wire.Request{
		Conn: &wire.Conn{ID: 1 + h.disconnects.Load()}, Client: b.client, Body: req, Batches: wire.AppendBatches(nil, req),
	})
	if reply.Action == wire.Disconnect && b.producer == 0 {
		h.disconnects.Add(1)
	}
}

func (b *batch) encode() []byte {
	var records []kmsg.Record
	for i := range b.records {
		records = append(records, kmsg.Record{Key: fmt.Appendf(nil, "o-%d", b.first+i), Value: []byte("an order")})
	}
	if b.producer == 0 {
		return fixture.NewBatch(records)
	}
	return fixture.NewBatch(records, fixture.WithProducer(b.producer, b.epoch, b.first))
}

// produceNonidempotent produces n batches without a producer id.
func (h *harness) produceNonidempotent(n int) {
	for range n {
		h.nonidempotentBatches++
		h.produce(batch{topic: "audit", first: h.nonidempotentBatches, records: 1})
	}
}

// produceExamples produces seven batches with different results: see TestProduceExamples.
func (h *harness) produceExamples() {
	h.t.Helper()
	h.addRule("disconnect after produce topic=orders attempt=1 sequence=3")
	for _, b := range []batch{
		{epoch: 0, first: 0, records: 3},
		{epoch: 0, first: 3, records: 2},
		{epoch: 0, first: 3, records: 2},
		{epoch: 0, first: 7, records: 1},
		{epoch: 1, first: 0, records: 1},
		{epoch: 0, first: 5, records: 1},
	} {
		b.topic, b.producer, b.client = "orders", 1000, "orders-app"
		h.produce(b)
	}
	h.produce(batch{topic: "audit", records: 2})
}

func TestProduceExamples(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	want := []string{"accepted", "accepted", "duplicate", "out_of_order", "accepted", "fenced", "accepted"}
	for i, e := range h.journal.Events() {
		if got := e.Result.Outcome; string(got) != want[i] {
			t.Errorf("event %d is %s, want %s (%s)", i+1, got, want[i], e)
		}
	}
}

// request passes another request to the broker.
func (h *harness) request(body kmsg.Request) {
	h.journal.Handle(h.t.Context(), &wire.Request{Conn: &wire.Conn{ID: 2}, Client: "admin", Body: body})
}

// An httpCall is an HTTP request of a test.
type httpCall struct {
	method, path string
	body         string
	header       map[string]string
}

// do sends an HTTP request and compares the response with openapi.yaml.
func (h *harness) do(c httpCall) *httptest.ResponseRecorder {
	h.t.Helper()
	r := httptest.NewRequest(c.method, c.path, strings.NewReader(c.body))
	for name, value := range c.header {
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	h.server.handler.ServeHTTP(w, r)
	checkResponse(h.t, r, w)
	return w
}

func (h *harness) get(path string) *httptest.ResponseRecorder {
	h.t.Helper()
	return h.do(httpCall{method: "GET", path: path})
}

// decode decodes the JSON body of a response.
func decode[T any](t testing.TB, w *httptest.ResponseRecorder) (v T) {
	t.Helper()
	if got := w.Header().Get("Content-Type"); got != typeJSON {
		t.Errorf("got Content-Type %q", got)
	}
	d := json.NewDecoder(w.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
}

// wantError compares an error response. want has no Syntax and no Text.
func wantError(t testing.TB, w *httptest.ResponseRecorder, status int, want Error) {
	t.Helper()
	if w.Code != status {
		t.Errorf("got status %d, want %d", w.Code, status)
	}
	got := decode[Error](t, w)
	if got.Text != got.Error() {
		t.Errorf("got text %q, want %q", got.Text, got.Error())
	}
	got.Syntax, got.Text = nil, ""
	if got != want {
		t.Errorf("got error\n%+v, want\n%+v", got, want)
	}
}
