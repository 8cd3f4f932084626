package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file warns of the databases that have no copy, and gives the user time to stop the sweep.

// DefaultHold is the Options.Hold of the command on a terminal.
const DefaultHold = 10 * time.Second

// watchRealData names the databases that are known before the first start, and lets the runs name the others.
func (s *session) watchRealData() {
	if process.HidesUnixSockets() {
		s.notice("the sweep cannot see unix sockets, because this system denies it netlink. It will not notice if the program writes to a real database through one")
	}
	s.spec.WatchRealData(s.notice, func() {
		if s.options.Hold > 0 {
			s.hold.begin(s.options.Hold)
		}
	})
}

// reportRealData adds those databases to a result, and the originals that have changed. All runs must have ended.
func (s *session) reportRealData(r *result.Result) {
	add := func(name string, warnings []string) {
		for _, warning := range warnings {
			r.Notes = append(r.Notes, note.Note{Name: name, Text: warning, Forbidden: slices.Contains(s.options.Forbid, name)})
		}
	}
	add(note.RealData, s.spec.RealData.Warnings())
	add(note.CopyOff, s.spec.RealData.CopiesTurnedOff())
	add(note.Bypass, s.spec.RealData.ReachableOriginals())
	add(note.OriginalChanged, s.spec.Originals.End())
	add(note.UnixSocket, s.spec.Policy.UnknownSockets())
	add(note.SetupServer, s.spec.Policy.LastingServers())
	r.Untested = append(r.Untested, s.spec.RealData.Untested()...)
	refusals := s.spec.Policy.Refusals()
	add(note.Refused, confine.Texts(refusals))
	for _, refusal := range refusals {
		if refusal.Database != "" {
			r.Untested = append(r.Untested, fmt.Sprintf("the program has not reached %s at %s", refusal.Database, refusal.To))
		}
	}
}

// A hold is a time in which no run starts.
type hold struct {
	mu        sync.Mutex
	until     time.Time
	isTold    bool               // the user knows of it
	interrupt context.CancelFunc // ends the runs without faults; nil unless they are going on
}

func (h *hold) begin(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.until, h.isTold = time.Now().Add(d), false
	if h.interrupt != nil {
		h.interrupt()
	}
}

// left returns how long the hold lasts, and reports whether this is the first call since it has begun.
func (h *hold) left() (d time.Duration, isNew bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	isNew, h.isTold = !h.isTold, true
	return time.Until(h.until), isNew
}

func (h *hold) setInterrupt(interrupt context.CancelFunc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.interrupt = interrupt
}

// awaitHold returns when a run may start.
func (s *session) awaitHold(ctx context.Context) {
	for ctx.Err() == nil {
		left, isNew := s.hold.left()
		if left <= 0 {
			return
		}
		if isNew {
			s.notice(fmt.Sprintf("going on in %.0f s; to stop the sweep, press Ctrl-C", left.Seconds()))
		}
		sleep(ctx, left)
	}
}

// explainShared names the servers that the runs share, if the error may be due to them.
func (s *session) explainShared(err error) error {
	if _, ok := errors.AsType[baseline.SharedStateError](err); ok {
		return s.spec.RealData.Explain(err)
	}
	return err
}
