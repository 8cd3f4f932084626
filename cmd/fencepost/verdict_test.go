package main

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestVerdictSaysWhereIdentityGoes(t *testing.T) {
	b, err := kafkatest.Run(kafkatest.Topic("out", 1), fencepost.HTTP("127.0.0.1:0"), kafkatest.Fault("error INVALID_RECORD after produce"))
	must(err)
	defer b.Close()
	t.Setenv("KAFKA_BOOTSTRAP_SERVERS", b.Addr())
	resend()

	const want = "note: --identity is a flag of the broker: start the broker with it, and run the clients again\nUNDECIDED\n"
	if got := printedBy(t, "verdict", "--final", "--http", b.HTTPAddr()); !strings.HasSuffix(got, want) {
		t.Error(got)
	}
	if got := printedBy(t, "verdict", "--final", "--records", "out=3", "--http", b.HTTPAddr()); strings.Contains(got, "a flag of the broker") {
		t.Error(got)
	}
}
