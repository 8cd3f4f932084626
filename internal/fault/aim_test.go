package fault

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
)

func TestAim(t *testing.T) {
	s := newInjector(t, newBroker(), "disconnect after produce topic=audit")
	if err := s.Aim("disconnect  before produce", func(r *wire.Request) bool { return r.Conn.ID == 2 }); err != nil {
		t.Fatal(err)
	}
	add(t, s, "disconnect before produce")
	for _, c := range []struct {
		conn  int64
		topic string
		fires bool
	}{{1, "orders", false}, {1, "audit", true}, {2, "orders", true}} {
		req := produce(batchOf(c.topic, 0))
		req.Conn = &wire.Conn{ID: c.conn}
		if reply := s.Handle(t.Context(), req); (reply.Action == wire.Disconnect) != c.fires {
			t.Errorf("%+v: %s", c, describeAction(reply))
		}
	}
}
