package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestShareGroupInVerdict has a group that finds records from before its start. It accepts one, rejects one, and releases one twice.
func TestShareGroupInVerdict(t *testing.T) {
	earliest := kafkatest.GroupConfig("share.auto.offset.reset=earliest")
	t.Run("in memory", func(t *testing.T) { wantShareLine(t, kafkatest.RunT(t, earliest)) })
	t.Run("in front of a cluster", func(t *testing.T) {
		wantShareLine(t, kafkatest.RunT(t, fencepost.Upstream(kafkatest.RunT(t, earliest).Addr())))
	})
}

func wantShareLine(t *testing.T, b *kafkatest.Broker) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	producer := clientOf(t, b, kgo.DefaultProduceTopic("orders"))
	if err := producer.ProduceSync(ctx, kgo.StringRecord("accept"), kgo.StringRecord("reject"), kgo.StringRecord("release")).FirstErr(); err != nil {
		t.Fatal(err)
	}
	member := clientOf(t, b, kgo.ShareGroup("g"), kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(50*time.Millisecond))
	acks := map[string]kgo.AckStatus{"accept": kgo.AckAccept, "reject": kgo.AckReject, "release": kgo.AckRelease}
	for seen := 0; seen < 4 && ctx.Err() == nil; {
		for _, r := range member.PollFetches(ctx).Records() {
			r.Ack(acks[string(r.Value)])
			seen++
		}
		if err := member.FlushAcks(ctx); err != nil {
			t.Fatal(err)
		}
	}
	v, err := b.Verdict(ctx, kafkatest.Query{Final: true})
	want := verdict.Group{Name: "g", Topic: "orders", Share: true, Consumed: 3, ReadAgain: 1, Rejected: 1, Lag: 1}
	if err != nil || !v.State.Passed() || !slices.Equal(v.Groups, []verdict.Group{want}) {
		t.Fatalf("got error %v and the verdict\n%s\nwant %s", err, v, want)
	}
	savedtext.Check(t, "", v.Groups[0].String())
}

func TestGroupConfig(t *testing.T) {
	const name = "share.auto.offset.reset"
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.GroupConfig("a:b:"+name+"=by_duration:PT1H"), kafkatest.GroupConfig(name+"=earliest"))
	client := clientOf(t, b)
	want := func(group, value string) {
		t.Helper()
		resp, err := (&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group, ConfigNames: []string{name}},
		}}).RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		if got := *resp.Resources[0].Configs[0].Value; got != value {
			t.Errorf("group %s has %s, want %s", group, got, value)
		}
	}
	scenario := func(text string) {
		t.Helper()
		resp, err := http.Post("http://"+b.HTTPAddr()+"/scenario", "application/yaml", strings.NewReader(text))
		if err != nil || resp.StatusCode >= 300 {
			t.Fatal(resp, err)
		}
		resp.Body.Close()
	}
	want("a:b", "by_duration:PT1H")
	want("g", "earliest")

	scenario("group-config: g:" + name + "=latest")
	want("g", "latest")
	want("h", "earliest")
	scenario("{}")
	want("g", "earliest")

	_, err := client.Request(t.Context(), &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "a:b",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: new("latest")}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	want("a:b", "latest")

	for setting, problem := range map[string]string{
		name:                              "want [GROUP:]NAME=VALUE",
		":" + name + "=earliest":          "want [GROUP:]NAME=VALUE",
		"share.auto.offset.rest=earliest": `did you mean "` + name,
		"share.delivery.count.limit=1":    "Invalid value 1",
	} {
		if _, err := kafkatest.Run(kafkatest.GroupConfig(setting)); err == nil || !strings.Contains(err.Error(), problem) {
			t.Errorf("%s: got error %v, want %s", setting, err, problem)
		}
	}
	if _, err := kafkatest.Run(fencepost.Upstream(b.Addr()), kafkatest.GroupConfig(name+"=earliest")); err == nil || !strings.Contains(err.Error(), "real cluster") {
		t.Errorf("in front of a real cluster: got error %v", err)
	}
}
