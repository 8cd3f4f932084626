package clients

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// console runs one of Kafka's console tools and returns its output.
func console(t *testing.T, addr string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "./console.sh", append([]string{"tool"}, args...)...)
	cmd.Env = append(os.Environ(), "KAFKA_BOOTSTRAP_SERVERS="+addr, "TOOLS="+cache(t, "clients/java/jars"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", args[0], err, shorten(string(out)))
	}
	return string(out)
}

func requireConsole(t *testing.T) {
	t.Helper()
	c := &client{name: "the console tools of Kafka", installed: "clients/java/stamp"}
	c.require(t)
}

func TestConsoleProducerPerfTest(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	requireConsole(t)
	b := kafkatest.RunT(t, kafkatest.Topic("perf", 1), kafkatest.Fault("disconnect after produce every=10 times=all"))
	out := console(t, b.Addr(), "ProducerPerformance", "--topic", "perf", "--num-records", "10000", "--record-size", "100",
		"--throughput", "-1", "--command-property", "batch.size=1000", "reconnect.backoff.ms=1", "reconnect.backoff.max.ms=10")
	if !strings.Contains(out, "10000 records sent") {
		t.Errorf("the tool printed %s", out)
	}
	b.Expect("perf", 10_000)
	b.CheckExactlyOnce(t, "perf")
	if stored := len(readLog(t, b.Addr(), "perf")); stored != 10_000 {
		t.Errorf("%d records are stored", stored)
	}
}

func TestConsoleConfigs(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	requireConsole(t)
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	of := []string{"ConfigCommand", "--entity-type", "topics", "--entity-name", "orders"}
	console(t, b.Addr(), append(of, "--alter", "--add-config", "retention.ms=60000")...)
	const want = "retention.ms=60000"
	if out := console(t, b.Addr(), append(of, "--describe")...); !strings.Contains(out, want) {
		t.Errorf("want %s, the tool printed\n%s", want, out)
	}
}

func TestConsoleGroups(t *testing.T) {
	t.Parallel()
	requireConsole(t)
	b := kafkatest.RunT(t)
	addr := groupBroker(t, b)
	f := newGroupTopic(t, addr, uniqueTopic("console"))
	f.send(t, laterRecords)
	franz := stockClients[0]
	f.readRest(t, franz.start(t, addr, "consume", f.topic, f.topic))
	// The default of five seconds includes the start of the client, which takes longer on a busy machine.
	tool := []string{"consumer.group.ConsumerGroupCommand", "--timeout", "60000"}
	if out := console(t, addr, append(tool, "--list")...); !strings.Contains(out, f.topic) {
		t.Errorf("group %s is not in the list:\n%s", f.topic, out)
	}
	out := console(t, addr, append(tool, "--describe", "--group", f.topic)...)
	caughtUp := 0
	for line := range strings.Lines(out) {
		// GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG ...
		if words := strings.Fields(line); len(words) > 5 && words[1] == f.topic && words[3] == "50" && words[4] == "50" && words[5] == "0" {
			caughtUp++
		}
	}
	if caughtUp != 2 {
		t.Errorf("want 2 partitions without lag, the tool printed\n%s", out)
	}
}
