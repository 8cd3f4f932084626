package kafka

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// outageSlack is how much longer an outage may be through the gateway. Clients look for new leaders every 100 ms, and a
// busy machine delays them.
const outageSlack = 2 * time.Second

// TestGatewayOutage kills each broker of a cluster in turn, while two producers write to all partitions. One of them goes through a gateway.
// It must not wait longer than the other one. FENCEPOST_GATEWAY is the directory of a cluster that the script start-kafka runs.
func TestGatewayOutage(t *testing.T) {
	const topic, brokers = "outage", 3
	dir, settings, kafka := clusterOfScript(t)
	gateway := kafkatest.RunT(t, fencepost.Upstream("", settings), kafkatest.Topic(topic, brokers), kafkatest.Identity("value"))
	direct, relayed := newClient(t, kafka.Options()...), newClient(t, kgo.SeedBrokers(strings.Split(gateway.Bootstrap(), ",")...))
	for id := range brokers {
		ctx, end := context.WithCancel(t.Context())
		var work sync.WaitGroup
		var longestDirect, longestRelayed time.Duration
		work.Go(func() { longestDirect = longestWrite(ctx, t, direct, topic, brokers) })
		work.Go(func() { longestRelayed = longestWrite(ctx, t, relayed, topic, brokers) })
		killBroker(t, filepath.Join(dir, strconv.Itoa(id+1), "pid"))
		awaitReplicas(t, "a missing replica", direct, topic, func(inSync int) bool { return inSync < brokers })
		awaitReplicas(t, "all replicas", direct, topic, func(inSync int) bool { return inSync == brokers })
		end()
		work.Wait()
		t.Logf("broker %d was killed: a record took up to %s directly, and %s through the gateway", id+1, longestDirect, longestRelayed)
		if longestRelayed > longestDirect+outageSlack {
			t.Errorf("the outage of broker %d was longer through the gateway", id+1)
		}
	}
	gateway.CheckExactlyOnce(t, topic)
}

// TestGatewayNewTopic creates topics as fencepost starts. Each broker of the cluster has to know them then. FENCEPOST_GATEWAY is
// the same as for TestGatewayOutage.
func TestGatewayNewTopic(t *testing.T) {
	_, settings, kafka := clusterOfScript(t)
	client := newClient(t, kafka.Options()...)
	for n := range 10 {
		topic := "new-" + strconv.Itoa(n)
		kafkatest.RunT(t, fencepost.Upstream("", settings), kafkatest.Topic(topic, 20))
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
		for id := range 3 {
			resp, err := req.RequestWith(t.Context(), client.Broker(id+1))
			if err != nil {
				t.Fatal(err)
			}
			if code := resp.Topics[0].ErrorCode; code != 0 {
				t.Errorf("%s at broker %d: %v", topic, id+1, kerr.ErrorForCode(code))
			}
		}
	}
}

// clusterOfScript returns the directory of the cluster that the script start-kafka runs, and the file with its client settings. It
// skips the test if there is none.
func clusterOfScript(t *testing.T) (dir, settings string, kafka *upstream.Config) {
	t.Helper()
	if dir = os.Getenv("FENCEPOST_GATEWAY"); dir == "" {
		t.Skip("needs FENCEPOST_GATEWAY=DIR, with start-kafka DIR PORT 3")
	}
	settings = filepath.Join(dir, "plaintext.properties")
	kafka, err := upstream.Read(settings, "")
	if err != nil {
		t.Fatal(err)
	}
	return dir, settings, kafka
}

func newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// longestWrite writes one record after another to each partition until ctx ends. It returns the longest time that one took.
func longestWrite(ctx context.Context, t *testing.T, client *kgo.Client, topic string, partitions int32) time.Duration {
	longest := make([]time.Duration, partitions)
	var work sync.WaitGroup
	for partition := range partitions {
		work.Go(func() {
			for ctx.Err() == nil {
				sent := time.Now()
				err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte(rand.Text())}).FirstErr()
				if t.Context().Err() != nil {
					return // the test has failed
				}
				if err != nil {
					t.Errorf("partition %d: %v", partition, err)
					return
				}
				longest[partition] = max(longest[partition], time.Since(sent))
			}
		})
	}
	work.Wait()
	return slices.Max(longest)
}

// killBroker kills a broker, and waits until start-kafka has started it again.
func killBroker(t *testing.T, pidFile string) {
	t.Helper()
	read := func() (int, error) {
		text, err := os.ReadFile(pidFile)
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(strings.TrimSpace(string(text)))
	}
	pid, err := read()
	if err != nil {
		t.Fatal(err)
	}
	process, err := os.FindProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := new(scriptState).await("another process of the broker", func() (bool, error) {
		next, err := read()
		return next != pid && err == nil, nil // the file may be empty for a moment
	}); err != nil {
		t.Fatal(err)
	}
}

// awaitReplicas waits until the number of replicas in sync of each partition meets a condition.
func awaitReplicas(t *testing.T, what string, client *kgo.Client, topic string, isMet func(inSync int) bool) {
	t.Helper()
	if err := new(scriptState).await(what, func() (bool, error) {
		m, err := kadm.NewClient(client).Metadata(t.Context(), topic)
		for _, p := range m.Topics[topic].Partitions {
			if !isMet(len(p.ISR)) {
				return false, nil
			}
		}
		return err == nil, nil // a broker may be down
	}); err != nil {
		t.Fatal(err)
	}
}
