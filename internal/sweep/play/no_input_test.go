package play

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAwaitedTopics(t *testing.T) {
	group, missing := map[string]bool{"g": true}, map[string]bool{"refunds": true}
	coordinator := map[kmsg.Key]count.Requests{kmsg.FindCoordinator: {}}
	orders := map[trace.Partition]trace.Position{{Topic: "orders"}: {}, {Topic: "orders", Partition: 1}: {}}
	for name, c := range map[string]struct {
		state trace.State
		want  string
	}{
		"a member":                 {trace.State{Groups: group, Unknown: missing, Lives: []trace.Life{{Positions: orders}}}, "orders refunds"},
		"it has not joined yet":    {trace.State{Requests: coordinator, Unknown: missing}, "refunds"},
		"a producer":               {trace.State{Unknown: missing}, ""},
		"a transactional producer": {trace.State{Requests: coordinator, Unknown: missing, Transactions: map[string]trace.Transaction{"t": {}}}, ""},
		"it has got records":       {trace.State{Groups: group, Lives: []trace.Life{{Positions: orders, Delivered: time.Now()}}}, ""},
		"it writes records":        {trace.State{Groups: group, Unknown: missing, Written: map[trace.Partition]int64{{Topic: "a"}: 1}}, ""},
	} {
		if got := strings.Join(awaitedTopics(&c.state), " "); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
