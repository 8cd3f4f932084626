package sweep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestInputMemory feeds nearly as many small records as the estimate admits with 4 GB of address space.
func TestInputMemory(t *testing.T) {
	tier.Need(t, tier.Weekly)
	var orders strings.Builder
	for i := range 2_000_000 {
		fmt.Fprintf(&orders, "{\"id\":\"o-%d\"}\n", i)
	}
	p := commandtest.Start(t, nil, "", "sh", "-c", `ulimit -v 4000000 && exec "$@"`, "sh",
		commandtest.Path(t), "--input", "orders="+commandtest.WriteFile(t, "orders.jsonl", orders.String()), "--", "echo", "started")
	<-p.Ended // on a busy machine it takes longer than Wait allows
	code := p.Wait(t)
	if output := p.Stdout.String() + p.Stderr.String(); !strings.Contains(output, "started\n") || strings.Contains(output, "fatal error") {
		t.Errorf("exit code %d: %.500s", code, output)
	}
}
