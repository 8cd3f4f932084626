package api

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kgo"
)

// writeEqual writes two equal records with a lost acknowledgement, and a record to another topic.
func writeEqual(t *testing.T, options ...fencepost.Option) *fencepost.Broker {
	t.Helper()
	b := fencepost.RunT(t, append(options, fencepost.Topic("orders", 1), fencepost.Topic("audit", 1), fencepost.Fault("disconnect after produce"))...)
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
		options []fencepost.Option
		want    []string // in the errors; nil for none
	}{
		"no option": {nil, []string{"orders is UNDECIDED", `fencepost.ExpectRecords("orders", N)`, `fencepost.Identity("orders:key")`, `fencepost.Expect("at-least-once")`}},
		"two":       {[]fencepost.Option{fencepost.ExpectRecords("orders", 2)}, nil},
		"one":       {[]fencepost.Option{fencepost.ExpectRecords("orders", 1)}, []string{"orders is not exactly once"}},
		"identity":  {[]fencepost.Option{fencepost.Identity("orders:key")}, []string{"orders is not exactly once"}},
		"promise":   {[]fencepost.Option{fencepost.Expect("at-least-once")}, nil},
		"strict":    {[]fencepost.Option{fencepost.Strict()}, []string{"orders fails the strict check"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var checked fakeT
			writeEqual(t, tt.options...).Check(&checked)
			got := strings.Join(checked.errors, "\n")
			if checked.Failed() != (tt.want != nil) {
				t.Errorf("got the errors %q, want %q", got, tt.want)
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
				b := fencepost.RunT(t, fencepost.InMemory(), fencepost.Topic("orders", 1), fencepost.Fault(rule))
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
				if !strings.Contains(got, want) || strings.Contains(got, "exactly once") != hasGivenUp {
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
		if !strings.HasSuffix(v.Text, "\nUNDECIDED\n") || !strings.Contains(v.Text, advice) || strings.Contains(v.Text, "exactly once") {
			t.Errorf("want UNDECIDED, %s, and no topic that is exactly once:\n%s", advice, v.Text)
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
		want         string // in the errors; "" for none
	}{
		"a duplicate":                {rule: lostAck, client: plain, want: "duplicated"},
		"a false acknowledgement":    {rule: "crash lose after produce", client: append(plain, kgo.RequiredAcks(kgo.LeaderAck())), want: "falsely acknowledged"},
		"an idempotent producer":     {rule: lostAck},
		"at least once":              {rule: lostAck, client: plain, expect: "at-least-once"},
		"the test asks":              {rule: lostAck, client: plain, asks: true},
		"the client gets the errors": {rule: "error INVALID_RECORD before produce"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var test cleanupT
			options := []fencepost.Option{fencepost.Brokers(2), fencepost.Topic("orders", 1), fencepost.Fault(tt.rule)}
			if tt.expect != "" {
				options = append(options, fencepost.Expect(tt.expect))
			}
			b := fencepost.RunT(&test, options...)
			newClient(t, b, tt.client...).ProduceSync(t.Context(), kgo.KeyStringRecord("o-0", "order"))
			if tt.asks {
				meanDamage(t, b)
			}
			test.end()
			if got := strings.Join(test.errors, "\n"); test.Failed() != (tt.want != "") || !strings.Contains(got, tt.want) {
				t.Errorf("got the errors %q, want %q", got, tt.want)
			}
		})
	}
}

// meanDamage asks for the verdict, so that RunT leaves the records of the broker to the test.
func meanDamage(t *testing.T, b *fencepost.Broker) *fencepost.Broker {
	t.Helper()
	if _, err := b.Verdict(t.Context()); err != nil {
		t.Fatal(err)
	}
	return b
}
