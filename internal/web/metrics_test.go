package web

import (
	"bufio"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// scrape returns the metrics of fencepost by name and labels.
func (h *harness) scrape() map[string]string {
	h.t.Helper()
	all := map[string]string{}
	for s := bufio.NewScanner(h.get("/metrics").Body); s.Scan(); {
		if name, value, ok := cutLast(s.Text(), " "); ok && strings.HasPrefix(name, "fencepost_") {
			all[name] = value
		}
	}
	return all
}

func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

func wantMetrics(t *testing.T, got map[string]string, want map[string]string) {
	t.Helper()
	for name, value := range want {
		if got[name] != value {
			t.Errorf("%s: got %q, want %q", name, got[name], value)
		}
	}
}

func TestMetrics(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	h.addRule("disconnect before produce")
	h.produce(batch{topic: "audit", records: 5})
	h.addRule("error 14 after produce partition=1")
	h.produce(batch{topic: "audit", partition: 1, records: 5})
	h.produce(batch{topic: "audit", records: 1, noAcks: true})
	h.produce(batch{topic: "nothing", records: 1})
	wantMetrics(t, h.scrape(), map[string]string{
		`fencepost_batches_total{outcome="accepted"}`:     "6",
		`fencepost_batches_total{outcome="duplicate"}`:    "1",
		`fencepost_batches_total{outcome="out_of_order"}`: "1",
		`fencepost_batches_total{outcome="fenced"}`:       "1",
		`fencepost_batches_total{outcome="rejected"}`:     "1",
		`fencepost_batches_total{outcome="not_received"}`: "1",
		"fencepost_records_total":                         "14",
		"fencepost_records_aborted_total":                 "0",
		"fencepost_responses_lost_total":                  "1",
		"fencepost_false_errors_total":                    "1",
		"fencepost_not_requested_total":                   "1",
		"fencepost_topics":                                "3",
		"fencepost_fault_rules":                           "3",
		"fencepost_connections":                           "3",
		"fencepost_connections_opened_total":              "7",
		`fencepost_build_info{version="v1.2.3"}`:          "1",
		`fencepost_faults_fired_total{rule="disconnect after produce topic=orders attempt=1 sequence=3"}`: "1",
		`fencepost_faults_fired_total{rule="disconnect before produce"}`:                                  "1",
	})
}

func TestMetricsOfFindings(t *testing.T) {
	h := newHarness(t)
	h.addRule("disconnect after produce")
	h.produce(batch{topic: "orders", records: 2})
	h.produce(batch{topic: "orders", records: 2})
	wantMetrics(t, h.scrape(), map[string]string{`fencepost_findings{kind="duplicated",topic="orders"}`: "2"})
}

func TestMetricsOfEqualRules(t *testing.T) {
	h := newHarness(t)
	h.addRule(`drop before init_producer_id client="a \"b\" \xff*" times=all`)
	h.addRule("drop before init_producer_id times=2")
	h.addRule("drop before init_producer_id times=2")
	for range 3 {
		h.request(kmsg.NewPtrInitProducerIDRequest())
	}
	wantMetrics(t, h.scrape(), map[string]string{
		`fencepost_faults_fired_total{rule="drop before init_producer_id times=2"}`: "3",
		"fencepost_fault_rules": "3",
	})
}

func TestMetricsLeaveObserversOut(t *testing.T) {
	h := newHarness(t)
	h.addRule("observe before init_producer_id")
	h.request(kmsg.NewPtrInitProducerIDRequest())
	wantMetrics(t, h.scrape(), map[string]string{`fencepost_faults_fired_total{rule="observe before init_producer_id"}`: "", "fencepost_fault_rules": "0"})
}

func TestMetricsAfterReset(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	h.server.o.OnReset()
	wantMetrics(t, h.scrape(), map[string]string{`fencepost_batches_total{outcome="accepted"}`: "0", "fencepost_topics": "0"})
}

func TestMetricsWithoutConnections(t *testing.T) {
	h := newHarness(t)
	h.server.o.Connections = nil
	wantMetrics(t, h.scrape(), map[string]string{"fencepost_connections": "0"})
}

func TestMetricsLint(t *testing.T) {
	h := newHarness(t)
	h.produceExamples()
	h.server.Observe("Produce", time.Millisecond, 100, 50)
	problems, err := promlint.New(h.get("/metrics").Body).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "fencepost_") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}
}

func TestObserve(t *testing.T) {
	h := newHarness(t)
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 100 {
				h.server.Observe("Produce", 30*time.Microsecond, 100, 50)
				h.server.Observe("Fetch", 2*time.Second, 10, 1000)
			}
		})
	}
	wg.Wait()
	wantMetrics(t, h.scrape(), map[string]string{
		`fencepost_request_seconds_count{api="Produce"}`:               "800",
		`fencepost_request_seconds_bucket{api="Produce",le="2.5e-05"}`: "0",
		`fencepost_request_seconds_bucket{api="Produce",le="5e-05"}`:   "800",
		`fencepost_request_seconds_bucket{api="Fetch",le="1"}`:         "0",
		`fencepost_request_seconds_bucket{api="Fetch",le="5"}`:         "800",
		`fencepost_request_bytes_total{api="Produce"}`:                 "80000",
		`fencepost_response_bytes_total{api="Produce"}`:                "40000",
		`fencepost_response_bytes_total{api="Fetch"}`:                  "800000",
	})
}

func TestObserveAllocations(t *testing.T) {
	s := newHarness(t).server
	s.Observe("Produce", time.Millisecond, 100, 50)
	if n := testing.AllocsPerRun(1000, func() { s.Observe("Produce", time.Millisecond, 100, 50) }); n != 0 {
		t.Errorf("got %v allocations, want none", n)
	}
}

func BenchmarkObserve(b *testing.B) {
	s := newHarness(b).server
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			s.Observe("Produce", 80*time.Microsecond, 100_000, 60)
		}
	})
}
