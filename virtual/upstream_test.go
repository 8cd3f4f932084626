package virtual

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestSweepKeepsRealTopics(t *testing.T) {
	const variable = "FENCEPOST_TEST_CLUSTER"
	sweep := func(cluster string, option kafkatest.SweepOption) {
		Sweep(t, overTCP(), RealTime(1), option, kafkatest.SweepOnly("produce/before/fatal/first"), kafkatest.SweepBroker(fencepost.Upstream(cluster)))
	}
	if cluster := os.Getenv(variable); cluster != "" {
		sweep(cluster, kafkatest.SweepMayChange("other"))
		return
	}
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSweepKeepsRealTopics$")
	cmd.Env = append(os.Environ(), variable+"="+cluster.Addr())
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), `kafkatest.SweepMayChange("orders")`) {
		t.Errorf("got %v: %s", err, out)
	}
	if records, err := cluster.Records("orders"); err != nil || len(records) > 0 {
		t.Errorf("the topic has %d records: %v", len(records), err)
	}
	sweep(cluster.Addr(), kafkatest.SweepMayChange("orders"))
}
