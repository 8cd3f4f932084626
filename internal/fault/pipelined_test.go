package fault

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMayPipeline(t *testing.T) {
	for _, tt := range []struct {
		rule  string
		fired int // Produce requests on which the rule has fired before
		want  bool
	}{
		{"delay 1s before fetch", 0, true},
		{"disconnect after produce", 0, false},
		{"disconnect after produce", 1, true},
		{"disconnect before produce times=2", 1, false},
		{"disconnect before produce topic=audit", 0, false},
		{"disconnect before produce client=other", 0, true},
		{"disconnect before produce client=kgo", 0, false},
		{"disconnect before produce node=2", 0, true},
		{"disconnect before produce node=1", 0, false},
	} {
		in := newInjector(t, newBroker(), tt.rule)
		firings(in, tt.fired)
		if got := in.MayPipeline(int16(kmsg.Produce), 1, "kgo"); got != tt.want {
			t.Errorf("%s, fired %d times: %v, want %v", tt.rule, tt.fired, got, tt.want)
		}
	}
}

// Rules ignore pipelined requests only if they were added too late for them.
func TestPipelinedRequests(t *testing.T) {
	for _, phase := range []string{"before", "after"} {
		in := newInjector(t, newBroker(), "disconnect "+phase+" produce")
		firings(in, 1)
		add(t, in, "disconnect "+phase+" produce times=2")
		for range 3 {
			req := produce(batchOf("orders", 0))
			req.Mode = wire.Pipelined
			if reply := in.Handle(t.Context(), req); reply.Action != wire.Respond || len(reply.Fired) > 0 {
				t.Errorf("a rule fired on a pipelined request: %v", reply.Fired)
			}
		}
		status := in.Status()
		if spent, added := status[0], status[1]; spent.Matched != 4 || added.Matched != 0 {
			t.Errorf("%s: the old rule matched %d requests and the new one %d, want 4 and 0", phase, spent.Matched, added.Matched)
		}
	}
}
