package pace

import "time"

// Timers are the waits of a run.
type Timers struct {
	// A program has to be quiet for so long before the sweep draws a conclusion.
	Wave    time.Duration // it has handled its input so far, and gets the next wave
	Quiet   time.Duration // the result is whole
	Flush   time.Duration // it may hold outputs back until it is stopped, or wait for the transaction of a dead process
	Lost    time.Duration // something is missing, and is committed
	Stalled time.Duration // it does not get on; also the longest outage of a dependency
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

// LongestPause returns the longest silence within the work for one record or request that a run without faults waits for.
func (t Timers) LongestPause() time.Duration { return t.Lost + t.Quiet }

// LongestStall returns how long a program that seems to stall gets to go on by itself. That outlasts a retry or a timeout after a minute.
func (t Timers) LongestStall() time.Duration { return 2 * t.Silent }

// Backoff returns the pause before the restart of a process that has exited so often in a row.
func (t Timers) Backoff(failures int) time.Duration {
	return min(t.MinBackoff<<min(failures, 10), t.MaxBackoff)
}

// The time limits of a run. A service may have to wait for an abandoned transaction, which takes a minute by default.
const (
	DefaultTimeout        = time.Minute
	DefaultServiceTimeout = 3 * time.Minute
)

// The limits of what counts as work.
const (
	BusyCPU       = 30 * time.Millisecond // in one BusyInterval, above which a process is busy
	ComputingCPU  = 80 * time.Millisecond // the same for more than a process needs to wait for work, on a machine with room
	MaxBusyStart  = 90 * time.Second      // of a start, because a program may spin or log for ever
	MaxCallsAlone = 10 * time.Second      // of calls to a dependency without any other sign of work, because it may poll for ever
	MaxWaitAlone  = 90 * time.Second      // the same for a server that is slow to respond, because a call may wait for a lock for ever
)

// How often a run looks at its program.
const (
	Tick               = 20 * time.Millisecond
	SlowTick           = 100 * time.Millisecond // while it is quiet
	BusyInterval       = time.Second            // at its CPU time
	PortsInterval      = 100 * time.Millisecond // at its ports, for which the kernel needs milliseconds
	SampleInterval     = 100 * time.Millisecond // at its connections without faults
	CellSampleInterval = 500 * time.Millisecond // and in a cell
)

const (
	// LongWait is after how long a run says what it waits for. It says so again whenever the time has doubled.
	LongWait = 8 * time.Second
	// MaxDisconnect is how long a dead service may keep a connection open. --signal may return before the service is dead.
	MaxDisconnect = 10 * time.Second
	// MaxReconnect is how long a service that lives on takes to connect again, after a fault rule has closed its connection.
	MaxReconnect = 2 * time.Second
	// MaxAttempts ends the outage of a dependency early, because a program that retries without a pause would use up the machine's ports.
	MaxAttempts = 500
	// FaultWait is about how long a program waits because of a fault: for a timeout, a retry or a restart.
	FaultWait = 3 * time.Second
)

// A Pace is how a program behaves in time without faults.
type Pace struct {
	Startup   time.Duration // until it reads its input
	Silence   time.Duration // the longest between two signs of work
	CommitLag time.Duration // the longest from a fetch to its commit
	Commits   bool          // it commits all its input while it runs
	Behind    int64         `json:",omitempty"` // the offsets that it leaves uncommitted
	Stubborn  bool          // it ignores SIGTERM
	Spins     bool          `json:",omitempty"` // it computes also when it has no work

	NeedsRecord bool `json:",omitempty"` // it reads its input only once that has a record
}

// Patience returns a time to wait, or more if the program is slow.
func (p Pace) Patience(d time.Duration) time.Duration { return max(d, p.Silence*3/2) }

// Grace returns how long the program may take to shut down.
func (p Pace) Grace(t Timers) time.Duration {
	if p.Stubborn {
		return t.Quiet
	}
	return t.Stalled + 3*p.Startup
}

// StallTime returns after which silence a program counts as stalled. It is ready if it reads all its input.
func (p Pace) StallTime(t Timers, ready bool) time.Duration {
	if ready {
		return p.Patience(t.Stalled)
	}
	return p.Patience(t.Stalled) + 3*p.Startup
}

// CommitTime returns how long a script waits for the commit of a record that the program has got.
func (p Pace) CommitTime() time.Duration { return p.CommitLag * 3 / 2 }

// MoveTime returns how long partitions may take to reach another instance. A cooperative group needs two rebalances.
func (p Pace) MoveTime(t Timers) time.Duration { return 2 * p.StallTime(t, false) }

// HoldsBack reports whether the program keeps its outputs for a long time, and probably writes them when it is stopped.
func (p Pace) HoldsBack(t Timers) bool { return p.Silence > t.Stalled }
