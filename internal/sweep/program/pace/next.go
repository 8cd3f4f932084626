// Package pace decides when a process is ready, when a script goes on, and when a run is over. It has no clock and no I/O.
package pace

import "time"

// A Goal is what a run waits for.
type Goal uint8

// The goals.
const (
	SameOutputs   Goal = iota // as without faults
	AnyOutputs                // there is nothing to compare with yet
	SameCommits               // SameOutputs without a restart, and all input is committed if it is without faults
	PastBadRecord             // SameOutputs, or the program does not get past a record

	// An application is done with a request, see nextRequest.
	SameState    // as without faults
	SameEnd      // the same after the last request of a cell
	SameEndAgain // the same after the restart that follows a wrong state
	FirstState   // nothing is known about its pace
	FirstEnd     // the same after the last request, so that slow polls and commits are seen
	UsualState   // in a later run without faults
	PastSecond   // it has done what it can for a request while another is held

	// A script waits for these before its next step. They do not wait for a program that has stalled.
	GotInput  // the program has fetched its input so far
	NextWave  // it has also been idle for a moment
	Handled   // it has committed that input, or is quiet
	NextFile  // it has handled an input file, or does not get on without the next
	Idle      // it is quiet, whatever it has committed
	Rested    // it is quiet for longer than between two steps without faults
	PastTrap  // it has done all that it is going to do, so it does not come to the trap
	TakenOver // the second instance is done, or does not get on
	HeldBack  // it may hold its outputs back until it is stopped

	// The same for a start, see hasStarted.
	Reading     // all processes are ready, and the input is read
	FirstRead   // the same without faults, or the program does not get on with its start
	KnownHabits // no process does anything new
	SecondIn    // the group has given a second instance an assignment, or that does not get on
)

// Outputs says what the last look at the outputs has shown.
type Outputs uint8

// The results of a look.
const (
	Outdated   Outputs = iota // the program has worked since
	Unreadable                // the effects cannot be read
	None
	Some     // are missing, and the program may still handle their records
	Underway // the missing records may wait in a table or topic through which records only pass
	Stored   // they are committed, but a table or the effects have some
	Gone     // they are committed, and nothing holds them
	Batched  // they may wait for a full batch, as some do without faults
	Doubtful // they look whole, but a rejected record may still come and overwrite a later one, or a row may still get an update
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
	HasInput, HasGroup, HasTables      bool
	Connected, Ready, Fetched, Settled bool  // see stage.Snapshot
	OneShort, Awaited, Joining         bool  // the same
	Behind                             int64 // the same
	HadFailure                         bool  // a call or a write of the running process has failed
	MayRetry                           bool  // so recently that the sweep waits for its retry
	FirstPass                          bool  // no record was delivered twice, and the last commit is so recent that the program may still work on its batch
	HasOrphans                         bool  // a dead process has left a transaction open
	HasLeases                          bool  // it has left leased rows, or a stalled process has
	HasSecond                          bool  // a second instance lives
	Reached                            bool  // the fault has happened
	Recovers                           bool  // a process computes, has still to open a stream again, or may still retry in a run that waits for that
	Unassigned                         bool  // a second instance has ended, and the first has got no assignment since
	MayNeverCommit                     bool  // its last commit was rejected, or its group has rebalanced; it has not been restarted for that
	NeverCommits                       bool  // an earlier run without faults has waited for a commit in vain, and this one has come as far

	Idle, Quiet time.Duration // see stage.Snapshot
	SinceActive time.Duration // as Idle, but also while a request waits
	SinceWork   time.Duration // the same, without calls to dependencies
	SinceInput  time.Duration // since the program last got records
	SinceCommit time.Duration // or since its input or its start

	Outputs     Outputs
	Transaction Transaction
	MayAbort    bool // the sweep may abort the transactions of dead processes
	MayKill     bool // the program has not been killed yet, and the user has not excused it from kills
	MustRestart bool // a restart has cured another run, so no record is lost before this run has had one
	Flow        Flow // of an application with requests
	Start       Start
	MayFlush    bool          // the program has not been stopped for that since the last fault
	Stalled     time.Duration // how long it had been silent when it was started again; 0 if it was not
}

// A Step is what a run does next.
type Step uint8

// The steps. Those from Done on stop the program and look at its outputs.
const (
	Wait    Step = iota
	Look         // at the outputs, and ask again
	Kill         // the program has confirmed a record or a request whose write has failed, so only its memory may have it
	Abort        // the transactions of dead processes
	Expire       // their leases
	Done         // nothing is missing
	Flush        // the program may hold the rest back, and starts again if it does not write it
	Recheck      // nothing is missing, but only its next start shows whether it repeats the work that it has not committed
	Restart      // it does not get on, and gets one restart
	GiveUp       // waiting longer does not help
	Block        // it does not get past a record
)

// Next decides between "lost" and "not yet".
func Next(s Situation, p Pace, t Timers) Step {
	switch {
	case s.Goal >= GotInput && hasComeTo(s, p, t):
		return Done
	case s.Goal >= GotInput:
		return Wait
	case s.Goal >= SameState:
		return nextRequest(s, p, t)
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

// hasComeTo reports whether a script goes on.
func hasComeTo(s Situation, p Pace, t Timers) bool {
	// The transaction of a dead process can keep the next one from reading its offsets.
	isStalled := s.Idle >= p.StallTime(t, s.Ready) || s.Idle >= t.Flush && s.HasOrphans
	isCommitted := s.Settled && s.Idle >= t.Wave
	isFetched := func(idle time.Duration) bool { return s.Fetched && s.Idle >= idle }
	switch s.Goal {
	case Reading, FirstRead, KnownHabits, SecondIn:
		return hasStarted(s, p, t)
	case PastTrap:
		return s.Settled && s.HasInput && s.Idle >= t.Quiet || s.Idle >= p.Patience(t.Flush)
	case HeldBack:
		return s.Fetched && !s.Settled && p.HoldsBack(t) && s.Idle >= t.Flush
	case TakenOver: // a call that waits for a lock is no work
		limit := 2 * t.Quiet
		if s.Start.SecondConnects { // on a busy machine that takes seconds
			limit = t.Stalled
		}
		if s.Flow.IsHit {
			limit = max(limit, p.flowPause(t))
		}
		if !s.Ready {
			limit += p.Startup
		}
		return !s.HasSecond || isCommitted || !s.Joining && s.SinceActive >= limit
	case Handled:
		return isStalled || isCommitted || isFetched(t.Quiet)
	case NextFile:
		return isNextFileDue(s, p, t)
	case Rested: // a long silence is usually the wait for a commit
		return isStalled || isFetched(p.Patience(t.Quiet)) || s.Settled && isFetched(t.LongestPause())
	case Idle:
		return isStalled || isFetched(t.Quiet)
	case NextWave:
		return isStalled || isFetched(t.Wave)
	}
	return isStalled || s.Fetched
}

// isNextFileDue reports whether the program gets the next of several input files that are fed in order.
func isNextFileDue(s Situation, p Pace, t Timers) bool {
	s.Settled = s.Settled && !s.Awaited // the commits may be those of a group that only counts the records
	if s.HasOrphans && !s.Settled {
		return false // the program may not get its offsets until that transaction is aborted or times out
	}
	limit := p.StallTime(t, s.Ready)
	if s.FirstPass && !s.HadFailure {
		limit = max(limit, t.Silent) // it may be at work on a long file, and commit at its end
	}
	if s.SinceCommit >= limit {
		return true // it may read a payment again and again until its order comes
	}
	if s.HadFailure && !s.Settled {
		return false // its silence may be the pause before a retry
	}
	s.Goal = Handled
	return s.Ready && hasComeTo(s, p, t)
}

// isBlocked goes by commits if the program makes any, because one that reads a record again and again is never quiet. A program that
// works on its first pass may only be slower than without faults.
func isBlocked(s Situation, p Pace, t Timers) bool {
	limit := p.StallTime(t, s.Ready)
	if p.Commits {
		isAtWork := s.FirstPass && s.Idle < limit
		return !s.Settled && !isAtWork && s.SinceCommit >= max(limit, p.Startup+p.CommitTime())
	}
	return !s.Settled && s.Quiet >= limit
}

// owesCommit reports whether the program has committed less than it does without faults.
func owesCommit(s Situation, p Pace) bool { return s.Behind > p.Behind }

func nextCompared(s Situation, p Pace, t Timers) Step {
	atEnd := s.Fetched && s.Transaction == NoTransaction
	isWhole := s.Outputs == Whole || s.Outputs == Doubtful && s.Quiet >= p.Patience(t.Lost) || s.Outputs == Batched && s.Quiet >= p.StallTime(t, true)
	awaitsCommit := s.Goal == SameCommits && p.Commits && !s.Settled
	// A retry may still write a record, or write it again.
	awaitsRetry := s.MayRetry && (owesCommit(s, p) || s.Outputs == Underway)
	isDone := isWhole && !awaitsCommit && !(s.HadFailure && owesCommit(s, p))
	// A fault at a commit that the program makes on a timer may still come.
	awaitsFault := !s.Reached && !s.Settled && s.Quiet < p.Patience(t.Flush)
	// While partitions are unassigned, work may wait in one that is no input, as in Kafka Streams.
	isCommitted := (s.Outputs == Gone || s.Outputs == Stored || s.Settled && s.Outputs != Underway) && s.HasInput && !s.Unassigned
	isUnsaved := s.MayNeverCommit && owesCommit(s, p)
	switch {
	case atEnd && isDone && isUnsaved && s.Quiet >= p.CommitPause(t):
		return Recheck
	case atEnd && isDone && isUnsaved: // it may still repeat the commit, or join again
	case atEnd && isDone && !awaitsFault:
		return Done
	case atEnd && p.HoldsBack(t) && s.MayFlush && s.Quiet >= t.Flush:
		return Flush
	case atEnd && s.Outputs == Gone && s.HadFailure && s.MayKill:
		return Kill
	case s.HasLeases && s.Quiet >= p.Patience(t.Lost):
		return Expire
	case s.Recovers:
	case atEnd && isCommitted && s.Quiet < p.Patience(t.Lost):
	case atEnd && isCommitted && s.Outputs == Stored && s.Stalled == 0:
		return Restart
	case atEnd && isCommitted && s.MustRestart && s.Stalled == 0:
		return Restart
	case atEnd && isCommitted:
		return GiveUp
	case awaitsRetry:
	case s.Stalled == 0 && s.Quiet >= p.StallTime(t, s.Ready):
		return Restart
	case s.Transaction == NoTransaction && s.Quiet >= max(p.Patience(t.Silent)-s.Stalled, p.StallTime(t, s.Ready)):
		return GiveUp
	}
	return Wait
}

// nextAlone ends a run whose result is not known beforehand.
func nextAlone(s Situation, t Timers) Step {
	done, isCommitted := false, s.Settled && !s.Awaited
	switch {
	case s.Quiet >= t.Silent && !s.Fetched:
		return GiveUp
	case s.Quiet >= t.Silent:
		done = true
	case !s.Fetched:
	case s.HasTables && s.SinceWork < t.LongestPause(): // a relay may poll them
	case s.Outputs == Unreadable:
		done = s.Quiet >= t.Lost
	case !s.HasInput:
		done = s.Quiet >= t.Flush && s.Outputs != None
	case s.HasGroup && s.NeverCommits:
		done = s.Quiet >= t.Lost
	case s.Outputs == Whole: // wait for the commit of a group, because cells need to know how long it takes
		done = isCommitted || !s.HasGroup || s.OneShort && !s.Awaited && s.Quiet >= t.Lost
	case !s.HasGroup && s.Outputs == Some: // there may never be a commit
		done = s.Quiet >= t.Lost
	default:
		done = isCommitted && s.Quiet >= t.Flush
	}
	if done {
		return Done
	}
	return Wait
}

// AfterStop decides whether a run is over, once the program is stopped for a step and its outputs are read.
func AfterStop(step Step, s Situation, p Pace) Reaction {
	isWhole := s.Fetched && s.Outputs >= Batched
	switch {
	case step == Block && isWhole && (s.Settled || s.Goal == PastBadRecord || !p.Commits):
		return Rest
	case step == Block:
		return EndStuck
	case step == GiveUp && !s.Fetched:
		return EndHung
	case step == Restart && s.HadFailure && owesCommit(s, p): // only the next process shows whether the work is repeated
		return StartAgain
	case step == Recheck && owesCommit(s, p):
		return StartAgain
	case step == GiveUp && s.Stalled == 0 && (s.Outputs == Stored || s.Outputs == Underway): // the shutdown has stored some
		return StartAgain
	case step == GiveUp || isWhole:
		return Rest
	}
	return StartAgain
}
