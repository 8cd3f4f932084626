package api

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A series is a broker that tests use one after the other, over HTTP.
type series struct {
	*testing.T
	b *kafkatest.Broker
}

func startSeries(t *testing.T, options ...kafkatest.Option) series {
	b, err := kafkatest.Run(append(options, fencepost.HTTP("127.0.0.1:0"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return series{t, b}
}

func (s series) request(method, path, body string) string {
	s.Helper()
	req, _ := http.NewRequest(method, "http://"+s.b.HTTPAddr()+path, strings.NewReader(body))
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		s.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

// step posts a scenario, and compares the topics that the broker has then. They must be empty.
func (s series) step(query, scenario, want string) {
	s.Helper()
	if e := s.request("POST", "/scenario"+query, scenario); e != "" {
		s.Fatal(e)
	}
	var topics []struct {
		Topic               string
		Partitions, Records int
	}
	if err := json.Unmarshal([]byte(s.request("GET", "/topics", "")), &topics); err != nil {
		s.Fatal(err)
	}
	var got []string
	for _, t := range topics {
		if got = append(got, fmt.Sprintf("%s:%d", t.Topic, t.Partitions)); t.Records > 0 {
			s.Errorf("%s: topic %s has %d records", query, t.Topic, t.Records)
		}
	}
	if strings.Join(got, " ") != want {
		s.Errorf("%s %s: got topics %v, want %s", query, scenario, got, want)
	}
}

// create creates a topic as a client does, and writes a record to it.
func (s series) create(name string, partitions int32) {
	s.Helper()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: partitions, ReplicationFactor: -1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms", Value: new("3600000")}}}}
	if resp, err := req.RequestWith(s.Context(), newClient(s.T, s.b)); err != nil || resp.Topics[0].ErrorCode != 0 {
		s.Fatalf("cannot create %s: %v, %v", name, resp, err)
	}
	s.request("POST", "/records/"+name, `[{"value": "1", "partition": 0}]`)
}

func TestScenarioSharedTopics(t *testing.T) {
	t.Run("stay, and those of a test do not", func(t *testing.T) {
		s := startSeries(t)
		s.create("app", 3)
		s.step("?when=before-test", "topics: [own:2]", "app:3 own:2")
		s.create("created", 2)
		s.step("?when=after-test", "", "app:3 created:2 own:2")
		s.step("?when=before-test", "topics: [app]", "app:3")
		if got := s.request("POST", "/records/app", `[{"value": "2", "partition": 0}]`); !strings.Contains(got, `"offset":1`) {
			t.Errorf("the topic was created again: %s", got)
		}
	})
	t.Run("of a second application", func(t *testing.T) {
		s := startSeries(t)
		s.step("?when=before-test", "topics: [orders:3]", "orders:3")
		s.step("?when=after-test", "", "orders:3")
		s.step("?when=after-suite", "", "")
		s.create("orders", 3)
		s.step("?when=before-test", "", "orders:3")
		s.step("?when=after-suite", "", "orders:3")
	})
	t.Run("that one test changes", func(t *testing.T) {
		s := startSeries(t)
		s.create("app", 3)
		s.step("?when=before-test", "{topics: ['app:5'], unknown-producer: accept}", "app:5")
		s.step("?when=after-test", "", "app:5")
		s.step("?when=before-test", "", "app:3")
	})
	t.Run("with a second reset in a test", func(t *testing.T) {
		s := startSeries(t)
		s.step("?when=before-test", "topics: [own:2]", "own:2")
		s.step("?when=before-test", "", "")
	})
	t.Run("are deleted without the parameter", func(t *testing.T) {
		s := startSeries(t)
		s.create("app", 3)
		s.step("?when=before-test", "", "app:3")
		s.step("", "", "")
	})
	t.Run("errors", func(t *testing.T) {
		s := startSeries(t)
		for query, want := range map[string]string{"befor-test": `"suggestion":"before-test"`, "after-test": "unexpected body"} {
			if got := s.request("POST", "/scenario?when="+query, "topics: [a]"); !strings.Contains(got, want) {
				t.Errorf("when=%s: got %s, want %s", query, got, want)
			}
		}
	})
}

func TestScenarioInSweep(t *testing.T) {
	const cell = "disconnect after produce nth=2"
	s := startSeries(t, kafkatest.Fault(cell), kafkatest.Topic("audit", 2))
	s.step("?when=in-sweep", "{topics: [orders], faults: [delay 1ms before fetch], seed: 7, brokers: 3}", "audit:2 orders:1")
	producer := newClient(t, s.b)
	produce(t, producer, 0, 1)
	s.step("?when=in-sweep", "topics: [orders]", "audit:2 orders:1")
	produce(t, producer, 1, 2)
	if rules := s.b.Faults(); len(rules) != 1 || rules[0].Rule.String() != cell || rules[0].Fired != 1 {
		t.Errorf("got rules %v, want only that of the sweep, which has fired", rules)
	}
	if first := s.b.Events()[0]; first.Number != 1 {
		t.Errorf("the events of the first test are gone: %v", first)
	}
}

func TestScenarioInSweepKeepsFindings(t *testing.T) {
	s := startSeries(t, kafkatest.Fault("disconnect after produce"))
	s.step("?when=in-sweep", "topics: [orders]", "orders:1")
	produce(t, newClient(t, s.b, kgo.DisableIdempotentWrite()), 0, 1)
	s.step("?when=in-sweep", "topics: [orders]", "orders:1")
	if got := s.request("GET", "/verdict?final=true", ""); !strings.Contains(got, `"kind":"duplicated"`) {
		t.Errorf("the duplicate of the first test is not reported: %s", got)
	}
}
