package sweep

import (
	"context"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

// An earlyService plays the singles of a service, and begins its first cells, while the first two runs still wait for late work.
type earlyService struct {
	calibrator
	held heldRecordings
	done sync.WaitGroup
	runs *singles // nil unless they have been played without an error

	mu    sync.Mutex
	soFar map[*play.Script]*recording.Recording
}

// goOnEarly returns the calibrator for the first two runs. The caller has to call end.
func (c calibrator) goOnEarly() (calibrator, *earlyService) {
	e := &earlyService{calibrator: c, soFar: map[*play.Script]*recording.Recording{}}
	if c.head == nil {
		return c, e
	}
	e.recorded = e.held.add
	c.playScript = func(ctx context.Context, at play.Setting, script *play.Script, t cell.Trial) (*recording.Recording, error) {
		at.SoFar, at.LateWork = func(_ *spec.Spec, r *recording.Recording) { e.add(script, r) }, e.head.abandon
		return e.playScript(ctx, at, script, t)
	}
	return c, e
}

func (e *earlyService) add(script *play.Script, r *recording.Recording) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.soFar[script] = r
	if a, b := e.soFar[play.InWaves], e.soFar[play.AtOnce]; a != nil && b != nil {
		e.done.Go(func() { e.goOn(a, b) })
	}
}

func (e *earlyService) goOn(a, b *recording.Recording) {
	guess, err := baseline.Calibrate(e.at.Spec, spec.Service, a, b)
	if err != nil {
		return // the whole runs will tell
	}
	if room, _ := e.head.room(guess); room == 0 {
		return
	}
	if guess, e.runs, err = e.calibrateService(e.head.ctx, a, b, nil); err == nil {
		e.head.beginCells(guess)
	}
}

// conclude returns the baseline from the whole runs. If they have anything new, all that has begun early is abandoned.
func (e *earlyService) conclude(ctx context.Context, c calibrator, a, b *recording.Recording) (base *baseline.Baseline, err error) {
	if baseline.HasNews(a, e.soFar[play.InWaves]) || baseline.HasNews(b, e.soFar[play.AtOnce]) {
		e.head.abandon()
	}
	e.done.Wait()
	if e.runs == nil || e.head.isAbandoned() {
		base, _, err = c.calibrateService(ctx, a, b, nil)
		return base, err
	}
	e.held.release(c)
	e.head.confirmed, _, err = c.calibrateService(ctx, a, b, e.runs)
	return e.head.confirmed, err
}

func (e *earlyService) end() {
	e.head.abandonUnconfirmed()
	e.done.Wait()
}

// heldRecordings are those of runs that may be abandoned. They are safe for concurrent use.
type heldRecordings struct {
	mu  sync.Mutex
	all []*recording.Recording
}

func (h *heldRecordings) add(r *recording.Recording) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, r)
}

// release records them, after their runs have ended.
func (h *heldRecordings) release(c calibrator) {
	for _, r := range h.all {
		c.record(r)
	}
}
