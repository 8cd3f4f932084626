package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// singleRecordBatches are settings with which kcat sends each record in its own batch.
var singleRecordBatches = []string{"linger.ms=0", "batch.num.messages=1"}

// startKcat starts kcat, which writes each line to topic orders. The settings are
// librdkafka's.
func (b *testBroker) startKcat(t *testing.T, lines []string, settings ...string) *commandtest.Process {
	t.Helper()
	return commandtest.Start(t, nil, strings.Join(lines, "\n")+"\n", commandtest.Kcat(t), b.kcatArgs(settings)...)
}

func (b *testBroker) kcatArgs(settings []string) []string {
	args := []string{"-P", "-E", "-b", b.Addr(), "-t", "orders"} // without -E it ends at the first disconnect
	for _, setting := range slices.Concat([]string{"retry.backoff.ms=10", "reconnect.backoff.ms=1", "reconnect.backoff.max.ms=10"}, settings) {
		args = append(args, "-X", setting)
	}
	return args
}

// runKcat runs kcat to its end.
func (b *testBroker) runKcat(t *testing.T, lines []string, settings ...string) {
	t.Helper()
	if code := b.startKcat(t, lines, settings...).Wait(t); code != 0 {
		t.Fatalf("kcat ended with exit code %d", code)
	}
}

// startWriter starts a writer against the broker.
func (b *testBroker) startWriter(t *testing.T, client string, args ...string) *commandtest.Process {
	t.Helper()
	argv := commandtest.Writer(t, client, args...)
	return commandtest.Start(t, []string{"KAFKA_BOOTSTRAP_SERVERS=" + b.Addr()}, "", argv[0], argv[1:]...)
}

// runWriter runs a writer to its end, and returns its output.
func (b *testBroker) runWriter(t *testing.T, client string, args ...string) string {
	t.Helper()
	p := b.startWriter(t, client, args...)
	if code := p.Wait(t); code != 0 {
		t.Fatalf("%s ended with exit code %d", client, code)
	}
	return p.Stdout.String()
}
