package fault

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRuleForAllAPIs(t *testing.T) {
	const rule = "disconnect before * node=1 times=all"
	in := newInjector(t, newBroker(), rule)
	for _, api := range wire.APIs() {
		if reply := in.Handle(t.Context(), toNode(1, request(kmsg.RequestForKey(api.Key)))); reply.Action != wire.Disconnect {
			t.Errorf("%s has passed", api.Name)
		}
	}
	if reply := in.Handle(t.Context(), toNode(2, metadata())); reply.Action != wire.Respond {
		t.Error("the rule has hit another broker")
	}
	status, _ := in.Lookup(rule)
	if n := len(wire.APIs()); status.Fired != n || status.Seen != n+1 {
		t.Errorf("the rule has seen %d requests and fired on %d, want %d and %d", status.Seen, status.Fired, n+1, n)
	}
	if in.MayPipeline(int16(kmsg.Fetch), 1, "") || !in.MayPipeline(int16(kmsg.Fetch), 2, "") {
		t.Error("only requests to broker 2 may be pipelined")
	}
}

func TestConditionsForAllAPIs(t *testing.T) {
	in := newInjector(t, newBroker(), "observe before * topic=orders name=topic", "observe before * group=billing name=group",
		"observe after * name=all", "drop before * topic=order")
	for _, req := range []*wire.Request{
		apiVersions(), metadata("orders"), fetch("orders", 0), produce(batchOf("audit", 0)), request(&kmsg.HeartbeatRequest{Group: "billing"}),
	} {
		in.Handle(t.Context(), req)
	}
	wantFired(t, in, "topic", 2)
	wantFired(t, in, "group", 1)
	wantFired(t, in, "all", 5)
	const want = `fault "drop before * topic=order" never fired
  saw 5 requests, 0 for "order": 2 with no known topic, 2 for "orders", 1 for "audit"
  did you mean topic=orders?`
	if got := in.Unfired()[0].Report(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
