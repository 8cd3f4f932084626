package sweep

import (
	"context"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/plan"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

// calibrateRequests runs an application three times without faults. The first run learns when it is ready and when it is done. The other two
// must agree, and are what cells are compared with. They begin while the first waits for late work, and again if there is any.
// If they end before it, the first cells begin.
func (c calibrator) calibrateRequests(ctx context.Context) (*baseline.Baseline, error) {
	early := &pair{stop: func() {}}
	defer func() {
		c.head.abandonUnconfirmed()
		early.abandon()
	}()
	learner := c
	if !c.serially {
		learner.at.LateWork = c.head.abandon
		learner.at.SoFar = func(s *spec.Spec, first *recording.Recording) {
			if baseline.CheckResponses(s, first) == nil {
				early = c.beginPair(ctx, baseline.LearnedFrom(s, first))
			}
		}
	}
	s, first, err := learner.learn(ctx, play.FirstRequests)
	if err != nil {
		return nil, err
	}
	if err := baseline.CheckResponses(s, first); err != nil {
		return nil, err
	}
	b := baseline.LearnedFrom(s, first)
	if early.guess == nil || !b.Confirms(early.guess) {
		c.head.abandon()
		early.abandon()
		if play.IsBypass(early.err) {
			return nil, early.err
		}
		early = c.beginPair(ctx, b)
	}
	early.done.Wait()
	early.held.release(c)
	if early.err != nil {
		return nil, early.err
	}
	b, err = calibrateApplication(b, early.x, early.y)
	if err != nil {
		return nil, err
	}
	c.confirmCells(b, early.ofCells)
	return b, nil
}

// confirmCells keeps the cells that have begun by a guess, unless the end of the first run has shown more. guess may be nil.
func (c calibrator) confirmCells(b, guess *baseline.Baseline) {
	if guess == nil {
		return // no cell has begun
	}
	if c.head.isAbandoned() {
		return // late work has come
	}
	if b.Pace.Spins != guess.Pace.Spins {
		return // only an idle program shows that
	}
	b.App, c.head.confirmed = guess.App, b // guess.App has the runs that those cells have asked for
}

// calibrateApplication makes the baseline from the runs that have to agree, and chooses the requests that cells send at once.
func calibrateApplication(learned *baseline.Baseline, x, y *recording.Recording) (*baseline.Baseline, error) {
	b, err := baseline.CalibrateApplication(learned, x, y)
	if err == nil {
		plan.FindOverlaps(b)
	}
	return b, err
}

// A pair is the two runs of an application that have to agree.
type pair struct {
	guess *baseline.Baseline // by which they wait
	stop  context.CancelFunc
	done  sync.WaitGroup

	// These are set when they are done.
	x, y    *recording.Recording
	err     error
	held    heldRecordings
	ofCells *baseline.Baseline // by which the first cells have begun, or nil
}

func (c calibrator) beginPair(ctx context.Context, guess *baseline.Baseline) *pair {
	p := &pair{guess: guess}
	ctx, p.stop = context.WithCancel(ctx)
	c.at.Spec, c.at.Baseline, c.recorded = guess.Spec, guess, p.held.add
	p.done.Go(func() {
		p.x, p.y, p.err = c.playTwo(ctx, play.PlainRequests, play.PlainRequests)
		if p.err != nil || c.head.isAbandoned() {
			return
		}
		if b, err := calibrateApplication(guess, p.x, p.y); err == nil {
			p.ofCells = b
			c.head.beginCells(b)
		}
	})
	return p
}

func (p *pair) abandon() {
	p.stop()
	p.done.Wait()
}
