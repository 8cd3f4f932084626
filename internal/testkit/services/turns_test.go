package services

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This file orders the events of a run that are due at the same instant, such as the Fetch and the heartbeat of an instance
// that goes on after a pause. Go would choose at random. On a real machine both orders occur, so the seed chooses.

const (
	// A round has one slot for each nanosecond. A thread runs only in its own slot, so never at the same instant as another thread.
	round = 100 * time.Nanosecond
	// earlyBy is more than the rounds that a thread takes between two sleeps.
	earlyBy = 8 * round
)

// A slot is a thread's offset in each round.
type slot = time.Duration

// sweepSlot is where the sweep begins, and where it goes on after its own requests.
const sweepSlot slot = 0

// turns gives each thread of a run its slot.
//
// Each step of a thread takes until its next slot. So the broker and the sweep finish what is due before the thread goes on, and
// a timer of the sweep comes before a sleep of the same length, unless the program's timers are early.
type turns struct {
	began   time.Time
	isEarly bool

	mu   sync.Mutex
	free []slot
}

func newTurns(seed uint64) *turns {
	r := rand.New(rand.NewPCG(seed, 0))
	t := &turns{began: time.Now(), isEarly: seed%2 == 1}
	for _, i := range r.Perm(int(round) - 1) {
		t.free = append(t.free, sweepSlot+slot(i+1))
	}
	return t
}

// take returns a free slot. If there is none, the thread shares that of the sweep, and its order is left to Go.
func (t *turns) take() slot {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.free) == 0 {
		return sweepSlot
	}
	s := t.free[0]
	t.free = t.free[1:]
	return s
}

func (t *turns) release(s slot) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s != sweepSlot {
		t.free = append(t.free, s)
	}
}

// untilNext returns the time until a slot comes again, which is never 0.
func (t *turns) untilNext(s slot) time.Duration {
	return round - (time.Since(t.began)+round-s)%round
}

// lengthOf returns how long the sleep of a thread takes. It is off by up to a millionth, depending on the slot.
// Otherwise the heartbeats of two groups would always come in the order in which the program has subscribed.
func (t *turns) lengthOf(d time.Duration, s slot) time.Duration {
	drift := d / 1e6 * s / round
	if t.isEarly {
		return d - drift - earlyBy
	}
	return d + drift
}

// A sweepBackend lets the sweep's own clients take a moment to close. Otherwise the sweep's first look after it has fed
// records would race with the response to a Fetch that has waited for them.
type sweepBackend struct {
	backend.Backend
	turns *turns
}

func (b sweepBackend) OpenClient(options ...kgo.Opt) (*kgo.Client, func(), error) {
	client, closeClient, err := b.Backend.OpenClient(options...)
	return client, func() {
		closeClient()
		simtest.Pause(b.turns.untilNext(sweepSlot))
	}, err
}
