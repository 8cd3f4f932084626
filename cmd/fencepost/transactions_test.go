package main

import (
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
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

	v := decode[web.Verdict](t, printedBy(t, "verdict", "--final", "--output", "json", "--http", b.HTTPAddr()))
	if len(v.Topics) != 1 || len(v.Topics[0].Findings) != 2 || v.Topics[0].Totals[verdict.NeverCommitted] != 2 {
		t.Fatalf("want a finding for each transaction:\n%s", v.Text)
	}
	for _, f := range v.Topics[0].Findings {
		savedtext.Check(t, f.First, f.Text)
	}
}
