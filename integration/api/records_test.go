package api

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// call sends an HTTP request to a broker and returns the body of the response.
func call(t *testing.T, b *kafkatest.Broker, method, path, body string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+b.HTTPAddr()+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer http.DefaultClient.CloseIdleConnections()
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestRecordsOverHTTP writes records without a producer and reads them back.
func TestRecordsOverHTTP(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Brokers(brokers), kafkatest.Topic("orders", 3))
		if err := b.Fault("error NOT_LEADER_OR_FOLLOWER before produce times=all name=later"); err != nil {
			t.Fatal(err)
		}
		call(t, b, "POST", "/records/orders", `[
			{"key": "o-1", "value": "first"}, {"key": "o-3", "value": null, "headers": [{"key": "h", "value": "x"}]},
			{"value": "without a key"}, {"partition": 2, "value": {"base64": "/w=="}, "time": "2026-01-02T03:04:05Z"}]`)
		var got []kafkatest.Record
		if err := json.Unmarshal([]byte(call(t, b, "GET", "/records/orders?committed=true", "")), &got); err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, r := range got {
			lines = append(lines, fmt.Sprintf("%d %s=%s", r.Partition, r.Key, r.Value))
			if r.Partition == 2 && r.Timestamp.Unix() != 1767323045 {
				t.Errorf("got %+v", r)
			}
		}
		if diff := cmp.Diff([]string{"0 o-1=first", "0 =without a key", "1 o-3=", "2 =\xff"}, lines); diff != "" {
			t.Errorf("the records differ (-want +got):\n%s", diff)
		}
		if v, err := b.Verdict(t.Context(), kafkatest.Query{}); err != nil || len(v.Topics) != 0 {
			t.Errorf("the verdict counts the records: %s (%v)", v, err)
		}
		if got := call(t, b, "GET", "/topics", ""); got != `[{"topic":"orders","partitions":3,"records":4}]`+"\n" {
			t.Errorf("got topics %s", got)
		}
		if err := b.RemoveFault("later"); err != nil { // it must not fire
			t.Fatal(err)
		}
	}
}

// Some clients need a plugin for each codec, so records that are written over HTTP are not compressed.
func TestRecordsOverHTTPAreNotCompressed(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1))
	call(t, b, "POST", "/records/orders", fmt.Sprintf(`[{"value": %q}]`, strings.Repeat("order ", 100)))
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr()), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if got := client.PollFetches(t.Context()).Records(); len(got) != 1 || got[0].Attrs.CompressionType() != 0 {
		t.Errorf("got %d records, want one without compression", len(got))
	}
}

func TestRecordsGetTheTimeOfTheBroker(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"))
	call(t, b, "POST", "/scenario", "topics: [{name: orders, configs: {message.timestamp.type: LogAppendTime}}]")
	written := call(t, b, "POST", "/records/orders", `[{"value": "a", "time": "2020-01-02T03:04:05Z"}]`)
	if read := call(t, b, "GET", "/records/orders", ""); written != read || strings.Contains(read, "2020-01-02") {
		t.Errorf("written as %s, read as %s", written, read)
	}
}

func TestRecordsOfConsumerOffsets(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1))
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	if err := kadm.NewClient(newClient(t, b)).CommitAllOffsets(t.Context(), "billing", offsets); err != nil {
		t.Fatal(err)
	}
	if got := call(t, b, "GET", "/records/__consumer_offsets?contains=billing", ""); !strings.Contains(got, `"offset":`) {
		t.Errorf("got %s, want the commit", got)
	}
}

func TestRejectedRecordsAreNotStored(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Brokers(2))
	call(t, b, "POST", "/scenario", `topics:
  - {name: orders, partitions: 2, configs: {cleanup.policy: compact, max.message.bytes: 1000}}
  - {name: single, partitions: 2, configs: {max.message.bytes: 100}}`)
	stored := func(topic string) int {
		records, err := b.Records(topic)
		if err != nil {
			t.Fatal(err)
		}
		return len(records)
	}
	const good = `{"key": "a", "partition": 0}`
	for bad, want := range map[string]string{
		`{"key": "b", "partition": 9}`: "record 2: the topic has no partition 9",
		`{"partition": 1}`:             "record 2: Compacted topic cannot accept message without key",
		`{"key": "b", "partition": 1, "time": "2999-01-01T00:00:00Z"}`:               "record 2: Timestamp 32472144000000 of message",
		`{"key": "b", "partition": 1, "value": "` + strings.Repeat("x", 1000) + `"}`: "record 2: it is too large for the topic's max.message.bytes of 1000",
	} {
		if got := call(t, b, "POST", "/records/orders", "["+good+","+bad+"]"); !strings.Contains(got, want) || stored("orders") != 0 {
			t.Fatalf("%d records are stored, and the response is %s; want none, and %s", stored("orders"), got, want)
		}
	}
	t.Run("around the size limit", func(t *testing.T) {
		for topic, sizes := range map[string][2]int{"orders": {920, 934}, "single": {22, 36}} {
			seen := map[int]bool{}
			for size := sizes[0]; size < sizes[1]; size++ {
				before := stored(topic)
				got := call(t, b, "POST", "/records/"+topic, fmt.Sprintf(`%s %[1]s {"key": "b", "partition": 0, "value": %q}`, good, strings.Repeat("x", size)))
				added := stored(topic) - before
				if seen[added] = true; added != map[bool]int{false: 3, true: 0}[strings.Contains(got, `"error"`)] {
					t.Errorf("a value of %d bytes: %d records are stored, and the response is %.200s", size, added, got)
				}
			}
			if !seen[0] || !seen[3] {
				t.Errorf("the sizes are not around the limit of %s", topic)
			}
		}
	})
	t.Run("a new topic", func(t *testing.T) {
		if got := call(t, b, "POST", "/records/new", good); stored("new") != 1 {
			t.Error(got)
		}
	})
}

// TestRecordWithTimeInMicroseconds has a producer that sends microseconds for milliseconds.
func TestRecordWithTimeInMicroseconds(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1, "message.timestamp.after.max.ms=9223372036854775807"))
	batch := fixture.NewBatch([]kmsg.Record{{Value: []byte("late")}}, fixture.WithTimestamp(1766700000000000))
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.Topics = -1, []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	if _, err := req.RequestWith(t.Context(), newClient(t, b, kgo.MaxVersions(kversion.V3_0_0())).Broker(1)); err != nil {
		t.Fatal(err)
	}
	var got []kafkatest.Record
	if err := json.Unmarshal([]byte(call(t, b, "GET", "/records/orders", "")), &got); err != nil || len(got) != 1 || string(got[0].Value) != "late" {
		t.Errorf("got %v: %v", got, err)
	}
}
