package api

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// TestScenarioConstants compares the values that a scenario file may have with the
// packages that use them, because package scenario does not import these packages.
func TestScenarioConstants(t *testing.T) {
	if scenario.MaxPartitions != broker.MaxTopicPartitions {
		t.Errorf("a scenario allows %d partitions, the broker %d", scenario.MaxPartitions, broker.MaxTopicPartitions)
	}
	for _, promise := range []string{scenario.ExpectExactlyOnce, scenario.ExpectAtLeastOnce} {
		if _, err := verdict.ParsePromise(promise); err != nil {
			t.Error(err)
		}
	}
	for _, policy := range []string{scenario.RejectUnknown, scenario.AcceptUnknown} {
		if _, err := producer.ParsePolicy(policy); err != nil {
			t.Error(err)
		}
	}
}

// postScenario starts a scenario over HTTP and returns the error in the response.
func postScenario(t *testing.T, b *kafkatest.Broker, text string) string {
	t.Helper()
	resp, err := http.Post("http://"+b.HTTPAddr()+"/scenario", "", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	defer http.DefaultClient.CloseIdleConnections()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// TestStartScenario runs three tests against one broker, with clients that stay connected.
func TestStartScenario(t *testing.T) {
	b, err := kafkatest.Run(fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("audit", 2), kafkatest.ExpectRecords("audit", 3))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	producer := newClient(t, b)
	consumer := newClient(t, b, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	for range 3 {
		if e := postScenario(t, b, `{"topics": [{"name": "orders", "partitions": 1, "records": 2}], "faults": ["`+loseEveryAck+`"], "identity": "key"}`); e != "" {
			t.Fatal(e)
		}
		produce(t, producer, 0, 2)
		b.CheckExactlyOnce(t)
		if fired, err := b.Fired(loseEveryAck); fired != 2 || err != nil {
			t.Errorf("the rule fired %d times (%v), want 2", fired, err)
		}
		records, err := b.Records("orders")
		if err != nil || len(records) != 2 {
			t.Errorf("got records %v (%v), want 2", records, err)
		}
		if _, err := b.Records("audit"); err == nil {
			t.Error("the topic of the start is still there")
		}
		for read := 0; read < 2; {
			fetched := consumer.PollFetches(t.Context())
			read += fetched.NumRecords()
		}
		if err := consumer.CommitUncommittedOffsets(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

func TestStartScenarioErrors(t *testing.T) {
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Seed(42))
	for text, want := range map[string]string{
		"faults: [disconect after produce]": `did you mean \"disconnect\"?`,
		"topics: [or/ders]":                 `topic \"or/ders\": Topic name is invalid`,
		"seed: 7":                           "seed 7 needs another broker: this one has seed 42",
		"brokers: 3":                        "3 brokers need another cluster: this one has 1",
	} {
		if got := postScenario(t, b, text); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

// TestStartScenarioEndsHeldRequests checks that a request that the last test held does not write to the
// topics of the next one.
func TestStartScenarioEndsHeldRequests(t *testing.T) {
	b, err := kafkatest.Run(fencepost.HTTP("127.0.0.1:0"), kafkatest.Topic("orders", 1), kafkatest.Fault("hold before produce name=late"))
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	done := make(chan error, 1)
	newClient(t, b).Produce(t.Context(), kgo.StringRecord("late"), func(_ *kgo.Record, err error) { done <- err })
	if err := b.WaitFired(t.Context(), "late", 1); err != nil {
		t.Fatal(err)
	}
	if e := postScenario(t, b, "topics: [orders]"); e != "" {
		t.Fatal(e)
	}
	if err := <-done; err != nil {
		t.Error(err)
	}
	if records, err := b.Records("orders"); len(records) != 0 || err != nil {
		t.Errorf("got records %v (%v), want none", records, err)
	}
}

func TestScenarioWithoutLineEnds(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	b := kafkatest.RunT(t, fencepost.HTTP("127.0.0.1:0"), kafkatest.Log(zap.New(core)))
	call(t, b, "POST", "/scenario", "# chaos\ntopics: [orders]\n")
	call(t, b, "POST", "/scenario", "# chaostopics: [orders]")
	if got := logs.All(); len(got) != 1 || !strings.Contains(got[0].Message, "--data-binary") {
		t.Errorf("got the warnings %v", got)
	}
}
