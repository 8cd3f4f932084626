package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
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
		state        string
		kind         verdict.Kind // of a finding; "" for none
	}{
		{"no finding", "a b c", nil, "exactly_once", ""},
		{"equal records after a fault", "a a b", options{kafkatest.Fault("delay 1ms after produce")}, "at_least_once", ""},
		{"duplicate", "a b c", options{duplicate}, "at_least_once", verdict.Duplicated},
		{"stored, and the client got an error", "a b c", options{kafkatest.Fault("error INVALID_RECORD after produce")}, "at_least_once", verdict.Unconfirmed},
		{"loss", "a b c", options{loss}, "not_exactly_once", verdict.Missing},
		{"duplicate and loss", "a b c", options{duplicate, loss}, "not_exactly_once", verdict.Missing},
		{"duplicate and the expected number", "a b c", options{duplicate, records(3)}, "at_least_once", verdict.Duplicated},
		{"more than expected", "a b c", options{records(2)}, "at_least_once", verdict.WrongCount},
		{"none expected", "a", options{records(0)}, "not_exactly_once", verdict.WrongCount},
		{"fewer than expected", "a b", options{records(3)}, "not_exactly_once", verdict.WrongCount},
		{"a duplicate hides a loss", "a b", options{duplicate, records(3)}, "not_exactly_once", verdict.WrongCount},
		{"same identity", "a a b", options{kafkatest.Identity("value"), records(2)}, "at_least_once", verdict.Duplicated},
		{"the same identity hides a loss", "a a a b", options{kafkatest.Identity("value"), records(3)}, "not_exactly_once", verdict.WrongCount},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := kafkatest.RunT(t, append(c.options, kafkatest.Seed(42), kafkatest.Topic("orders", 1), kafkatest.Expect("at-least-once"))...)
			cl := newClient(t, b, kgo.DisableIdempotentWrite())
			send(t, cl, "orders", strings.Fields(c.values)...)
			cl.Close()
			v := finalVerdict(t, b, kafkatest.Query{})
			if string(v.State) != c.state || (len(findingsOf(v, c.kind)) > 0) != (c.kind != "") {
				t.Errorf("got %s, want %s with %q:\n%s", v.State, c.state, c.kind, v)
			}
			if c.kind != "" { // equal records are a finding only if the response was slow
				savedtext.Check(t, "", v.String())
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
	b := kafkatest.RunT(t, kafkatest.Seed(42), kafkatest.Topic("orders", 1), kafkatest.Topic("app-changelog", 1), kafkatest.Identity("key"), kafkatest.Ignore("*-changelog"))
	cl := newClient(t, b)
	send(t, cl, "app-changelog", "1", "2")
	var f fakeT
	b.Check(&f)
	f.wantSavedErrors(t)

	send(t, cl, "orders", "a")
	v := finalVerdict(t, b, kafkatest.Query{})
	if v.State != kafkatest.ExactlyOnce || len(v.Topics) != 1 || !slices.Equal(v.Ignored, []string{"app-changelog"}) || !strings.Contains(v.String(), "app-changelog") {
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
	v := finalVerdict(t, b, kafkatest.Query{})
	var got []string
	for _, topic := range v.Topics {
		got = append(got, topic.Name, string(topic.State))
		for _, f := range topic.Findings {
			savedtext.Check(t, topic.Name, f.Text)
		}
	}
	if want := "audit not_exactly_once orders not_exactly_once views exactly_once"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s:\n%s", got, want, v)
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
