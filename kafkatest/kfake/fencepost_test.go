package kfake_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/fencepostmq/fencepost/kafkatest/kfake"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These tests are about what franz-go's kfake lacks, or does otherwise.

func TestVerdict(t *testing.T) {
	virtually(t, "after a fault rule and deleted records", func(t *testing.T, r rig) {
		must(t, r.send(r.client()))
		must(t, r.DeleteRecords("orders", 0, -1))
		r.Broker.CheckExactlyOnce(t, "orders")
		want(t, "rules that have not fired", len(r.Broker.Unfired()), 0)
	}, kfake.With(kafkatest.Fault("error REQUEST_TIMED_OUT after produce")))
	virtually(t, "a duplicate by a Fault", func(t *testing.T, r rig) {
		r.Fault(kfake.Fault{Keys: produce, Err: kerr.RequestTimedOut})
		must(t, r.send(r.client(kgo.DisableIdempotentWrite())))
		v, err := r.Broker.Verdict(r.ctx)
		must(t, err)
		want(t, "state", v.State, kafkatest.NotExactlyOnce)
		wantText(t, v.Topics[0], "kfake.Fault")
	})
}

func TestFaultInEachAPI(t *testing.T) {
	virtually(t, "with an empty request", func(t *testing.T, r rig) {
		broker := r.client().SeedBrokers()[0]
		for _, api := range wire.APIs() {
			for _, err := range []*kerr.Error{kerr.RequestTimedOut, kerr.PolicyViolation} {
				h := r.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Key(api.Key)}, Err: err})
				if _, failure := broker.Request(r.ctx, kmsg.RequestForKey(api.Key)); failure != nil || h.Hits() != 1 {
					t.Errorf("%s with %s: got %v and %d hits, want a response and 1", api.Name, err.Message, failure, h.Hits())
				}
			}
		}
	})
}

func wantText(t *testing.T, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Errorf("got %v, want %q in it", got, part)
	}
}

func recovered(f func()) (value any) {
	defer func() { value = recover() }()
	f()
	return nil
}

func TestNothingIsIgnored(t *testing.T) {
	for part, opt := range map[string]kfake.Opt{
		"without an effect in Fencepost: num.io.threads": kfake.BrokerConfigs(map[string]string{"num.io.threads": "1"}),
		"unknown broker config":                          kfake.BrokerConfigs(map[string]string{"state.log.compact.bytes": "1"}),
		"invalid ClusterID":                              kfake.ClusterID(""),
		"want 1 to 9":                                    kfake.NumBrokers(10),
	} {
		wantText(t, recovered(func() { kfake.MustCluster(opt).Close() }), part)
	}
	wantText(t, recovered(func() {
		kfake.MustCluster(kfake.EnableACLs(), kfake.User("PLAIN", "ana", "secret", kfake.ACL{})).Close()
	}), "want a Pattern")
	virtually(t, "a group config", func(t *testing.T, r rig) {
		wantText(t, recovered(func() { r.SetGroupConfigs("billing", map[string]string{"misspelt": "1"}) }), "misspelt")
	})
	virtually(t, "a changed Produce", func(t *testing.T, r rig) {
		r.ControlKey(kmsg.Produce.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
			req.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Partition = 1
			return nil, nil, false
		})
		want(t, "the send fails", r.send(r.client(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))) != nil, true)
		wantText(t, recovered(r.Close), "has changed a Produce request")
	})
}

func TestCloseEndsSleep(t *testing.T) {
	virtually(t, "while the function still waits", func(t *testing.T, r rig) {
		woke, client := make(chan struct{}), r.client()
		r.ControlKey(listGroups, func(kmsg.Request) (kmsg.Response, error, bool) {
			r.SleepControl(func() { <-woke })
			close(woke)
			return nil, nil, false
		})
		go r.list(client, 0) // it races with Close
		synctest.Wait()
		r.Close()
		<-woke
	})
}

func TestVirtualNetwork(t *testing.T) {
	virtually(t, "free ports and a restart", func(t *testing.T, r rig) {
		must(t, r.Broker.StopBroker(0))
		must(t, r.Broker.StartBroker(0))
		must(t, r.list(r.client(), 0))
		want(t, "addresses", r.ListenAddrs(), []string{"localhost:49152", "localhost:49153"})
	}, kfake.Ports(0, 0))
}

type logLines chan string

func (l logLines) Logf(level kfake.LogLevel, format string, args ...any) {
	l <- level.String() + " " + fmt.Sprintf(format, args...)
}

func TestWithLogger(t *testing.T) {
	lines := make(logLines, 100)
	r := start(t, kfake.WithLogger(lines))
	must(t, r.RemoveNode(1))
	r.Close()
	var all []string
	for len(lines) > 0 {
		all = append(all, <-lines)
	}
	wantText(t, all, "INF broker stopped\t{\"broker\": 1}")
}
