package sweep

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// Timers say how long a program has to be quiet before a sweep draws a conclusion.
type Timers struct {
	Quiet   time.Duration // the result is whole
	Flush   time.Duration // the program may hold outputs back until it is stopped
	Lost    time.Duration // something is missing, and all input is committed
	Stalled time.Duration // the program does not get on
	Silent  time.Duration // something is missing, and there is no commit
}

// DefaultTimers are slow to say "lost", because Kafka Streams is silent for 30 s between its commits.
var DefaultTimers = Timers{Quiet: time.Second, Flush: 3 * time.Second, Lost: 5 * time.Second, Stalled: 10 * time.Second, Silent: 35 * time.Second}

// A pace is how a program behaves in time without faults.
type pace struct {
	startup  time.Duration // until it reads its input
	silence  time.Duration // the longest between two signs of work
	stubborn bool          // it ignores SIGTERM
}

// patience returns a time to wait, or more if the program is slow.
func (p pace) patience(d time.Duration) time.Duration { return max(d, p.silence*3/2) }

// grace returns how long the program may take to shut down.
func (p pace) grace(t Timers) time.Duration {
	if p.stubborn {
		return t.Quiet
	}
	return t.Stalled + 3*p.startup
}

// tick is how often a run looks at its program.
const tick = 20 * time.Millisecond

// A view is the state of a run at one moment.
type view struct {
	trace.State
	ready   bool // the current process reads all of the input's partitions
	fetched bool // it has also got their last records
	settled bool // it has also committed them
	fired   int  // how often fault rules have fired

	active time.Time     // the last sign of work
	idle   time.Duration // since then
	quiet  time.Duration // the part of idle in which Effects is known not to have changed
}

func (r *run) view() *view {
	v := &view{State: r.Trace.State(), ready: true, fetched: true, settled: true, fired: r.fired()}
	for tp, end := range r.ends {
		in := v.Inputs[tp]
		v.ready = v.ready && in.Fetching
		v.fetched = v.fetched && in.Fetching && max(in.Fetched, in.Committed) >= end
		v.settled = v.settled && in.Fetching && max(in.First, in.Committed) >= end
	}
	times := []time.Time{r.started, r.fedAt, r.effectsChanged, v.Active}
	if len(r.ends) == 0 { // without input, nothing shows that the program has started
		times = append(times, r.started.Add(2*r.pace.startup))
	}
	for name, topic := range v.Topics {
		if !r.ignores(name) {
			times = append(times, topic.Active)
		}
	}
	v.active = slices.MaxFunc(times, time.Time.Compare)
	if v.InFlight == 0 && v.Joining == 0 {
		v.idle = time.Since(v.active)
	}
	if v.quiet = v.idle; r.Effects != "" {
		v.quiet = min(v.idle, r.effectsRead.Sub(v.active))
	}
	return v
}

func (r *run) fired() (n int) {
	for _, f := range r.broker.Faults() {
		n += f.Fired
	}
	return n
}

// wavePause is how long a program is idle before it gets the next wave of input, or before Effects runs.
const wavePause = 200 * time.Millisecond

// maxFailures is how often in a row a program may exit without any work. With the pauses between them, that outlasts an outage.
const maxFailures = 8

// Errors that end a run.
var (
	errEnded   = errors.New("the program has ended")
	errGaveUp  = errors.New("the program exits again and again")
	errTimeout = errors.New("the run timed out")
)

// await waits until done reports true, and returns the last view. Meanwhile it starts the program again whenever it ends.
func (r *run) await(done func(*view) bool) *view {
	for r.err == nil {
		if down, killed := r.down(); down && !r.resting {
			r.handleExit(killed)
			continue
		}
		v := r.view()
		r.follow(v)
		if done(v) {
			return v
		}
		if time.Now().After(r.deadline) {
			r.fail(errTimeout)
		}
		r.sleep(tick)
	}
	return &view{}
}

// awaitFor is await for at most some time.
func (r *run) awaitFor(limit time.Duration, done func(*view) bool) *view {
	end := time.Now().Add(limit)
	return r.await(func(v *view) bool { return done(v) || time.Now().After(end) })
}

// handleExit starts the program again, or ends the run.
func (r *run) handleExit(killed bool) {
	r.current().Kill()
	code, _ := r.current().ExitCode()
	v := r.view()
	for _, topic := range v.Topics {
		if topic.Starts != nil && topic.Active.After(r.started) && topic.Records > r.worked {
			r.worked, r.failures = topic.Records, 0
		}
	}
	switch unprovoked := r.reference == nil && v.fired == 0; {
	case killed || r.stopped:
	case code == 0 && r.reference == nil && !r.Service, unprovoked && (code != 0 || !v.Connected):
		r.exitCode = code
		r.fail(errEnded)
	case code == 0 && r.fedAll() && (v.settled || v.fetched && len(v.Members) == 0) && (r.restarts > 0 || r.reference == nil):
		r.resting = true
		return
	case r.failures >= maxFailures:
		r.fail(errGaveUp)
	}
	r.restart()
}

func (r *run) fedAll() bool { return len(r.written) == r.input.Len() }

// follow measures the silences of the program, and runs Effects from time to time.
func (r *run) follow(v *view) {
	if v.active.After(r.lastActive) {
		if !r.fedAt.IsZero() && !r.lastActive.Before(r.fedAt) || len(r.ends) == 0 && r.own.startup > 0 && v.active.Sub(r.started) > r.own.startup {
			r.own.silence = max(r.own.silence, v.active.Sub(r.lastActive))
		}
		r.lastActive = v.active
	}
	if r.fedAll() && v.idle >= wavePause && (r.effectsRead.Before(r.fedAt) || time.Since(r.effectsRead) >= r.Timers.Quiet+tick) {
		r.readEffects()
	}
}

// awaitReady waits until the program reads its input for the first time. Without input, it waits for the first request.
func (r *run) awaitReady() {
	var cpu time.Duration
	busy, sampled := time.Now(), time.Now()
	v := r.await(func(v *view) bool {
		if v.ready && v.Connected {
			return true
		}
		if time.Since(sampled) >= time.Second { // a JVM on a busy machine takes long, but does not wait
			u, known := r.current().Usage()
			if sampled = time.Now(); !known || u.CPU-cpu > busyCPU || v.Joining > 0 {
				busy = sampled
			}
			cpu = u.CPU
		}
		return r.reference == nil && r.Timeout == 0 && time.Since(busy) >= r.Timers.Stalled
	})
	if r.err == nil && v.ready && v.Connected {
		r.own.startup = time.Since(r.started)
		return
	}
	if r.reference == nil && (r.err == nil || r.err == errTimeout) {
		r.err = r.notReady(r.view())
	}
}

// busyCPU is the CPU time in one second above which a program counts as busy.
const busyCPU = 30 * time.Millisecond

// notReady says why the program does not read its input.
func (r *run) notReady(v *view) error {
	waited := time.Since(r.started).Round(time.Second)
	if err := r.broker.UpstreamError(); err != nil {
		return err
	}
	if !v.Connected {
		return r.withOutput("the program has not connected within %s; does it read KAFKA_BOOTSTRAP_SERVERS, or get {brokers}? If it needs longer, set --timeout", waited)
	}
	var missing []string
	for tp := range r.ends {
		if !v.Inputs[tp].Fetching {
			missing = append(missing, tp.String())
		}
	}
	slices.Sort(missing)
	others := map[string]bool{}
	for tp, in := range v.Inputs {
		if _, isInput := r.partitions[tp.Topic]; in.Fetching && !isInput {
			others[quote(tp.Topic)] = true
		}
	}
	hint := "does it subscribe to the topic of --input?"
	if len(others) > 0 {
		hint = "it reads " + strings.Join(slices.Sorted(maps.Keys(others)), ", ")
	}
	return r.withOutput("the program has connected, but has not fetched from partition %s within %s; %s", missing[0], waited, hint)
}

// awaitFetched waits until the program has got the input so far, and has then been idle for some time. It does not wait for a
// program that has stalled.
func (r *run) awaitFetched(idle time.Duration) {
	r.await(func(v *view) bool { return v.fetched && v.idle >= idle || v.idle >= r.stallTime(v) })
}

// stallTime returns after which silence a program counts as stalled.
func (r *run) stallTime(v *view) time.Duration {
	d := r.pace.patience(r.Timers.Stalled)
	if !v.ready {
		d += 3 * r.pace.startup
	}
	return d
}

// explain replaces the errors of await by ones that say what to do, for a run without faults.
func (r *run) explain() error {
	switch {
	case r.err == errEnded && r.exitCode != 0:
		return r.withOutput("even without faults the program ended with exit code %d", r.exitCode)
	case r.err == errEnded && r.Service:
		return r.withOutput("the program ended before it had connected; does it read KAFKA_BOOTSTRAP_SERVERS, or get {brokers}?")
	case r.err == errGaveUp:
		return r.withOutput("even without faults %v, last with exit code %d", r.err, r.exitCode)
	case r.err == errTimeout:
		return r.withOutput("even without faults the program was not done within --timeout %s; %s", r.timeout(), r.busyWith())
	}
	return r.err
}

// busyWith says what keeps a run from ending.
func (r *run) busyWith() string {
	v := r.view()
	for _, name := range slices.Sorted(maps.Keys(v.Topics)) {
		if topic := v.Topics[name]; topic.Starts != nil && v.fetched && r.judges(name) && time.Since(topic.Active) < r.Timers.Lost {
			return fmt.Sprintf("it keeps writing to %s: if that is no output, use --ignore", quote(name))
		}
	}
	switch {
	case v.Joining > 0:
		return "it waits to join its group"
	case r.hasOpenTransaction(&v.State):
		return "a transaction is open"
	case !v.fetched:
		return "it has not read all of its input"
	}
	return "it was still at work"
}
