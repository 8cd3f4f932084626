package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func pipedClient(t *testing.T, b *kafkatest.Broker) *kgo.Client {
	t.Helper()
	return newClient(t, b, kgo.Dialer(b.Dial))
}

// TestFirstBrokerID moves a leader away from the first broker, which then has to reject a batch, and back to it.
func TestFirstBrokerID(t *testing.T) {
	for _, first := range []int{0, 50} {
		synctest.Test(t, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Brokers(3), kafkatest.BrokerConfig(fmt.Sprint("broker.id=", first)),
				kafkatest.Topic("orders", 1), kafkatest.Fault("move before produce"))
			if err := pipedClient(t, b).ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr(); err != nil {
				t.Fatal(err)
			}
			if e := b.Events(); len(e) != 2 || int(e[0].Node) != first || e[0].Result.Outcome.Stored() || int(e[1].Node) != first+1 {
				t.Errorf("want an error at broker %d, and a retry at the next: %v", first, e)
			}
			if err := b.MoveLeader("orders", 0, first); err != nil || b.Leader("orders", 0) != first {
				t.Errorf("the leader is %d, want %d: %v", b.Leader("orders", 0), first, err)
			}
			b.CheckExactlyOnce(t, "orders")
		})
	}
}

func TestShortSession(t *testing.T) {
	const shorter = "group.min.session.timeout.ms=3000"
	for setting, want := range map[string]*kerr.Error{shorter: kerr.MemberIDRequired, "num.partitions=2": kerr.InvalidSessionTimeout} {
		core, logs := observer.New(zap.WarnLevel)
		client := pipedClient(t, kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Log(zap.New(core)), kafkatest.BrokerConfig(setting)))
		join := kmsg.NewPtrJoinGroupRequest()
		join.Group, join.SessionTimeoutMillis, join.ProtocolType, join.Protocols = "billing", 3000, "consumer", []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		for range 2 {
			if resp, err := join.RequestWith(t.Context(), client); err != nil || resp.ErrorCode != want.Code {
				t.Fatalf("with %s: got %+v, %v; want %v", setting, resp, err, want)
			}
		}
		advises := logs.Len() == 1 && strings.Contains(fmt.Sprint(logs.All()[0].ContextMap()), shorter)
		if advises == (setting == shorter) {
			t.Errorf("with %s, the log is %v", setting, logs.All())
		}
	}
}

func TestBrokerConfigsAreDescribed(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Log(zap.New(core)), kafkatest.BrokerConfig("num.io.threads=2"),
		kafkatest.BrokerConfig("min.insync.replicas=2"), kafkatest.BrokerConfig("num.partitions=4"))
	if logs.Len() != 1 || logs.FilterMessageSnippet("without an effect in Fencepost: num.io.threads").Len() != 1 {
		t.Errorf("the log is %v", logs.All())
	}
	described, err := kadm.NewClient(pipedClient(t, b)).DescribeBrokerConfigs(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, c := range described[0].Configs {
		got[c.Key] = c.MaybeValue()
	}
	for name, want := range map[string]string{"advertised.listeners": "PLAINTEXT://" + b.Addr(), "min.insync.replicas": "2", "num.partitions": "4"} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
}

func TestCompactionWarningInTestLog(t *testing.T) {
	var logged failedTest
	t.Run("a test", func(t *testing.T) {
		logged.T = t
		kafkatest.RunT(&logged, kafkatest.InMemory(), kafkatest.Topic("prices", 1, "cleanup.policy=compact", "segment.ms=1"))
	})
	const want = "fencepost: topic configs without an effect in Fencepost: segment.ms; " +
		"to compact prices, set max.compaction.lag.ms or use fencepost compact prices (in Go, Broker.Compact)"
	if !slices.Contains(logged.log, want) {
		t.Errorf("got the log %q, want %q in it", logged.log, want)
	}
}

func TestTopicConfigsOfKafka39(t *testing.T) {
	old := map[string]*string{"segment.bytes": new("4096"), "message.downconversion.enable": new("false"), "message.format.version": new("2.8")}
	for version, want := range map[string]error{"3.9": nil, "4.4": kerr.InvalidConfig} {
		admin := kadm.NewClient(pipedClient(t, kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.KafkaVersion(version))))
		for name, value := range old {
			created, err := admin.CreateTopic(t.Context(), 1, 1, map[string]*string{name: value, "remote.copy.lag.ms": new("1")}, name)
			if described := created.Configs[name]; !errors.Is(err, want) || err == nil && described.MaybeValue() != *value {
				t.Errorf("%s in %s: got %+v, %v; want %v", name, version, described, err, want)
			}
		}
	}
}

// TestCopiedRetention writes a record of last month every two minutes.
func TestCopiedRetention(t *testing.T) {
	for retention, starts := range map[string][]int64{"604800000": {0, 0, 0, 1, 2}, "604800001": {1, 2, 3, 4, 5}} {
		synctest.Test(t, func(t *testing.T) {
			client := pipedClient(t, kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 1, "retention.ms="+retention)))
			for i, want := range starts {
				if err := client.ProduceSync(t.Context(), &kgo.Record{Timestamp: time.Now().AddDate(0, -1, 0)}).FirstErr(); err != nil {
					t.Fatal(err)
				}
				if got, err := kadm.NewClient(client).ListStartOffsets(t.Context(), "orders"); err != nil || got["orders"][0].Offset != want {
					t.Errorf("retention.ms=%s, record %d: the log starts at %v, want %d: %v", retention, i, got, want, err)
				}
				<-time.After(2 * time.Minute)
			}
		})
	}
}
