package sweep

import "time"

// Timers are the waits of a run.
type Timers struct {
	// A program has to be quiet for so long before the sweep draws a conclusion.
	Wave    time.Duration // it has handled its input so far, and gets the next wave
	Quiet   time.Duration // the result is whole
	Flush   time.Duration // it may hold outputs back until it is stopped, or wait for the transaction of a dead process
	Lost    time.Duration // something is missing, and is committed
	Stalled time.Duration // it does not get on
	Silent  time.Duration // something is missing, and is not committed; also the longest wait for a retry
	Late    time.Duration // after its last input, whatever the result

	// These are the waits of scripts.
	Handler    time.Duration // after a Fetch, until the program is probably in its handler
	Hold       time.Duration // of a write at least, so that a program that commits at once has the time to do so
	Polls      time.Duration // before the first input, so that the calls are seen that a program repeats on its own
	MinBackoff time.Duration // before a restart; it doubles with each exit that follows no work
	MaxBackoff time.Duration
}

// DefaultTimers are slow to say "lost", because Kafka Streams is silent for 30 s between its commits.
var DefaultTimers = Timers{
	Wave: 200 * time.Millisecond, Quiet: time.Second, Flush: 3 * time.Second, Lost: 5 * time.Second, Stalled: 10 * time.Second, Silent: 35 * time.Second,
	Handler: 50 * time.Millisecond, Hold: 500 * time.Millisecond, Polls: 1200 * time.Millisecond, MinBackoff: 100 * time.Millisecond, MaxBackoff: 2 * time.Second,
}

// A Pace is how a program behaves in time without faults.
type Pace struct {
	Startup   time.Duration // until it reads its input
	Silence   time.Duration // the longest between two signs of work
	CommitLag time.Duration // the longest from a fetch to its commit
	Commits   bool          // it commits all its input while it runs
	Behind    int64         `json:",omitempty"` // the offsets that it leaves uncommitted
	Stubborn  bool          // it ignores SIGTERM
}

// patience returns a time to wait, or more if the program is slow.
func (p Pace) patience(d time.Duration) time.Duration { return max(d, p.Silence*3/2) }

// grace returns how long the program may take to shut down.
func (p Pace) grace(t Timers) time.Duration {
	if p.Stubborn {
		return t.Quiet
	}
	return t.Stalled + 3*p.Startup
}

// stallTime returns after which silence a program counts as stalled. It is ready if it reads all its input.
func (p Pace) stallTime(t Timers, ready bool) time.Duration {
	if ready {
		return p.patience(t.Stalled)
	}
	return p.patience(t.Stalled) + 3*p.Startup
}

// holdsBack reports whether the program keeps its outputs for a long time, and probably writes them when it is stopped.
func (p Pace) holdsBack(t Timers) bool { return p.Silence > t.Stalled }
