package virtual

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// RealTime makes [Sweep] run in real time, with brokers on ports of 127.0.0.1. It is for a client that takes no dialer, and for
// a function that also uses a database or the network.
//
// The function is called concurrently, for up to atOnce cells at a time. With 0, all cells run at once. Use 1 if the function
// sets a global or an environment variable, or if the broker has a fixed port. In front of a real cluster it is always 1.
//
// By default a delay lasts 5 seconds, and a long outage 25. The sweeps of the package fencepost ignore this option.
func RealTime(atOnce int) kafkatest.SweepOption {
	return func(s *cell.Settings[kafkatest.Option]) { s.RealTime, s.AtOnce = true, atOnce }
}

// testAtOnce runs cells as subtests, at most atOnce at a time. It does not use t.Parallel, because go test limits that to the
// number of processors, and these cells mostly wait.
func testAtOnce(t *testing.T, runs []run, atOnce int) {
	var running sync.WaitGroup
	slots := make(chan struct{}, min(cmp.Or(atOnce, len(runs)), len(runs)))
	for _, r := range runs {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			testCell(t, r)
		})
	}
	running.Wait()
}

// playInRealTime makes a run. It ends before the timeout of go test, whose panic would hide the results of all other cells.
func (r run) playInRealTime(t *testing.T) (*result, error) {
	errTimeout := errors.New(`go test -timeout leaves this run too little time: raise it, shorten the client's timeouts, or send fewer records`)
	wanted := r.limit
	if deadline, ok := t.Deadline(); ok {
		r.limit = min(r.limit, time.Until(deadline)-2*r.grace)
	}
	if r.limit <= 0 {
		return nil, errTimeout
	}
	played, err := r.record()
	if errors.Is(err, syscall.EADDRINUSE) && r.cell != nil {
		return nil, fmt.Errorf("%w; with a fixed port, use virtual.RealTime(1)", err)
	}
	if err == nil && played.hung && r.limit < wanted {
		return nil, errTimeout
	}
	return played, err
}
