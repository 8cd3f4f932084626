package main

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// printedBy runs the command, and returns all that it has printed.
func printedBy(t *testing.T, args ...string) string {
	t.Helper()
	_, stdout, stderr := runCommand(t, args...)
	return stdout + stderr
}

func TestVerdictAfterAbortByHand(t *testing.T) {
	b, err := kafkatest.Run(kafkatest.Topic("out", 1), fencepost.HTTP("127.0.0.1:0"))
	must(err)
	defer b.Close()
	t.Setenv("KAFKA_BOOTSTRAP_SERVERS", b.Addr())
	leaveOpen := func(key string) {
		cl := programClient(kgo.TransactionalID(key))
		defer cl.Close()
		must(cl.BeginTransaction())
		write(cl, key)
	}
	leaveOpen("slow")
	leaveOpen("stuck")
	must(b.AbortTransaction(t.Context(), "slow")) // a test's way to let it time out
	printedBy(t, "transactions", "abort", "stuck", "--http", b.HTTPAddr())

	got := printedBy(t, "verdict", "--final", "--http", b.HTTPAddr())
	for _, want := range []string{`"slow", which timed out`, `"stuck", which was aborted by hand`} {
		if !strings.Contains(got, want) {
			t.Errorf("want %s in:\n%s", want, got)
		}
	}
}
