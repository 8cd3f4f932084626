package api

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// writeEqual writes two equal records with a lost acknowledgement, and a record to another topic.
func writeEqual(t *testing.T, options ...kafkatest.Option) *kafkatest.Broker {
	t.Helper()
	b := kafkatest.RunT(t, append(options, kafkatest.Topic("orders", 1), kafkatest.Topic("audit", 1), kafkatest.Fault("disconnect after produce"))...)
	client := newClient(t, b)
	produce(t, client, 0, 1)
	produce(t, client, 0, 1)
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "audit", Value: []byte("two orders")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return b
}

// TestCheckUndecided follows each piece of advice of an undecided check.
func TestCheckUndecided(t *testing.T) {
	for name, tt := range map[string]struct {
		options []kafkatest.Option
		want    []string     // in the errors; nil for none
		kind    verdict.Kind // of a finding; "" for any
	}{
		"no option": {nil, []string{"UNDECIDED", `kafkatest.ExpectRecords("orders", N)`, `kafkatest.Identity("orders:key")`, `kafkatest.Expect("at-least-once")`}, ""},
		"two":       {[]kafkatest.Option{kafkatest.ExpectRecords("orders", 2)}, nil, ""},
		"one":       {[]kafkatest.Option{kafkatest.ExpectRecords("orders", 1)}, []string{"orders"}, verdict.WrongCount},
		"identity":  {[]kafkatest.Option{kafkatest.Identity("orders:key")}, []string{"orders"}, verdict.Duplicated},
		"promise":   {[]kafkatest.Option{kafkatest.Expect("at-least-once")}, nil, ""},
		"strict":    {[]kafkatest.Option{kafkatest.Strict()}, []string{"orders"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var checked fakeT
			b := writeEqual(t, tt.options...)
			b.Check(&checked)
			got := strings.Join(checked.errors, "\n")
			if checked.Failed() != (tt.want != nil) {
				t.Errorf("got the errors %q, want %q", got, tt.want)
			}
			if tt.kind != "" {
				checked.wantError(t, strings.TrimSpace(wantVerdict(t, b, tt.kind)))
			}
			if strings.Contains(got, "UNDECIDED") != (tt.options == nil) {
				t.Errorf("want UNDECIDED only without an option:\n%s", got)
			}
			for _, want := range tt.want {
				if !strings.Contains(got, want) {
					t.Errorf("want %s in:\n%s", want, got)
				}
			}
		})
	}
}

// TestCheckWhileClientWaits checks a test whose producer has not got the acknowledgement of its record.
func TestCheckWhileClientWaits(t *testing.T) {
	const rule = "drop after produce"
	for want, hasGivenUp := range map[string]bool{"UNDECIDED": false, "unconfirmed": true} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Seed(42), kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
				client := newClient(t, b, kgo.Dialer(b.Dial), kgo.ProduceRequestTimeout(time.Minute))
				client.Produce(t.Context(), kgo.StringRecord("order"), nil)
				if err := b.WaitFired(t.Context(), rule, 1); err != nil {
					t.Fatal(err)
				}
				if hasGivenUp {
					client.Close()
				}
				var checked fakeT
				b.CheckExactlyOnce(&checked)
				got := strings.Join(checked.errors, "\n")
				checked.wantSavedErrors(t)
				if strings.Contains(got, "UNDECIDED") == hasGivenUp {
					t.Errorf("want %s, got:\n%s", want, got)
				}
			})
		})
	}
}

func TestUndecidedOverHTTP(t *testing.T) {
	t.Parallel()
	b := writeEqual(t, fencepost.HTTP("127.0.0.1:0"))
	for language, advice := range map[string]string{
		"": "--records orders=N", "python": `{"name": "orders", "records": N}`, "java": `identity = "orders:key"`, "node": "expect: 'at-least-once'",
	} {
		resp, err := http.Get("http://" + b.HTTPAddr() + "/verdict?final=true&language=" + language)
		if err != nil {
			t.Fatal(err)
		}
		var v web.Verdict
		err = json.NewDecoder(resp.Body).Decode(&v)
		resp.Body.Close()
		if err != nil || v.Result != verdict.ResultUndecided || v.OK {
			t.Fatalf("error %v, result %q, ok %v, want undecided", err, v.Result, v.OK)
		}
		if !strings.Contains(v.Text, "UNDECIDED") || !strings.Contains(v.Text, advice) {
			t.Errorf("want UNDECIDED and %s:\n%s", advice, v.Text)
		}
		if language == "" {
			savedtext.Check(t, "", regexp.MustCompile(`.*\baudit\b.*`).FindString(v.Text)) // it must not be called exactly once
		}
		if language != "" && strings.Contains(v.Text, "--") {
			t.Errorf("the text for %s names a flag:\n%s", language, v.Text)
		}
	}
}

// A cleanupT is a test whose end the caller decides.
type cleanupT struct {
	fakeT
	end func()
}

func (t *cleanupT) Cleanup(f func()) { t.end = f }

func TestRunTWithoutCheck(t *testing.T) {
	const lostAck = "disconnect after produce"
	plain := []kgo.Opt{kgo.DisableIdempotentWrite()}
	for name, tt := range map[string]struct {
		rule, expect string
		client       []kgo.Opt
		asks         bool
		want         verdict.Kind // of the finding that fails the test; "" for none
	}{
		"a duplicate":                {rule: lostAck, client: plain, want: verdict.Duplicated},
		"a false acknowledgement":    {rule: "crash lose after produce", client: append(plain, kgo.RequiredAcks(kgo.LeaderAck())), want: verdict.FalselyAcknowledged},
		"an idempotent producer":     {rule: lostAck},
		"at least once":              {rule: lostAck, client: plain, expect: "at-least-once"},
		"the test asks":              {rule: lostAck, client: plain, asks: true},
		"the client gets the errors": {rule: "error INVALID_RECORD before produce"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var test cleanupT
			options := []kafkatest.Option{kafkatest.Brokers(2), kafkatest.Topic("orders", 1), kafkatest.Fault(tt.rule)}
			if tt.expect != "" {
				options = append(options, kafkatest.Expect(tt.expect))
			}
			b := kafkatest.RunT(&test, options...)
			newClient(t, b, tt.client...).ProduceSync(t.Context(), kgo.KeyStringRecord("o-0", "order"))
			if tt.asks {
				meanDamage(t, b)
			}
			test.end()
			if got := strings.Join(test.errors, "\n"); test.Failed() != (tt.want != "") {
				t.Errorf("got the errors %q, want %q", got, tt.want)
			}
			if tt.want != "" {
				test.wantError(t, strings.TrimSpace(wantVerdict(t, b, tt.want, "o-0")))
			}
		})
	}
}

// meanDamage asks for the verdict, so that RunT leaves the records of the broker to the test.
func meanDamage(t *testing.T, b *kafkatest.Broker) *kafkatest.Broker {
	t.Helper()
	if _, err := b.Verdict(t.Context()); err != nil {
		t.Fatal(err)
	}
	return b
}
