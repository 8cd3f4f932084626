package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func wantCounts(t *testing.T, b *kafkatest.Broker, want map[string]int) {
	t.Helper()
	for rule, n := range want {
		if got, err := b.Fired(rule); got != n || err != nil {
			t.Errorf("%q has fired %d times (%v), want %d", rule, got, err, n)
		}
	}
}

func TestObserve(t *testing.T) {
	const billing, other = "observe before offset_commit group=billing", "observe before offset_commit group=other"
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(billing), kafkatest.Fault(other),
		kafkatest.Fault("observe after produce name=writes"), kafkatest.Fault("error REQUEST_TIMED_OUT before offset_commit"))
	produce(t, newClient(t, b), 0, 3)
	consumer := newClient(t, b, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err := consumer.PollFetches(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	if consumer.CommitUncommittedOffsets(t.Context()) == nil {
		t.Error("the fault has not hit the first commit")
	}
	if err := consumer.CommitUncommittedOffsets(t.Context()); err != nil {
		t.Error(err)
	}
	wantCounts(t, b, map[string]int{billing: 2, other: 0, "writes": 3, "": 1})
	for _, e := range b.Events() {
		if strings.Contains(strings.Join(e.Rules, ""), "observe") {
			t.Errorf("an event names an observer as its fault: %v", e)
		}
	}
	b.CheckExactlyOnce(t, "orders")
}

func TestObserveLostBatch(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Brokers(2),
		kafkatest.Fault("crash lose after produce"), kafkatest.Fault("observe after produce name=writes"))
	produce(t, newClient(t, b, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())), 0, 1)
	wantCounts(t, meanDamage(t, b), map[string]int{"writes": 1})
}

func TestObserveRetries(t *testing.T) {
	observers := []kafkatest.Option{kafkatest.Fault("observe before produce batch=new name=new"), kafkatest.Fault("observe before produce batch=retry name=retry")}
	for name, start := range map[string]func(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker{
		"broker": func(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
			return kafkatest.RunT(t, append(options, observers...)...)
		},
		"gateway": func(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
			return kafkatest.RunT(t, append(observers, fencepost.Upstream(kafkatest.RunT(t, options...).Bootstrap()))...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := start(t, kafkatest.Topic("orders", 1), kafkatest.Fault("error INVALID_RECORD before produce nth=2"))
			cl := newClient(t, b, kgo.DisableIdempotentWrite())
			for i := range 4 { // the third is a retry with other bytes
				record := &kgo.Record{Value: []byte("same"), Headers: []kgo.RecordHeader{{Key: strings.Repeat("a", i+1)}}}
				if err := cl.ProduceSync(t.Context(), record).FirstErr(); (err != nil) != (i == 1) {
					t.Fatalf("record %d: %v", i, err)
				}
			}
			wantCounts(t, b, map[string]int{"new": 3, "retry": 1})
		})
	}
}

func TestObserveInSuite(t *testing.T) {
	const test, class = "/scenario?scope=test ", "/scenario?scope=class "
	const shared, own, fault = "observe before produce name=n", "observe before fetch", "drop after produce"
	flags := []kafkatest.Option{kafkatest.Fault(suiteRule), kafkatest.Fault(shared)}
	for name, c := range map[string]struct{ steps, want []string }{
		"an observer in the scenario": {[]string{test + "faults: [" + own + "]"}, []string{suiteRule, shared, own}},
		"an added observer":           {[]string{test, "/faults " + own}, []string{suiteRule, shared, own}},
		"a fault in the scenario":     {[]string{class + "faults: [" + fault + "]"}, []string{shared, fault}},
		"a fault at another API":      {[]string{test + "faults: [drop after fetch]"}, []string{suiteRule, shared, "drop after fetch"}},
		"an observer, then a fault":   {[]string{test, "/faults " + own, "/faults " + fault}, []string{shared, own, fault}},
		"the same observer":           {[]string{test + "faults: [" + shared + "]"}, []string{suiteRule, shared}},
		"the same name":               {[]string{test, "/faults " + own + " name=n"}, []string{suiteRule, own + " name=n"}},
	} {
		t.Run(name, func(t *testing.T) {
			var rules []web.Rule
			if err := json.Unmarshal(playSuite(t, flags, c.steps, "/faults"), &rules); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, r := range rules {
				got = append(got, r.Text)
				if r.Observer != strings.HasPrefix(r.Text, "observe") {
					t.Errorf("%q has observer: %v", r.Text, r.Observer)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the rules are %q, want %q", got, c.want)
			}
		})
	}
}
