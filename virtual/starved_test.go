package virtual

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestGapsAreNoWaiting(t *testing.T) {
	fired := time.Unix(100, 0)
	at := func(ms time.Duration) time.Time { return fired.Add(ms * time.Millisecond) }
	for _, c := range []struct {
		gap  gap
		want bool
	}{{gap{at(-900), at(-100)}, false}, {gap{at(-900), at(100)}, false}, {gap{at(10), at(1190)}, true}, {gap{at(-500), at(300)}, true}} {
		r := result{reaction: fault.Reaction{FiredAt: fired}, returnedAt: at(1200), gaps: []gap{c.gap}}
		if got := r.wasStarved(); got != c.want {
			t.Errorf("with a gap from %s to %s: got %t", c.gap.from.Sub(fired), c.gap.to.Sub(fired), got)
		}
	}
}

// The function gives up at once, but only its first call returns late, as on a busy machine.
func TestWaitIsConfirmed(t *testing.T) {
	var calls atomic.Int32
	c := cell.New("produce", cell.Before, cell.Retriable, cell.First, "error NOT_ENOUGH_REPLICAS before produce")
	r := run{cell: &c, realTime: true, limit: time.Minute, options: []kafkatest.Option{kafkatest.Topic("orders", 1)}}
	r.produce = func(ctx context.Context, b *kafkatest.Broker) error {
		err := overTCP(kgo.RecordRetries(0))(ctx, b)
		if calls.Add(1) == 1 {
			<-time.After(ended.Patience)
		}
		return err
	}
	if _, err := r.playConfirmed(t); err != nil || calls.Load() != 2 {
		t.Errorf("%d calls (%v), want a second one", calls.Load(), err)
	}
}
