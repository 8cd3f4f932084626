package virtual

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

func overTCP(options ...kgo.Opt) producer {
	return func(ctx context.Context, b *kafkatest.Broker) error {
		return sendThree(ctx, b, sendOnce, append([]kgo.Opt{kgo.MetadataMinAge(10 * time.Millisecond)}, options...)...)
	}
}

func TestRealTimeRunsCellsAtOnce(t *testing.T) {
	for atOnce, want := range map[int]int32{0: 4, 2: 2, 1: 1} {
		t.Run(fmt.Sprint(atOnce), func(t *testing.T) {
			var running atomic.Int32
			allStarted := make(chan struct{})
			start := sync.OnceFunc(func() { close(allStarted) })
			Sweep(t, func(ctx context.Context, b *kafkatest.Broker) error {
				defer running.Add(-1)
				if n := running.Add(1); n == want {
					start()
				} else if n > want {
					t.Errorf("%d cells run at once, want %d", n, want)
				}
				if len(b.Faults()) > 0 {
					<-allStarted
				}
				return overTCP()(ctx, b)
			}, RealTime(atOnce), kafkatest.SweepOnly("produce/before/fatal"), kafkatest.SweepBroker(kafkatest.Topic("orders", 1)))
		})
	}
}

// librdkafka waits a minute for each response that is dropped.
func TestRealLimitGrowsWithRequests(t *testing.T) {
	config, _ := configure([]kafkatest.SweepOption{RealTime(0)})
	base := &result{workload: ended.Workload{Produces: 10}}
	one, each := limitOf(cell.Cell{Position: cell.First}, config, base), limitOf(cell.Cell{Position: cell.Each}, config, base)
	if one < time.Minute+ended.RealOutage || one > 3*time.Minute || each <= 10*time.Minute {
		t.Errorf("got %s for one request, and %s for ten", one, each)
	}
}
