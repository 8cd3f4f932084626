//lint:file-ignore SA1019 this file tests the deprecated names

// This file is written against commit 2b8c6a4, and must compile and pass there, too. So it uses no later
// name, and nothing from other test files. Add to it, but do not change it.

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/twmb/franz-go/pkg/kgo"
)

// oldProducer writes three records to the topic orders, one in each request. The client stays connected.
func oldProducer(t *testing.T, b *fencepost.Broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Addr()), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return time.Millisecond }))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	for i := range 3 {
		if err := cl.ProduceSync(t.Context(), kgo.KeyStringRecord(fmt.Sprint("o-", i), "an order")).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	return cl
}

func TestDeprecatedSweepOptions(t *testing.T) {
	var rules []string
	fencepost.Sweep(t, func(t *testing.T, b *fencepost.Broker) {
		oldProducer(t, b).Close()
		for _, f := range b.Faults() {
			if f.Fired > 0 {
				rules = append(rules, f.Rule.String())
			}
		}
	}, fencepost.With(fencepost.Topic("orders", 1), fencepost.UnknownProducer("refuse")),
		fencepost.Only("produce/after/delay/*"), fencepost.Skip("middle", "last", "each"), fencepost.Delay(7*time.Millisecond))
	if want := []string{"delay 7ms after produce attempt=1"}; !slices.Equal(rules, want) {
		t.Errorf("the sweep fired %q, want %q", rules, want)
	}
}

func TestDeprecatedGrid(t *testing.T) {
	cells := fencepost.Grid(fencepost.Workload{Produces: 3, Inits: 1}, fencepost.DefaultDelay)
	if len(cells) != 50 {
		t.Errorf("%d cells, want 50", len(cells))
	}
	mine := fencepost.Cell{API: "produce", Place: "after", Trouble: "delay", Position: "last"}
	if mine.Name() != "produce/after/delay/last" || !mine.Matches("delay") || !mine.Matches("after") {
		t.Errorf("a cell with the old fields is named %s, or does not match its parts", mine.Name())
	}
	i := slices.IndexFunc(cells, func(c fencepost.Cell) bool { return c.Name() == mine.Name() })
	if i < 0 {
		t.Fatalf("there is no cell %s", mine.Name())
	}
	if c := cells[i]; c.Place != "after" || c.Trouble != "delay" || c.Sentence != "delay 5s after produce attempt=1 nth=3" {
		t.Errorf("cell %+v", c)
	}
}

func TestDeprecatedCountWorkloadAndDrain(t *testing.T) {
	b, err := fencepost.Run(fencepost.Topic("orders", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	count, err := b.CountWorkload()
	if err != nil {
		t.Fatal(err)
	}
	cl := oldProducer(t, b)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := b.Drain(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("Drain with an open connection: %v, want the error of the context", err)
	}
	cl.Close()
	if err := b.Drain(t.Context()); err != nil {
		t.Error(err)
	}
	if w := count(); w.Produces != 3 || w.Inits != 1 {
		t.Errorf("%d Produce and %d InitProducerId requests, want 3 and 1", w.Produces, w.Inits)
	}
}

func TestDeprecatedVerdict(t *testing.T) {
	for idempotent, options := range map[bool][]kgo.Opt{true: nil, false: {kgo.DisableIdempotentWrite()}} {
		t.Run(fmt.Sprint("idempotent=", idempotent), func(t *testing.T) {
			b, err := fencepost.Run(fencepost.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"))
			if err != nil {
				t.Fatal(err)
			}
			defer b.Close()
			oldRequest(t, b, "POST", "/faults", `{"sentence": "disconnect after produce nth=2"}`, new(any))
			oldProducer(t, b, options...).Close()
			if err := b.Drain(t.Context()); err != nil {
				t.Fatal(err)
			}
			v, err := b.Verdict(t.Context())
			if err != nil || len(v.Topics) != 1 || v.ExactlyOnce != idempotent || v.Topics[0].ExactlyOnce != idempotent {
				t.Errorf("ExactlyOnce is not %v: %v\n%#v", idempotent, err, v)
			}
			var body map[string]any
			oldRequest(t, b, "GET", "/verdict", "", &body)
			if topic := body["topics"].([]any)[0].(map[string]any); body["exactly_once"] != idempotent || topic["exactly_once"] != idempotent {
				t.Errorf("exactly_once is not %v: %v", idempotent, body)
			}
		})
	}
}

func oldRequest(t *testing.T, b *fencepost.Broker, method, path, body string, response any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+b.HTTPAddr()+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(response); err != nil || resp.StatusCode >= 300 {
		t.Fatalf("%s %s: %s, %v, %v", method, path, resp.Status, response, err)
	}
}
