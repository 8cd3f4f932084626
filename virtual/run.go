package virtual

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// grace is the virtual time that the function has to return after its context has ended, and that its goroutines have to end.
const grace = 5 * time.Minute

// nowhere is the address that the function gets. A client without b.Dial fails there at once. A host name would start a DNS
// lookup, which can crash a bubble or find a real broker.
const nowhere = "127.0.0.1:0"

// A run is one call of the user's function, with a broker of its own.
type run struct {
	produce   func(context.Context, *fencepost.Broker) error
	options   []fencepost.Option
	trial     *cell.Trial // nil without faults
	expected  fencepost.Workload
	skipped   []string // the patterns of SweepSkip
	limit     time.Duration
	realLimit time.Duration
}

// play makes the run in a bubble.
func (r run) play(t *testing.T) (*result, error) {
	var played *result
	var brokerErr error
	leaked, err := inBubble(t, r.realLimit, func() { played, brokerErr = r.record() })
	if err != nil {
		return nil, err
	}
	if brokerErr != nil {
		return nil, brokerErr
	}
	played.leaked = leaked
	return played, nil
}

// record starts a broker, calls the function, and returns what has happened.
func (r run) record() (*result, error) {
	b, err := fencepost.Run(r.brokerOptions()...)
	if err != nil {
		return nil, err
	}
	defer b.Close()
	if err := r.prepare(b); err != nil {
		return nil, err
	}
	internals := stage.InternalsOf(b)
	played := &result{limit: r.limit, criteria: internals.Criteria()}
	played.hung, played.err = r.call(b)
	played.returnedAt = time.Now()
	b.Finish(context.Background())
	_, played.connections = b.Connections()
	if r.trial == nil {
		played.profile = profileOf(b)
	} else {
		b.ExpectWorkload(r.expected)
		if played.reaction, err = internals.Reaction(r.trial.Rule); err != nil {
			return nil, err
		}
	}
	b.Close()
	played.verdict, err = b.Verdict(context.Background(), fencepost.Query{Final: true})
	time.Sleep(grace) // a closed client may still sleep in a backoff, and time stops when the bubble's function returns
	return played, err
}

func (r run) brokerOptions() []fencepost.Option {
	options := []fencepost.Option{fencepost.InMemory(), fencepost.CountWorkload()}
	if r.trial != nil {
		options = append(options, fencepost.Fault(r.trial.Rule)) // first, so that no other rule hides a request
		if cell.AcceptsUnknown(r.trial.Cell) {
			options = append(options, fencepost.UnknownProducer("accept"))
		}
	}
	return append(options, r.options...)
}

// prepare sets up what no option of the broker can.
func (r run) prepare(b *fencepost.Broker) error {
	internals := stage.InternalsOf(b)
	hasPort := len(internals.Listeners()) > 0 || b.HTTPAddr() != "" || b.RegistryURL() != ""
	if hasPort || internals.Upstream {
		return errors.New("the broker uses the network, which stops virtual time: remove Listen, HTTP, Registry and Upstream, or use fencepost.Sweep")
	}
	internals.SetBootstrap(nowhere)
	if r.trial != nil && r.trial.Point.SeveralBatches {
		return internals.Aim(r.trial.Rule, func(req *wire.Request) bool { return len(req.Batches) > 1 })
	}
	return nil
}

// call returns the error of the function, and reports whether it was still running at the limit.
func (r run) call(b *fencepost.Broker) (hung bool, err error) {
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
	case <-time.After(r.limit + grace):
		return true, nil
	}
}

// profileOf returns what the function has sent, from which its cells follow.
func profileOf(b *fencepost.Broker) cell.Profile {
	state := stage.InternalsOf(b).Trace.State()
	together := state.SentTogether()
	return cell.Profile{Workload: b.Workload(), Outputs: slices.Sorted(maps.Keys(together)), SentTogether: together}
}
