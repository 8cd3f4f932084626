package stage

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// A Snapshot is the state of a run at one moment. It is about the instances that work: one that is paused does not count while the other lives.
type Snapshot struct {
	trace.State
	Unready   []*Instance // see pace.Habits
	Connected bool        // one has sent a request
	Ready     bool        // they read all partitions of the input
	Fetched   bool        // they have also got the last records
	Settled   bool        // they have also committed them
	Behind    int64       // the offsets of the input that are not committed
	OneShort  bool        // each partition is committed up to its last record, or further
	Awaited   bool        // a group reads a partition of the input, and has committed nothing there
	Joining   int         // requests that wait for a group
	InFlight  int         // writes and calls without a response
	Fired     int         // faults so far

	LacksSubscription bool // see pace.Habits

	Taken    time.Time
	Starting time.Time     // when an instance was last busy with its start
	Worked   time.Time     // the last sign of work at the broker, in the outputs, or in a call that names a new record
	Active   time.Time     // the same, or a call to a dependency
	Idle     time.Duration // since then; 0 while a request waits
	Quiet    time.Duration // the part of Idle in which the effects are known not to have changed
}

// Snapshot returns the state of the run.
func (s *Stage) Snapshot() *Snapshot {
	v := &Snapshot{State: s.Kafka.Trace.State(), Taken: time.Now()}
	working, replaced := s.working(&v.State)
	for _, l := range v.Lives {
		if l.Instance != replaced {
			v.InFlight += l.InFlight
		}
	}
	for _, l := range working {
		v.Connected, v.Joining = v.Connected || l.Connected, v.Joining+l.Joining
	}
	v.followInput(working, s.Input.Ends())
	for _, d := range s.Commands.Variables.dependencies {
		v.Fired += d.Fired()
	}
	v.Starting, v.Unready, v.LacksSubscription = s.lastStarting(&v.State), s.unready(&v.State), s.lacksSubscription()
	if len(v.Unready) > 0 {
		v.Starting = time.Now()
	}
	v.Worked = slices.MaxFunc([]time.Time{v.Starting, s.lastWork(&v.State)}, time.Time.Compare)
	v.Active = v.Worked
	v.followCalls(s.Proxies, replaced)
	if isPaused := replaced == 0 && s.Target.State() == lifecycle.Paused; v.InFlight == 0 && v.Joining == 0 && !isPaused {
		v.Idle = time.Since(v.Active)
	}
	if v.Quiet = v.Idle; s.Outputs.HasEffects() {
		v.Quiet = min(v.Idle, s.Outputs.polled.Sub(v.Active))
	}
	return v
}

// working returns the lives that count, and the instance that does not because its second instance works in its place, or 0.
func (s *Stage) working(state *trace.State) (lives []*trace.Life, replaced int) {
	if !state.Current(trace.SecondInstance).Ended && (state.Current(s.Target.Number).Ended || s.Target.State() == lifecycle.Paused) {
		replaced = s.Target.Number
	}
	for _, in := range s.Instances {
		if l := state.Current(in.Number); !l.Ended && in.Number != replaced {
			lives = append(lives, l)
		}
	}
	return lives, replaced
}

func (v *Snapshot) followInput(lives []*trace.Life, ends map[trace.Partition]int64) {
	v.Ready, v.Fetched, v.Settled, v.OneShort = true, true, true, len(v.Commits) > 0
	for p, end := range ends {
		committed, fetching, fetched, settled := v.Inputs[p].Committed, false, false, false
		for _, l := range lives {
			if at, ok := l.Positions[p]; ok {
				fetching, fetched, settled = true, fetched || max(at.Fetched, committed) >= end, settled || max(at.First, committed) >= end
			}
		}
		v.Ready, v.Fetched, v.Settled = v.Ready && fetching, v.Fetched && fetched, v.Settled && settled
		if !settled && end > 0 {
			v.Behind, v.OneShort = v.Behind+max(0, end-committed), v.OneShort && committed >= end-1
		}
		for _, offset := range v.Inputs[p].Groups {
			v.Awaited = v.Awaited || end > 0 && offset == 0
		}
	}
}

// followCalls counts calls as work, for a limited time after the last other sign of it.
func (v *Snapshot) followCalls(proxies []*Proxy, replaced int) {
	callsEnd, waitsEnd := v.Active.Add(pace.MaxCallsAlone), v.Active.Add(pace.MaxWaitAlone)
	earlier := func(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }
	for _, p := range proxies {
		a := p.Calls.Activity()
		for instance, n := range a.InFlight {
			if instance != replaced && time.Now().Before(waitsEnd) {
				v.InFlight += n
			}
		}
		v.Active = slices.MaxFunc([]time.Time{v.Active, earlier(a.Last, callsEnd), earlier(a.Waited, waitsEnd)}, time.Time.Compare)
	}
}

// lastWork returns the last sign of work at the broker and in the outputs.
func (s *Stage) lastWork(state *trace.State) time.Time {
	times := []time.Time{s.Input.FedAt(), s.Outputs.changed, state.Active, s.filter.lastBatch()}
	if len(s.Input.Ends()) > 0 { // a consumer without commits may work on one Fetch for long
		times = append(times, state.Advanced)
	}
	for _, in := range s.Instances {
		_, changed, _ := in.Times()
		times = append(times, changed, in.ready)
	}
	if len(s.Input.Ends()) == 0 && s.config.Habits == nil { // nothing shows that the program has started
		started, _, _ := s.Reader.Times()
		times = append(times, started.Add(2*s.config.Startup))
	}
	for name, topic := range state.Topics {
		if !s.Outputs.ignores(name) && !s.Outputs.HasBackground(name) {
			times = append(times, topic.Active)
		}
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
