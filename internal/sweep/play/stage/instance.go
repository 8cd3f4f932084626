package stage

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// An Instance is one copy of a process of the program. Fault rules call Kill from other goroutines; only the stage's goroutine calls the other methods.
type Instance struct {
	Number int
	Name   string // of its process, see spec.Member

	members     []spec.Member
	countOpened func(number int) map[string]int
	opened      map[string]int // its connections to each dependency before its last start
	ready       time.Time      // zero until its last process is, see pace.Habits

	status   *Status
	commands *Commands
	kafka    *Kafka
	lives    []lifecycle.Life
	usage    process.Usage
	watch    cpuWatch
	ports    portWatch
	log      logWatch
	output   process.Tail  // of its named processes
	tuned    []*tunedStart // of its last life

	mu        sync.Mutex
	state     lifecycle.State
	group     Process
	signal    func(name string) error // nil if signals go to the group
	signalErr error                   // the first
	started   time.Time
	changed   time.Time     // when it was last started, paused or resumed
	paused    time.Duration // in all, without a pause that lasts
}

func (in *Instance) connect(s *Stage) {
	in.status, in.commands, in.kafka, in.countOpened = s.Status, s.Commands, s.Kafka, s.countOpened
}

// Errorf returns an error that ends with the output of the instance. Other processes may have printed much more since.
func (in *Instance) Errorf(format string, args ...any) error {
	return phrase.WithOutput(fmt.Sprintf(format, args...), in.Output())
}

// Output returns the end of what the process has printed.
func (in *Instance) Output() string {
	if in.Name == "" {
		return in.commands.Output()
	}
	return in.output.String()
}

// Note adds an event of the instance to the timeline. fault is "" unless the event is the fault of a cell.
func (in *Instance) Note(kind trace.Kind, fault, text string) {
	in.noteAct(trace.Act{Event: trace.Event{Kind: kind, Fault: fault, Text: text}})
}

// NoteState is Note for what has become of the process, such as "killed".
func (in *Instance) NoteState(kind trace.Kind, fault, state string) {
	in.noteAct(trace.Act{Event: trace.Event{Kind: kind, Fault: fault, Text: trace.TheProgram + "is " + state}, Brief: state})
}

// NoteResumed adds the end of a pause to the timeline.
func (in *Instance) NoteResumed() {
	const brief = "goes on"
	in.noteAct(trace.Act{Event: trace.Event{Kind: trace.Resumed, Text: trace.TheProgram + brief}, Brief: brief})
}

// NoteExit adds an exit to the timeline, and returns its text.
func (in *Instance) NoteExit(code int) string {
	brief := fmt.Sprint("exits with code ", code)
	e := trace.Event{Kind: trace.Exited, Text: trace.TheProgram + brief}
	in.noteAct(trace.Act{Event: e, Brief: brief, ExitCode: code})
	return e.Text
}

func (in *Instance) noteAct(a trace.Act) {
	a.Instance = in.Number
	in.kafka.Trace.NoteAct(time.Now(), a)
}

// State returns the state now.
func (in *Instance) State() lifecycle.State {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.stateLocked()
}

func (in *Instance) stateLocked() lifecycle.State {
	if in.state == lifecycle.Running || in.state == lifecycle.Paused {
		if _, exited := in.group.ExitCode(); exited {
			in.state = lifecycle.Exited
		}
	}
	return in.state
}

// IsAlive reports whether the instance has a process, which may be paused.
func (in *Instance) IsAlive() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.isAliveLocked()
}

func (in *Instance) isAliveLocked() bool { return in.stateLocked().IsAlive() }

// Exited is closed when the process has exited. It is nil if the instance is not alive.
func (in *Instance) Exited() <-chan struct{} {
	if !in.IsAlive() {
		return nil
	}
	return in.group.Exited()
}

// ExitCode returns that of the last process, and 0 while it runs.
func (in *Instance) ExitCode() (code int) {
	if in.group != nil {
		code, _ = in.group.ExitCode()
	}
	return code
}

// Start starts a process.
func (in *Instance) Start() {
	commands, signal := in.commands.program(in), in.commands.signalCommand(in)
	if in.status.Err() != nil {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	index := in.kafka.Trace.BeginLife(in.Number)
	in.opened, in.ready = in.countOpened(in.Number), time.Time{}
	in.log.reset()
	g, err := startAll(in.commands.machine, commands)
	if in.status.Fail(err); err != nil {
		return
	}
	in.group, in.signal, in.state, in.started, in.changed = g, signal, lifecycle.Running, time.Now(), time.Now()
	in.watch, in.ports = cpuWatch{sampled: in.started}, portWatch{}
	switch in.lives = append(in.lives, lifecycle.Life{Index: index}); {
	case len(in.lives) > 1:
		in.Note(trace.Started, "", trace.TheProgram+"starts again")
	case in.Number != trace.SecondInstance:
		in.Note(trace.Started, "", trace.TheProgram+"starts")
	default:
		in.Note(trace.Started, "", "a second instance starts")
	}
}

// sendLocked sends a signal with the user's command, and reports whether there is one. The command may fail for a program that has ended.
func (in *Instance) sendLocked(name string) bool {
	if in.signal == nil {
		return false
	}
	err := in.signal(name)
	if _, exited := in.group.ExitCode(); err != nil && !exited && in.signalErr == nil {
		in.signalErr = err
	}
	return true
}

// Kill kills the process and its children, and returns when they are dead.
func (in *Instance) Kill() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.isAliveLocked() {
		in.state = lifecycle.Killed
		in.kafka.Trace.SignalLife(in.Number)
		in.sendLocked("KILL")
		in.group.Kill()
	}
}

// Pause stops the process and its children.
func (in *Instance) Pause() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.stateLocked() == lifecycle.Running {
		if !in.sendLocked("STOP") {
			in.group.Pause()
		}
		in.state, in.changed = lifecycle.Paused, time.Now()
	}
}

// Resume lets a paused process go on.
func (in *Instance) Resume() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.stateLocked() == lifecycle.Paused {
		if !in.sendLocked("CONT") {
			in.group.Resume()
		}
		in.state, in.paused, in.changed = lifecycle.Running, in.paused+time.Since(in.changed), time.Now()
	}
}

// pauseFor is the fault action pause.
func (in *Instance) pauseFor(d time.Duration) {
	in.Pause()
	in.NoteState(trace.Paused, "pause", "paused for "+d.String())
	time.AfterFunc(d, in.Resume)
}

// Stop sends SIGTERM, and kills the process if it has not ended after some time. It returns that time if it has killed, and otherwise 0.
func (in *Instance) Stop(grace time.Duration) (killedAfter time.Duration) {
	if in.status.Err() != nil || in.group == nil {
		return 0
	}
	in.Resume()
	in.Measure()
	if in.isSaving() {
		grace = max(grace, savingTime(time.Since(in.started)))
	}
	ctx, cancel := context.WithTimeout(in.status.Context(), grace)
	defer cancel()
	in.mu.Lock()
	sent := false
	if in.isAliveLocked() {
		in.kafka.Trace.SignalLife(in.Number)
		sent = in.sendLocked("TERM")
	}
	in.mu.Unlock()
	if sent {
		in.status.SleepUntil(grace, in.group.Exited(), nil)
	}
	isStubborn := !in.group.Terminate(ctx)
	in.lives[len(in.lives)-1].Stubborn = isStubborn
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.state != lifecycle.Killed { // by a rule that fired during the shutdown
		in.state = lifecycle.Stopped
	}
	in.endTuning(isStubborn || in.state == lifecycle.Killed, false)
	in.status.Fail(in.status.Context().Err())
	if isStubborn {
		return grace
	}
	return 0
}

// Finish states that the process has exited because it had nothing left to do.
func (in *Instance) Finish() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.state = lifecycle.Finished
}

// Reap kills what is left of a process that has ended, and waits for its output.
func (in *Instance) Reap() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.state == lifecycle.Down {
		return
	}
	if in.signal != nil && in.state != lifecycle.Killed {
		in.signal("KILL") // it has probably ended
	}
	code, hasExited := in.group.ExitCode()
	in.group.Kill()
	hasExited = hasExited && in.state != lifecycle.Killed
	in.endTuning(!hasExited, hasExited && code != 0)
}

// Bury ends the life of a process that is dead, and returns what it has done.
func (in *Instance) Bury() trace.Life {
	in.Measure()
	in.mu.Lock()
	l := &in.lives[len(in.lives)-1]
	l.End, l.ExitCode, in.state = in.state, in.ExitCode(), lifecycle.Down
	in.mu.Unlock()
	_, opened := in.kafka.Broker.Connections()
	in.kafka.Trace.EndLife(in.Number, opened)
	return in.kafka.Trace.State().Lives[l.Index]
}

// Lives returns all lives so far.
func (in *Instance) Lives() []lifecycle.Life { return in.lives }

// Measure returns the most CPU time and memory that a process has used, and reports whether the system knows them for the current one.
func (in *Instance) Measure() (most process.Usage, known bool) {
	if in.group != nil {
		var u process.Usage
		u, known = in.group.Usage()
		in.usage = process.Usage{CPU: max(in.usage.CPU, u.CPU), Memory: max(in.usage.Memory, u.Memory)}
	}
	return in.usage, known
}

func (in *Instance) peers() []netip.AddrPort {
	if !in.IsAlive() {
		return nil
	}
	return in.group.Peers()
}

// Times returns when the process started, when it was last started, paused or resumed, and for how long the instance has been paused in all.
func (in *Instance) Times() (started, changed time.Time, paused time.Duration) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.status.Fail(in.signalErr); in.state == lifecycle.Paused {
		return in.started, in.changed, in.paused + time.Since(in.changed)
	}
	return in.started, in.changed, in.paused
}

func (in *Instance) close() {
	in.Reap()
	in.mu.Lock()
	defer in.mu.Unlock()
	in.state = lifecycle.Down // so that the end of a pause sends no signal
}
