package main

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
)

func TestVerdictSaysWhereIdentityGoes(t *testing.T) {
	b, err := kafkatest.Run(kafkatest.Topic("out", 1), fencepost.HTTP("127.0.0.1:0"), kafkatest.Fault("error INVALID_RECORD after produce"))
	must(err)
	defer b.Close()
	t.Setenv("KAFKA_BOOTSTRAP_SERVERS", b.Addr())
	resend()

	// added returns the lines that the command adds to the text of the broker.
	added := func(flags ...string) (lines string) {
		args := append([]string{"verdict", "--final", "--http", b.HTTPAddr()}, flags...)
		ofBroker := decode[web.Verdict](t, printedBy(t, append(args, "--output", "json")...)).Text
		for line := range strings.Lines(printedBy(t, args...)) {
			if !strings.Contains(ofBroker, line) {
				lines += line
			}
		}
		return lines
	}
	note := added()
	if !strings.Contains(note, "--identity") {
		t.Errorf("got %q, want a note on --identity", note)
	}
	savedtext.Check(t, "", note)
	if got := added("--records", "out=3"); got != "" {
		t.Errorf("got %q, although the number decides", got)
	}
}
