package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// send writes each value in its own batch, and ignores errors as a careless program does.
func send(t *testing.T, cl *kgo.Client, topic string, values ...string) {
	for _, v := range values {
		cl.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("k"), Value: []byte(v)})
	}
}

func finalVerdict(t *testing.T, b *kafkatest.Broker, q kafkatest.Query) kafkatest.Verdict {
	t.Helper()
	q.Final = true
	v, err := b.Verdict(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAtLeastOnce(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	duplicate, loss := kafkatest.Fault("disconnect after produce nth=1"), kafkatest.Fault("error INVALID_RECORD before produce nth=3")
	records := func(n uint64) kafkatest.Option { return kafkatest.ExpectRecords("orders", n) }
	type options = []kafkatest.Option
	for _, c := range []struct {
		name, values string
		options      options
		state, text  string
	}{
		{"no finding", "a b c", nil, "exactly_once", "is exactly once"},
		{"equal records after a fault", "a a b", options{kafkatest.Fault("delay 1ms after produce")}, "at_least_once", "is at least once"},
		{"duplicate", "a b c", options{duplicate}, "at_least_once", "offsets 0 and 1 hold"},
		{"stored, and the client got an error", "a b c", options{kafkatest.Fault("error INVALID_RECORD after produce")}, "at_least_once", "unconfirmed"},
		{"loss", "a b c", options{loss}, "not_exactly_once", "is not at least once"},
		{"duplicate and loss", "a b c", options{duplicate, loss}, "not_exactly_once", "missing"},
		{"duplicate and the expected number", "a b c", options{duplicate, records(3)}, "at_least_once", "is at least once"},
		{"more than expected", "a b c", options{records(2)}, "at_least_once", "wrong count"},
		{"none expected", "a", options{records(0)}, "not_exactly_once", "wrong count"},
		{"fewer than expected", "a b", options{records(3)}, "not_exactly_once", "wrong count"},
		{"a duplicate hides a loss", "a b", options{duplicate, records(3)}, "not_exactly_once", "3 records were expected, and 2 stored without the duplicates"},
		{"same identity", "a a b", options{kafkatest.Identity("value"), records(2)}, "at_least_once", `same value "a"`},
		{"the same identity hides a loss", "a a a b", options{kafkatest.Identity("value"), records(3)}, "not_exactly_once", "2 stored without the duplicates"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := kafkatest.RunT(t, append(c.options, kafkatest.Topic("orders", 1), kafkatest.Expect("at-least-once"))...)
			cl := newClient(t, b, kgo.DisableIdempotentWrite())
			send(t, cl, "orders", strings.Fields(c.values)...)
			cl.Close()
			v := finalVerdict(t, b, kafkatest.Query{})
			if string(v.State) != c.state || !strings.Contains(v.String(), c.text) {
				t.Errorf("got %s, want %s with %q:\n%s", v.State, c.state, c.text, v)
			}
			if c.state == "not_exactly_once" {
				return
			}
			b.Check(t)
			var strict fakeT
			if b.CheckExactlyOnce(&strict); strict.Failed() != (v.State == kafkatest.AtLeastOnce) {
				t.Errorf("CheckExactlyOnce reports %q for:\n%s", strict.errors, v)
			}
		})
	}
}

func TestAtLeastOnceWaitsForTheRest(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Expect("at-least-once"),
		kafkatest.ExpectRecords("orders", 3), kafkatest.Fault("disconnect after produce"))
	send(t, newClient(t, b, kgo.DisableIdempotentWrite()), "orders", "a", "b")
	if v, err := b.Verdict(t.Context()); err != nil || v.State != kafkatest.Pending {
		t.Errorf("got %v, %v; want pending", v, err)
	}
}

func TestIgnore(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Topic("app-changelog", 1), kafkatest.Identity("key"), kafkatest.Ignore("*-changelog"))
	cl := newClient(t, b)
	send(t, cl, "app-changelog", "1", "2")
	var f fakeT
	b.Check(&f)
	f.wantError(t, "nothing was judged")

	send(t, cl, "orders", "a")
	v := finalVerdict(t, b, kafkatest.Query{})
	if v.State != kafkatest.ExactlyOnce || len(v.Topics) != 1 || !slices.Equal(v.Ignored, []string{"app-changelog"}) || !strings.Contains(v.String(), "not judged: app-changelog") {
		t.Errorf("got %s", v)
	}
	if v := finalVerdict(t, b, kafkatest.Query{Topics: []string{"app-changelog"}}); v.State != kafkatest.NotExactlyOnce {
		t.Errorf("a topic that is asked for by name is not judged: %s", v)
	}
}

func TestIdentityOfOneTopic(t *testing.T) {
	b := kafkatest.RunT(t, kafkatest.Identity("orders:field=order.id"), kafkatest.Identity("key"), kafkatest.Identity("views:none"))
	cl := newClient(t, b, kgo.AllowAutoTopicCreation())
	for _, topic := range []string{"audit", "orders", "views"} {
		send(t, cl, topic, `{"order": {"id": "o-1"}, "at": 1}`, `{"order": {"id": "o-2"}}`, `{"at": 2, "order": {"id": "o-1"}}`)
	}
	text := finalVerdict(t, b, kafkatest.Query{}).String()
	for _, want := range []string{`offsets 0, 1 and 2 hold records with the same key "k"`, `offsets 0 and 2 hold records with the same field order.id "o-1"`, "views is exactly once"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}

func TestExpectOverHTTP(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"))
	cl := newClient(t, b)
	for _, c := range []struct {
		scenario, query, state string
	}{
		{`"expect": "at-least-once", "identity": ["audit:key"]`, "", "at_least_once"},
		{`"expect": "at-least-once", "identity": ["audit:key"]`, "&expect=exactly-once", "not_exactly_once"},
		{`"identity": "audit:key", "ignore": "aud*"`, "", "exactly_once"},
		{`"identity": "audit:key"`, "", "not_exactly_once"},
		{`"identity": "audit:key"`, "&expect=at-least-once", "at_least_once"},
		{`"identity": "audit:key"`, "&ignore=other&ignore=audit", "exactly_once"},
		{`"identity": "orders:key"`, "", "exactly_once"},
	} {
		if text := postScenario(t, b, `{"topics": ["orders", "audit"], `+c.scenario+"}"); text != "" {
			t.Fatal(text)
		}
		send(t, cl, "orders", "a")
		send(t, cl, "audit", "a", "b")
		var got struct {
			State string
			OK    bool
		}
		if err := json.Unmarshal([]byte(call(t, b, "GET", "/verdict?wait=10s"+c.query, "")), &got); err != nil {
			t.Fatal(err)
		}
		if got.State != c.state || got.OK != (c.state != "not_exactly_once") {
			t.Errorf("%s with %q: got %+v, want %s", c.scenario, c.query, got, c.state)
		}
	}
	for query, want := range map[string]string{"expect=at-most-once": "invalid expect", "ignore=%5B": "invalid ignore"} {
		if got := call(t, b, "GET", "/verdict?"+query, ""); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", query, got)
		}
	}
}
