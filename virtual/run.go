package virtual

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// nowhere is the address that the function gets. A client without b.Dial fails there at once. A host name would start a DNS
// lookup, which can crash a bubble or find a real broker.
const nowhere = "127.0.0.1:0"

// A run is one call of the user's function, with a broker of its own.
type run struct {
	produce   func(context.Context, *kafkatest.Broker) error
	options   []kafkatest.Option
	cell      *cell.Cell // nil without faults
	expected  ended.Workload
	counted   []string // see ended.CountedTopics
	settings  *settings
	limit     time.Duration
	grace     time.Duration
	realTime  bool
	realLimit time.Duration
	cluster   *protect.Cluster // nil in virtual time, which has no real cluster
	watchdog  *watchdog        // play sets it in virtual time
	pools     *pools           // nil if they are not emptied
	coverage  *coverage        // of the whole sweep; nil without faults
}

// play makes the run.
func (r run) play(t *testing.T) (*result, error) {
	if r.realTime {
		return r.playInRealTime(t)
	}
	defer r.pools.empty()
	var played *result
	var brokerErr error
	r.watchdog = &watchdog{period: r.realLimit}
	left, err := inBubble(t, r.watchdog, func() {
		played, brokerErr = r.record()
		time.Sleep(r.grace) // a closed client may still sleep in a backoff, and time stops when this function returns
	})
	if err != nil {
		return nil, err
	}
	if brokerErr != nil {
		return nil, brokerErr
	}
	played.left = left
	return played, nil
}

// record starts a broker, calls the function, and returns what has happened.
func (r run) record() (*result, error) {
	b, err := kafkatest.Run(r.brokerOptions()...)
	if err != nil {
		return nil, err
	}
	defer b.Close()
	if err := r.prepare(b); err != nil {
		return nil, err
	}
	s := server.Of(b)
	played := &result{limit: r.limit, realTime: r.realTime, criteria: s.Journal.Criteria(), counted: r.counted}
	began := time.Now()
	stopWatch := func() []gap { return nil }
	if r.realTime {
		stopWatch = watchForGaps()
	}
	played.hung, played.err = r.call(b)
	played.returnedAt, played.gaps = time.Now(), stopWatch()
	played.took = played.returnedAt.Sub(began)
	_, played.connections = b.Connections() // before Finish, which connects to each port
	server.Of(b).Finish(context.Background())
	if r.cell == nil {
		played.workload = launch.Workload(b)
		_, played.writes = s.Counter.Counts()
	} else {
		launch.ExpectWorkload(b, r.expected)
		if played.reaction, err = s.Faults.Reaction(r.cell.Rule); err != nil {
			return nil, err
		}
	}
	if err := b.Close(); err != nil {
		return nil, err
	}
	if rejection, ok := errors.AsType[*protect.Rejection](r.cluster.Err()); ok {
		return nil, fmt.Errorf("%s\nuse a new name in each call, or allow the change with the option kafkatest.SweepMayChange(%q)", rejection.Problem(), rejection.Name)
	}
	played.verdict, err = b.Verdict(context.Background(), kafkatest.Query{Final: true})
	return played, err
}

func (r run) brokerOptions() []kafkatest.Option {
	options := []kafkatest.Option{launch.CountWorkload, func(c *server.Config) error { c.Protected, c.InSweep = r.cluster, true; return nil }}
	if !r.realTime {
		options = append(options, kafkatest.InMemory())
	}
	if r.cell != nil {
		options = append(options, launch.Options(*r.cell)...)
	}
	return append(options, r.options...)
}

// prepare sets up what no option of the broker can.
func (r run) prepare(b *kafkatest.Broker) error {
	s := server.Of(b)
	s.Faults.FollowsRetries.Store(true)
	if !r.realTime {
		hasPort := len(s.Listeners()) > 0 || b.HTTPAddr() != "" || b.RegistryURL() != ""
		if hasPort || s.Backend.IsReal() {
			return errors.New("the broker uses the network, which stops virtual time: remove Listen, HTTP, Registry and Upstream, or add the option virtual.RealTime(1)")
		}
		s.Faults.MaxOutageBytes.Store(maxOutageBytes)
		r.watchdog.faults.Store(s.Faults)
		s.Bootstrap = func() []string { return []string{nowhere} }
	}
	if r.cell != nil && ended.NeedsSeveralBatches(*r.cell) {
		return s.Faults.Aim(r.cell.Rule, func(req *wire.Request) bool { return len(req.Batches) > 1 })
	}
	return nil
}

// call returns the error of the function, and reports whether it was still running at the limit.
func (r run) call(b *kafkatest.Broker) (hung bool, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), r.limit)
	defer cancel()
	returned := make(chan error, 1)
	go func() {
		err := errors.New("t.Fatal or t.Skip was called: return an error instead")
		defer func() { returned <- err }()
		err = r.produce(ctx, b)
	}()
	select {
	case err := <-returned:
		return ctx.Err() != nil, err
	case <-time.After(r.limit + r.grace):
		return true, nil
	}
}
