package web

import (
	"context"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/prometheus/client_golang/prometheus"
)

// A sample has the values of one scrape.
type sample struct {
	verdict.Counts     // of all topics
	topics         int // with batches
	rules          []fault.Status
	findings       map[finding]uint64 // number of records
	open, opened   int64              // connections of Kafka clients
}

// A finding has the labels of a metric.
type finding struct{ topic, kind string }

// A simpleMetric has one value and no labels.
type simpleMetric struct {
	name, help string
	kind       prometheus.ValueType
	value      func(*sample) uint64
}

const (
	counter = prometheus.CounterValue
	gauge   = prometheus.GaugeValue
)

var simpleMetrics = []simpleMetric{
	{"records_total", "Records appended.", counter, func(s *sample) uint64 { return s.Records }},
	{"records_aborted_total", "Records appended in transactions that were aborted.", counter, func(s *sample) uint64 { return s.Aborted }},
	{"responses_lost_total", "Responses to stored batches that did not reach the client.", counter, func(s *sample) uint64 { return s.ResponsesLost }},
	{"false_errors_total", "Errors that were returned for stored batches.", counter, func(s *sample) uint64 { return s.FalseErrors }},
	{"not_requested_total", "Batches sent with acks=0.", counter, func(s *sample) uint64 { return s.NotRequested }},
	{"topics", "Topics with batches.", gauge, func(s *sample) uint64 { return uint64(s.topics) }},
	{"fault_rules", "Fault rules.", gauge, func(s *sample) uint64 { return uint64(len(s.rules)) }},
	{"connections", "Open connections of Kafka clients.", gauge, func(s *sample) uint64 { return uint64(s.open) }},
	{"connections_opened_total", "Connections that Kafka clients have opened.", counter, func(s *sample) uint64 { return uint64(s.opened) }},
}

// A collector reads the values of the journal and the fault rules for each scrape. Counters go down
// after a reset and when a topic is deleted. Prometheus treats that as a restart.
type collector struct {
	o       *Options
	simple  []*prometheus.Desc // of simpleMetrics
	batches *prometheus.Desc
	fired   *prometheus.Desc
	found   *prometheus.Desc
	build   *prometheus.Desc
}

func newCollector(o *Options) *collector {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("fencepost_"+name, help, labels, nil)
	}
	c := &collector{
		o:       o,
		batches: desc("batches_total", "Deliveries of batches, by result.", "outcome"),
		fired:   desc("faults_fired_total", "How often a fault rule has fired.", "rule"),
		found:   desc("findings", "Records with a finding of the verdict.", "topic", "kind"),
		build:   desc("build_info", "1, with the version as a label.", "version"),
	}
	for _, f := range simpleMetrics {
		c.simple = append(c.simple, desc(f.name, f.help))
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range slices.Concat(c.simple, []*prometheus.Desc{c.batches, c.fired, c.found, c.build}) {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(to chan<- prometheus.Metric) {
	send := func(d *prometheus.Desc, kind prometheus.ValueType, value uint64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, kind, float64(value), labels...)
	}
	s := c.sample()
	for i, f := range simpleMetrics {
		send(c.simple[i], f.kind, f.value(s))
	}
	for outcome, n := range map[string]uint64{
		"accepted": s.Batches, "duplicate": s.Duplicates, "out_of_order": s.OutOfOrder,
		"fenced": s.Fenced, "rejected": s.Rejected, "not_received": s.NotReceived, "unknown": s.Unknown,
	} {
		send(c.batches, counter, n, outcome)
	}
	for rule, n := range firings(s.rules) {
		send(c.fired, counter, n, rule)
	}
	for f, n := range s.findings {
		send(c.found, gauge, n, f.topic, f.kind)
	}
	send(c.build, gauge, 1, c.o.Version)
}

func (c *collector) sample() *sample {
	counts := c.o.Journal.Counts()
	faults := slices.DeleteFunc(c.o.Faults.Status(), func(s fault.Status) bool { return s.Rule.IsObserver() })
	s := &sample{topics: len(counts), rules: faults, findings: c.findings()}
	for _, t := range counts {
		s.add(&t)
	}
	if c.o.Connections != nil {
		s.open, s.opened = c.o.Connections()
	}
	return s
}

// findings returns the current findings. There may be several topics of one name, because deleted topics
// count as well.
func (c *collector) findings() map[finding]uint64 {
	all := map[finding]uint64{}
	v, _ := c.o.Journal.Verdict(context.Background(), verdict.Query{}) // it fails only if the context ends
	for _, t := range v.Topics {
		for kind, n := range t.Totals {
			all[finding{strings.ToValidUTF8(t.Name, "?"), string(kind)}] += uint64(n)
		}
	}
	return all
}

// add adds the counts of a topic.
func (s *sample) add(t *verdict.Counts) {
	s.Records += t.Records
	s.Aborted += t.Aborted
	s.Batches += t.Batches
	s.Duplicates += t.Duplicates
	s.OutOfOrder += t.OutOfOrder
	s.Fenced += t.Fenced
	s.Rejected += t.Rejected
	s.NotReceived += t.NotReceived
	s.Unknown += t.Unknown
	s.ResponsesLost += t.ResponsesLost
	s.FalseErrors += t.FalseErrors
	s.NotRequested += t.NotRequested
}

// firings returns how often rules fired, by their text. It adds up rules with the same text, because Prometheus rejects
// two values with the same labels.
func firings(rules []fault.Status) map[string]uint64 {
	fired := map[string]uint64{}
	for _, s := range rules {
		fired[s.Rule.String()] += uint64(s.Fired)
	}
	return fired
}
