package integration

import (
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestVerdict runs clients that write a few orders while one fault fires.
func TestVerdict(t *testing.T) {
	// Its clients have timeouts of a second or less, so it does not run beside the sweeps of other tests.
	const timeout = "3 each requestTimeout=500 "
	for _, tt := range []struct {
		name, client, args string
		fault              string
		log                string // keys
		findings           []string
	}{
		{"retry after a late response", "kafkajs", "3 each requestTimeout=2000 idempotent=false", // a retry that times out too is a third copy
			"delay 2.5s after produce nth=2", "o-0 o-1 o-1 o-2",
			[]string{`probably_duplicated key "o-1" 0:1 0:2 (delay 2.5s after produce nth=2)`}},
		{"retry before a delayed request", "aiokafka", "3 each request_timeout_ms=1000",
			"delay 1m before produce nth=2", "o-0 o-1 o-2 o-1", // the final verdict ends the delay
			[]string{`probably_duplicated key "o-1" 0:3 0:1 (delay 1m before produce nth=2)`, `reordered key "o-1" 0:3 (delay 1m before produce nth=2)`}},
		{"five copies on a connection without responses", "kafkajs", `1 each requestTimeout=300 retry={"retries":4}`,
			"drop after produce", "o-0 o-0 o-0 o-0 o-0",
			[]string{`probably_duplicated key "o-0" 0:0 0:1 0:2 0:3 0:4 (drop after produce)`}},

		{"sequence number used twice after a late response", "kafkajs", timeout + `idempotent=true retry={"retries":1}`,
			"delay 700ms after produce nth=2 times=2", "o-0 o-1",
			[]string{`falsely_acknowledged key "o-2" (delay 700ms after produce nth=2 times=2)`}},
		{"sequence number used twice after a delayed request", "kafkajs", timeout + `idempotent=true retry={"retries":1}`,
			"delay 700ms before produce nth=2 times=2", "o-0 o-1",
			[]string{`falsely_acknowledged key "o-2" (delay 700ms before produce nth=2 times=2)`}},
		{"rejected three times", "confluent-kafka", "3 each retries=2 retry.backoff.ms=10",
			"error NOT_ENOUGH_REPLICAS before produce nth=2 times=3", "o-0 o-2",
			[]string{`missing key "o-1" (error NOT_ENOUGH_REPLICAS before produce nth=2 times=3)`}},
		{"rejected three times", "kafkajs", `3 each retry={"retries":2}`,
			"error NOT_ENOUGH_REPLICAS before produce nth=2 times=3", "o-0 o-2",
			[]string{`missing key "o-1" (error NOT_ENOUGH_REPLICAS before produce nth=2 times=3)`}},

		{"sent after a request whose connection is closed", "confluent-kafka", "4 50 acks=0 batch.num.messages=1",
			"delay 1s, disconnect after produce nth=2", "o-0 o-1",
			[]string{`missing key "o-2" to key "o-3" (delay 1s, disconnect after produce nth=2)`}},
		{"retry after later records", "confluent-kafka", "4 0 batch.num.messages=1 max.in.flight=5",
			"delay 1s, error NOT_ENOUGH_REPLICAS before produce nth=2", "o-0 o-2 o-3 o-1", // the others are sent within this second
			[]string{`reordered key "o-1" 0:3 (delay 1s, error NOT_ENOUGH_REPLICAS before produce nth=2)`}},

		{"idempotent retry after a late response", "confluent-kafka", "3 each enable.idempotence=true socket.timeout.ms=500",
			"delay 3s after produce nth=2", "o-0 o-1 o-2", nil},
		{"retry after a delayed request was lost", "kafkajs", "3 each requestTimeout=2000",
			"delay 3s, disconnect before produce nth=2", "o-0 o-1 o-2", nil},
		{"retry after a delayed request was lost", "aiokafka", "3 each request_timeout_ms=2000",
			"delay 3s, disconnect before produce nth=2", "o-0 o-1 o-2", nil},
		{"retry after a delayed request was lost", "confluent-kafka", "3 each socket.timeout.ms=2000",
			"delay 3s, disconnect before produce nth=2", "o-0 o-1 o-2", nil},
		{"retry after a delayed request was lost", "Java", "3 each request.timeout.ms=2000",
			"delay 3s, disconnect before produce nth=2", "o-0 o-1 o-2", nil},
	} {
		t.Run(tt.name+", "+tt.client, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault))
			b.runWriter(t, tt.client, strings.Fields(tt.args)...)
			b.checkLogAndVerdict(t, tt.log, tt.findings...)
		})
	}
}

// ticks are ten equal records.
const ticks = "tick tick tick tick tick tick tick tick tick tick"

func TestVerdictEqualRecords(t *testing.T) {
	t.Parallel()
	t.Run("in three partitions under a delay", func(t *testing.T) {
		t.Parallel()
		b := startBroker(t, kafkatest.Topic("orders", 3), kafkatest.Fault("delay 20ms after produce"))
		client := b.client(t, kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		var records []*kgo.Record
		for partition := range int32(3) {
			records = append(records, &kgo.Record{Value: []byte("tick"), Partition: partition})
		}
		if err := client.ProduceSync(commandtest.Context(t), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		client.Close()
		b.checkLogAndDoubt(t, "tick tick tick")
	})
	t.Run("of two clients in the same millisecond", func(t *testing.T) {
		t.Parallel()
		b := startBroker(t, kafkatest.Topic("orders", 1))
		now := time.Now()
		for range 2 {
			client := b.client(t, kgo.DefaultProduceTopic("orders"))
			if err := client.ProduceSync(commandtest.Context(t), &kgo.Record{Value: []byte("tick"), Timestamp: now}).FirstErr(); err != nil {
				t.Fatal(err)
			}
			client.Close()
		}
		b.checkLogAndVerdict(t, "tick tick")
	})
	for _, tt := range []struct {
		name, fault string
		settings    []string
		log         string
		findings    []string
	}{
		{"in flight under a delay", "delay 300ms after produce", []string{"max.in.flight=10"}, ticks, nil},
		{"with one extra copy after a lost response", "disconnect after produce nth=5", []string{"max.in.flight=1"}, ticks + " tick",
			[]string{`duplicated value "tick" 0:4 0:5 (disconnect after produce nth=5)`}},
		{"with one extra copy after a delay", "delay 3s after produce nth=5", []string{"max.in.flight=1", "socket.timeout.ms=500"}, ticks + " tick",
			[]string{`duplicated value "tick" 0:4 0:5 (delay 3s after produce nth=5)`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault))
			b.runKcat(t, strings.Fields(ticks), append(tt.settings, singleRecordBatches...)...)
			b.checkLogAndDoubt(t, tt.log, tt.findings...)
		})
	}
}

func TestVerdictDeletedRecords(t *testing.T) {
	t.Parallel()
	const fault = "error NOT_LEADER_OR_FOLLOWER before produce nth=2"
	t.Run("by DeleteRecords", func(t *testing.T) {
		t.Parallel()
		b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(fault))
		b.runWriter(t, "confluent-kafka", "4", "each")
		client := b.client(t)
		upTo := kadm.Offsets{}
		upTo.AddOffset("orders", 0, 3, -1)
		if _, err := kadm.NewClient(client).DeleteRecords(commandtest.Context(t), upTo); err != nil {
			t.Fatal(err)
		}
		client.Close()
		b.checkLogAndVerdict(t, "o-3")
	})
	t.Run("by retention", func(t *testing.T) {
		t.Parallel()
		b := startBroker(t, kafkatest.Topic("orders", 1, "retention.bytes=100"), kafkatest.Fault(fault))
		b.runWriter(t, "confluent-kafka", "4", "each")
		b.checkLogAndVerdict(t, "o-2 o-3")
	})
}

func TestVerdictReset(t *testing.T) {
	t.Parallel()
	for name, reset := range map[string]func(t *testing.T, b *testBroker){
		"Broker.Reset": func(_ *testing.T, b *testBroker) { b.Reset() },
		"POST /reset": func(t *testing.T, b *testBroker) {
			resp, err := http.Post("http://"+b.HTTPAddr()+"/reset", "", nil)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			if resp.StatusCode/100 != 2 {
				t.Fatalf("POST /reset: %s", resp.Status)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"), kafkatest.Fault("disconnect after produce"))
			b.runWriter(t, "kafkajs", "1", "each")
			b.ClearFaults()
			reset(t, b)
			if err := b.Fault("error INVALID_RECORD before produce"); err != nil {
				t.Fatal(err)
			}
			b.runWriter(t, "kafkajs", "1", "each")
			b.checkLogAndVerdict(t, "o-0 o-0", `missing key "o-0" (error INVALID_RECORD before produce)`)
		})
	}
}

// TestVerdictKilledClient kills kcat after it has sent five batches and received no response.
func TestVerdictKilledClient(t *testing.T) {
	t.Parallel()
	const orders = "o-0 o-1 o-2 o-3 o-4"
	for _, tt := range []struct {
		name, fault string
		restart     bool // the orders are written again
		log         string
		findings    []string
	}{
		{"responses lost", "drop after produce times=all", false, orders,
			[]string{`unconfirmed value "o-0" to value "o-4" 0:0 (drop after produce times=all)`}},
		{"requests lost", "drop before produce", false, "",
			[]string{`missing value "o-0" to value "o-4" (drop before produce)`}},
		{"responses lost and client started again", "drop after produce", true, orders + " " + orders,
			[]string{`probably_duplicated value "o-0" to value "o-4" 0:0 0:5 (drop after produce)`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Fault(tt.fault))
			settings := append([]string{"enable.idempotence=true"}, singleRecordBatches...)
			killed := b.startKcat(t, strings.Fields(orders), settings...)
			commandtest.WaitUntil(t, "the orders arrive", func() bool { return len(b.Events()) == 5 })
			killed.Signal(t, syscall.SIGKILL)
			if tt.restart {
				b.runKcat(t, strings.Fields(orders), settings...)
			}
			b.checkLogAndVerdict(t, tt.log, tt.findings...)
		})
	}
}

// TestVerdictIdentity has two clients write an order with the same key.
func TestVerdictIdentity(t *testing.T) {
	t.Parallel()
	b := startBroker(t, kafkatest.Topic("orders", 1), kafkatest.Identity("key"))
	for _, order := range []string{"order", "the same order"} {
		client := b.client(t, kgo.DefaultProduceTopic("orders"))
		if err := client.ProduceSync(commandtest.Context(t), kgo.KeyStringRecord("o-0", order)).FirstErr(); err != nil {
			t.Fatal(err)
		}
		client.Close()
	}
	b.checkLogAndVerdict(t, "o-0 o-0", `duplicated key "o-0" 0:0 0:1`)
}
