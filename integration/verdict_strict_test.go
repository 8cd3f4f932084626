package integration

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestVerdictStrict has two clients write an equal record, which is a doubt.
func TestVerdictStrict(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, scenario, query string
		options               []kafkatest.Option
		want                  bool
	}{
		{name: "a doubt without a fault is excused", want: true},
		{name: "option", options: []kafkatest.Option{kafkatest.Strict()}},
		{name: "parameter", query: "&strict=true"},
		{name: "scenario", scenario: "topics: [orders]\nstrict: true"},
		{name: "the count decides", query: "&strict=true&records=orders=2", want: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, append(tt.options, kafkatest.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"))...)
			if tt.scenario != "" {
				resp, err := http.Post("http://"+b.HTTPAddr()+"/scenario", "application/yaml", strings.NewReader(tt.scenario))
				if err != nil || resp.Body.Close() != nil || resp.StatusCode >= http.StatusMultipleChoices {
					t.Fatal(resp, err)
				}
			}
			for range 2 {
				client := b.client(t, kgo.DefaultProduceTopic("orders"))
				if err := client.ProduceSync(commandtest.Context(t), kgo.StringRecord("tick")).FirstErr(); err != nil {
					t.Fatal(err)
				}
				client.Close()
			}
			if ok, text := b.finalOverHTTP(t, tt.query); ok != tt.want {
				t.Errorf("ok is %v: %s", ok, text)
			}
			if tt.options == nil && tt.scenario == "" && tt.query == "" && tier.Runs(tier.EndToEnd) {
				out, err := exec.Command(commandtest.Path(t), "verdict", "--strict", "--http", b.HTTPAddr()).CombinedOutput()
				if err == nil || !strings.Contains(string(out), "orders fails the strict check") {
					t.Errorf("fencepost verdict --strict: %v, %s", err, out)
				}
			}
		})
	}
}

func (b *testBroker) finalOverHTTP(t *testing.T, query string) (ok bool, text string) {
	t.Helper()
	resp, err := http.Get("http://" + b.HTTPAddr() + "/verdict?final=true" + query)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var v struct {
		OK   bool
		Text string
	}
	if err := json.NewDecoder(resp.Body).Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v.OK, v.Text
}

// TestVerdictOnlyConsumed has a group read records from before a reset, directly and through a gateway.
func TestVerdictOnlyConsumed(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"in memory", "upstream"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, kafkatest.Topic("orders", 1), fencepost.HTTP("127.0.0.1:0"))
			writer := b.client(t)
			if failed := produce(t, writer, "orders", upTo(50)); len(failed) > 0 {
				t.Fatal("orders failed")
			}
			writer.Close()
			if b.Reset(); name == "upstream" {
				b = startBroker(t, fencepost.Upstream(b.Addr()), fencepost.HTTP("127.0.0.1:0"))
			}
			reader := b.client(t, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
			for n := 0; n < 50; {
				fetches := reader.PollFetches(commandtest.Context(t))
				if n += fetches.NumRecords(); fetches.Err() != nil {
					t.Fatal(fetches.Err())
				}
			}
			if err := reader.CommitUncommittedOffsets(commandtest.Context(t)); err != nil {
				t.Fatal(err)
			}
			reader.Close()
			const want = `group "billing" consumed 50 records of orders: 0 read again, 0 skipped, lag 0`
			if ok, text := b.finalOverHTTP(t, ""); !ok || !strings.Contains(text, want) {
				t.Errorf("ok is %v: %s", ok, text)
			}
			b.CheckExactlyOnce(t)
		})
	}
}
