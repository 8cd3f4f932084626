package integration

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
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
			if v := b.finalOverHTTP(t, tt.query); v.OK != tt.want {
				t.Errorf("ok is %v: %s", v.OK, v.Text)
			}
			if tt.options == nil && tt.scenario == "" && tt.query == "" && tier.Runs(tier.EndToEnd) {
				out, err := exec.Command(commandtest.Path(t), "verdict", "--strict", "--output", "json", "--http", b.HTTPAddr()).Output()
				var v web.Verdict
				if err == nil || json.Unmarshal(out, &v) != nil || v.State != verdict.NotExactlyOnce || len(v.Topics[0].Findings) > 0 {
					t.Errorf("fencepost verdict --strict: %v, %s", err, out)
				}
			}
		})
	}
}

func (b *testBroker) finalOverHTTP(t *testing.T, query string) (v web.Verdict) {
	t.Helper()
	resp, err := http.Get("http://" + b.HTTPAddr() + "/verdict?final=true" + query)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&v); err != nil {
		t.Fatal(err)
	}
	return v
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
			want := []verdict.Group{{Name: "billing", Topic: "orders", Consumed: 50}}
			if v := b.finalOverHTTP(t, ""); !v.OK || !slices.Equal(v.Groups, want) {
				t.Errorf("ok is %v: %s", v.OK, v.Text)
			}
			b.CheckExactlyOnce(t)
		})
	}
}
