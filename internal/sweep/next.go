package sweep

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file decides when a run is over. It has no clock and no I/O.

// Timers say how long a program has to be quiet before a sweep draws a conclusion.
type Timers struct {
	Quiet   time.Duration // the result is whole
	Flush   time.Duration // the program may hold outputs back until it is stopped, or wait for the transaction of a dead process
	Lost    time.Duration // something is missing, and all input is committed
	Stalled time.Duration // the program does not get on
	Silent  time.Duration // something is missing, and there is no commit
	Late    time.Duration // after its last input, whatever the result
}

// DefaultTimers are slow to say "lost", because Kafka Streams is silent for 30 s between its commits.
var DefaultTimers = Timers{Quiet: time.Second, Flush: 3 * time.Second, Lost: 5 * time.Second, Stalled: 10 * time.Second, Silent: 35 * time.Second}

// A Pace is how a program behaves in time without faults.
type Pace struct {
	Startup   time.Duration // until it reads its input
	Silence   time.Duration // the longest between two signs of work
	CommitLag time.Duration // the longest from a fetch to its commit
	Commits   bool          // it commits all its input while it runs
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

// A Goal is what a run waits for.
type Goal uint8

// The goals.
const (
	SameOutputs   Goal = iota // as without faults
	AnyOutputs                // there is nothing to compare with yet
	SameCommits               // SameOutputs without a restart, and all input is committed if it is without faults
	PastBadRecord             // SameOutputs, or the program does not get past a record
)

// Outputs says what the last look at the outputs has shown.
type Outputs uint8

// The results of a look.
const (
	Outdated   Outputs = iota // the program has worked since
	Unreadable                // the effects cannot be read
	None
	Some
	Doubtful // they look whole, but a rejected record may still come and overwrite a later one
	Whole    // nothing is missing; with AnyOutputs, each input record has an output
)

// A Transaction says whether a transaction keeps a run from ending.
type Transaction uint8

// The states of the transactions of a run.
const (
	NoTransaction Transaction = iota
	Open                      // it hides outputs
	Orphaned                  // the same, and a dead process has left one open
)

// A Situation is a run at one moment.
type Situation struct {
	Goal                               Goal
	HasInput, HasGroup                 bool
	Connected, Ready, Fetched, Settled bool // see stage.Snapshot
	Reached                            bool // the fault has happened
	Unassigned                         bool // a second instance has ended, and the first has got no assignment since

	Quiet       time.Duration
	SinceInput  time.Duration // since the program last got records
	SinceCommit time.Duration // or since its input or its start

	Outputs     Outputs
	Transaction Transaction
	MayAbort    bool          // a dead process has left a transaction open, and the sweep may abort it
	MayFlush    bool          // the program has not been stopped for that since the last fault
	Stalled     time.Duration // how long it had been silent when it was started again; 0 if it was not
}

// A Step is what a run does next.
type Step uint8

// The steps. Those from Done on stop the program and look at its outputs.
const (
	Wait    Step = iota
	Look         // at the outputs, and ask again
	Abort        // the transactions of dead processes
	Done         // nothing is missing
	Flush        // the program may hold the rest back, and starts again if it does not write it
	Restart      // it does not get on, and gets one restart
	GiveUp       // waiting longer does not help
	Block        // it does not get past a record
)

// Next decides between "lost" and "not yet".
func Next(s Situation, p Pace, t Timers) Step {
	switch {
	case s.SinceInput < t.Late:
		return Wait
	case s.Goal == PastBadRecord && isBlocked(s, p, t):
		return Block
	case s.Quiet < t.Quiet:
		return Wait
	case s.MayAbort && s.Connected && s.Quiet >= t.Flush:
		return Abort
	case s.Transaction == Orphaned, s.Transaction == Open && s.Goal == AnyOutputs:
		return Wait
	case s.Fetched && s.Transaction == NoTransaction && s.Outputs == Outdated:
		return Look
	case s.Goal == AnyOutputs:
		return nextAlone(s, t)
	}
	step := nextCompared(s, p, t)
	if s.Goal == SameCommits && step == Restart {
		return Block
	}
	return step
}

// isBlocked goes by commits if the program makes any, because one that reads a record again and again is never quiet.
func isBlocked(s Situation, p Pace, t Timers) bool {
	limit := p.stallTime(t, s.Ready)
	if p.Commits {
		return !s.Settled && s.SinceCommit >= max(limit, p.CommitLag*3/2)
	}
	return !s.Settled && s.Quiet >= limit
}

func nextCompared(s Situation, p Pace, t Timers) Step {
	atEnd := s.Fetched && s.Transaction == NoTransaction
	isWhole := s.Outputs == Whole || s.Outputs == Doubtful && s.Quiet >= p.patience(t.Lost)
	owesCommit := s.Goal == SameCommits && p.Commits && !s.Settled
	// A fault at a commit that the program makes on a timer may still come.
	awaitsFault := !s.Reached && !s.Settled && s.Quiet < p.patience(t.Flush)
	switch {
	case atEnd && isWhole && !owesCommit && !awaitsFault:
		return Done
	case atEnd && p.holdsBack(t) && s.MayFlush && s.Quiet >= t.Flush:
		return Flush
	case atEnd && s.Settled && s.HasInput && !s.Unassigned: // else work may wait in a partition that is no input, as in Kafka Streams
		if s.Quiet >= p.patience(t.Lost) {
			return GiveUp
		}
	case s.Stalled == 0 && s.Quiet >= p.stallTime(t, s.Ready):
		return Restart
	case s.Transaction == NoTransaction && s.Quiet >= max(p.patience(t.Silent)-s.Stalled, p.stallTime(t, s.Ready)):
		return GiveUp
	}
	return Wait
}

// nextAlone ends a run whose result is not known beforehand.
func nextAlone(s Situation, t Timers) Step {
	done := false
	switch {
	case s.Quiet >= t.Silent && !s.Fetched:
		return GiveUp
	case s.Quiet >= t.Silent:
		done = true
	case !s.Fetched:
	case s.Outputs == Unreadable:
		done = s.Quiet >= t.Lost
	case !s.HasInput:
		done = s.Quiet >= t.Flush && s.Outputs != None
	case s.Outputs == Whole: // wait for the commit of a group, because cells need to know how long it takes
		done = s.Settled || !s.HasGroup
	case !s.HasGroup && s.Outputs == Some: // there may never be a commit
		done = s.Quiet >= t.Lost
	default:
		done = s.Settled && s.Quiet >= t.Flush
	}
	if done {
		return Done
	}
	return Wait
}

// An Exit is the end of a process, and what the run knows then.
type Exit struct {
	Goal      Goal
	State     stage.State
	Code      int
	Service   bool // the user says that the program does not end by itself
	Connected bool
	Provoked  bool // a fault has happened
	AtEnd     bool // it has handled all its input
	Restarts  int
	Exits     int // by the program itself, with this one
	Failures  int // those in a row without any work, before this one
}

// A Reaction is what a run does after an Exit.
type Reaction uint8

// The reactions.
const (
	StartAgain Reaction = iota
	Rest                // the program had nothing left to do, and stays down
	EndExited
	EndCrashing
	EndStuck
)

const (
	// maxFailures is how often in a row a program may exit without any work. With the pauses between them, that outlasts an outage.
	maxFailures = 8
	// maxExitsAtBadRecord is how often a program may exit before a bad record counts as blocking it.
	maxExitsAtBadRecord = 3
)

// AfterExit decides whether a program starts again.
func AfterExit(e Exit) Reaction {
	alone := e.Goal == AnyOutputs
	switch {
	case e.State != stage.Exited:
		return StartAgain
	case alone && e.Code == 0 && !e.Service, alone && !e.Provoked && (e.Code != 0 || !e.Connected):
		return EndExited
	case e.Code == 0 && e.AtEnd && (e.Restarts > 0 || alone):
		return Rest
	case e.Goal == PastBadRecord && e.Exits >= maxExitsAtBadRecord:
		return EndStuck
	case e.Failures >= maxFailures:
		return EndCrashing
	}
	return StartAgain
}
