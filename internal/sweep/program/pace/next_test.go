package pace

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

var stepNames = map[Step]string{Look: "look", Kill: "kill", Abort: "abort", Done: "done", Flush: "flush", Recheck: "recheck", Restart: "restart", GiveUp: "give up", Block: "block"}

// decide lets a virtual clock run while a program is quiet, and returns the steps up to the first that stops it, such as: look at 1s, done at 1s.
// A look shows the outputs of the situation, and an abort ends its transaction.
func decide(s Situation, p Pace, t Timers, isQuiet bool) string {
	var steps []string
	outputs := s.Outputs
	s.Outputs = Outdated
	for now := time.Duration(0); now < 3*time.Minute; {
		if s.SinceInput, s.SinceCommit = now, now; isQuiet {
			s.Idle, s.Quiet, s.SinceActive, s.SinceWork = now, now, now, now
		}
		s.MayRetry = s.HadFailure && now < t.Silent
		s.FirstPass = s.FirstPass && now < t.Silent
		step := Next(s, p, t)
		switch step {
		case Wait:
			now += 500 * time.Millisecond
			continue
		case Look:
			s.Outputs = outputs
		case Kill:
			s.MayKill = false
		case Abort:
			s.MayAbort, s.Transaction = false, NoTransaction
		}
		if steps = append(steps, fmt.Sprintf("%s at %s", stepNames[step], now)); step >= Done {
			break
		}
	}
	return strings.Join(steps, ", ")
}

func TestNext(t *testing.T) {
	const s = time.Second
	// fetched is a member of a group that has got all its input after the fault.
	fetched := func(goal Goal, outputs Outputs, changes ...func(*Situation)) Situation {
		at := Situation{Goal: goal, Outputs: outputs, HasInput: true, HasGroup: true, Connected: true, Ready: true, Fetched: true, Reached: true, MayFlush: true}
		for _, change := range changes {
			change(&at)
		}
		return at
	}
	var (
		committed  = func(at *Situation) { at.Settled = true }
		unassigned = func(at *Situation) { at.Unassigned = true }
		behind     = func(at *Situation) { at.Fetched = false }
		starting   = func(at *Situation) { at.Fetched, at.Ready = false, false }
		early      = func(at *Situation) { at.Reached = false }
		restarted  = func(at *Situation) { at.Stalled = 10 * s }
		flushed    = func(at *Situation) { at.MayFlush = false }
		alone      = func(at *Situation) { at.HasGroup = false }
		noInput    = func(at *Situation) { at.HasInput, at.HasGroup, at.Settled = false, false, true }
		open       = func(at *Situation) { at.Transaction = Open }
		orphaned   = func(at *Situation) { at.Transaction = Orphaned }
		mayAbort   = func(at *Situation) { at.MayAbort = true }
		failed     = func(at *Situation) { at.HadFailure = true }
		owing      = func(at *Situation) { at.Behind = 3 }
		rejected   = func(at *Situation) { at.MayNeverCommit = true }
		mayKill    = func(at *Situation) { at.MayKill = true }
		short      = func(at *Situation) { at.OneShort = true }
		awaited    = func(at *Situation) { at.Awaited = true }
		tables     = func(at *Situation) { at.HasTables = true }
		second     = func(at *Situation) { at.HasSecond = true }
		down       = func(at *Situation) { at.Connected = false }
	)
	streams, commits := Pace{Silence: 30 * s, Startup: 4 * s}, Pace{Commits: true}
	for _, c := range []struct {
		name string
		at   Situation
		pace Pace
		want string
	}{
		{"nothing is missing", fetched(SameOutputs, Whole), Pace{}, "look at 1s, done at 1s"},
		{"the last commits are rejected", fetched(SameOutputs, Whole, rejected, owing), Pace{}, "look at 1s, recheck at 6s"},
		{"a slow timer may repeat them", fetched(SameOutputs, Whole, rejected, owing), Pace{CommitLag: 30 * s}, "look at 1s, recheck at 45s"},
		{"the run without faults leaves as much uncommitted", fetched(SameOutputs, Whole, rejected, owing), Pace{Behind: 3}, "look at 1s, done at 1s"},
		{"the fault may still hit a commit", fetched(SameOutputs, Whole, early), Pace{}, "look at 1s, done at 3s"},
		{"a committed record is missing", fetched(SameOutputs, Some, committed), Pace{}, "look at 1s, give up at 5s"},
		{"the partitions of the second instance have not come back", fetched(SameOutputs, Some, committed, unassigned), Pace{}, "look at 1s, restart at 10s"},
		{"a whole result does not wait for them", fetched(SameOutputs, Whole, committed, unassigned), Pace{}, "look at 1s, done at 1s"},
		{"a slow program gets more time", fetched(SameOutputs, Some, committed), Pace{Silence: 8 * s}, "look at 1s, give up at 12s"},
		{"a record without a commit is missing", fetched(SameOutputs, Some), Pace{}, "look at 1s, restart at 10s"},
		{"it is still missing after the restart", fetched(SameOutputs, Some, restarted), Pace{}, "look at 1s, give up at 25s"},
		{"the effects cannot be read", fetched(SameOutputs, Unreadable, committed), Pace{}, "look at 1s, give up at 5s"},
		{"a rejected record may overwrite a later one", fetched(SameOutputs, Doubtful, committed), Pace{}, "look at 1s, done at 5s"},
		{"the same without commits", fetched(SameOutputs, Doubtful, alone), Pace{}, "look at 1s, done at 5s"},
		{"input is not read", fetched(SameOutputs, Whole, behind), Pace{}, "restart at 10s"},
		{"a JVM starts", fetched(SameOutputs, Whole, starting), Pace{Startup: 4 * s}, "restart at 22s"},
		{"Kafka Streams holds outputs back", fetched(SameOutputs, Some), streams, "look at 1s, flush at 3s"},
		{"it is stopped for that only once", fetched(SameOutputs, Some, flushed), streams, "look at 1s, restart at 45s"},
		{"an outbox without input", fetched(SameOutputs, Some, noInput), Pace{}, "look at 1s, restart at 10s"},

		{"all that is missing is committed", fetched(SameOutputs, Gone), Pace{}, "look at 1s, give up at 5s"},
		{"a table has it", fetched(SameOutputs, Stored, committed), Pace{}, "look at 1s, restart at 5s"},
		{"a table still has it after the restart", fetched(SameOutputs, Stored, committed, restarted), Pace{}, "look at 1s, give up at 5s"},
		{"it waits in an outbox", fetched(SameOutputs, Underway, committed), Pace{}, "look at 1s, restart at 10s"},
		{"it waits for a full batch", fetched(SameOutputs, Batched), Pace{}, "look at 1s, done at 10s"},

		{"after a failure: the commit is owed", fetched(SameOutputs, Whole, failed, owing), commits, "look at 1s, restart at 35s"},
		{"after a failure: so is the output", fetched(SameOutputs, Some, failed, owing), commits, "look at 1s, restart at 35s"},
		{"after a failure: it owes no more than without faults", fetched(SameOutputs, Whole, failed, owing), Pace{Behind: 3}, "look at 1s, done at 1s"},
		{"after a failure: a relay may retry", fetched(SameOutputs, Underway, failed, committed), commits, "look at 1s, restart at 35s"},
		{"after a failure: the record is committed", fetched(SameOutputs, Gone, failed, committed, mayKill), commits, "look at 1s, kill at 1s, give up at 5s"},

		{"its own transaction stays open", fetched(SameOutputs, Whole, open), Pace{}, "restart at 10s"},
		{"a dead process has left one open", fetched(SameOutputs, Whole, orphaned, mayAbort), Pace{}, "abort at 3s, look at 3s, done at 3s"},
		{"it is not aborted before the next process is there", fetched(SameOutputs, Whole, orphaned, mayAbort, down), Pace{}, ""},
		{"nor in the run that counts", fetched(SameOutputs, Whole, orphaned), Pace{}, ""},

		{"gaps: all is committed", fetched(SameCommits, Whole, committed), commits, "look at 1s, done at 1s"},
		{"gaps: the commits stop", fetched(SameCommits, Whole), commits, "look at 1s, block at 10s"},
		{"gaps: it never commits", fetched(SameCommits, Whole), Pace{}, "look at 1s, done at 1s"},
		{"a bad record is skipped", fetched(PastBadRecord, Whole, committed), commits, "look at 1s, done at 1s"},
		{"others are skipped with it", fetched(PastBadRecord, Some, committed), commits, "look at 1s, give up at 5s"},
		{"it blocks its partition", fetched(PastBadRecord, Some), commits, "look at 1s, block at 10s"},

		{"without faults: each record has an output", fetched(AnyOutputs, Whole, committed), Pace{}, "look at 1s, done at 1s"},
		{"without faults: the commit does not come", fetched(AnyOutputs, Whole), Pace{}, "look at 1s, done at 35s"},
		{"without faults: there is no group", fetched(AnyOutputs, Whole, alone), Pace{}, "look at 1s, done at 1s"},
		{"without faults: records are filtered out", fetched(AnyOutputs, Some, committed), Pace{}, "look at 1s, done at 3s"},
		{"without faults: the same without a group", fetched(AnyOutputs, Some, alone), Pace{}, "look at 1s, done at 5s"},
		{"without faults: no input", fetched(AnyOutputs, Whole, noInput), Pace{}, "look at 1s, done at 3s"},
		{"without faults: no input and no output", fetched(AnyOutputs, None, noInput), Pace{}, "look at 1s, done at 35s"},
		{"without faults: input is not read", fetched(AnyOutputs, Whole, behind), Pace{}, "give up at 35s"},
		{"without faults: a transaction is open", fetched(AnyOutputs, Whole, open), Pace{}, ""},
		{"without faults: it commits one offset short", fetched(AnyOutputs, Whole, short), Pace{}, "look at 1s, done at 5s"},
		{"without faults: only one of two groups has committed", fetched(AnyOutputs, Whole, committed, awaited), Pace{}, "look at 1s, done at 35s"},
		{"without faults: a relay may poll a table", fetched(AnyOutputs, Whole, committed, tables), Pace{}, "look at 1s, done at 6s"},

		{"script: the input is fetched", fetched(GotInput, Some), Pace{}, "done at 0s"},
		{"script: it stalls instead", fetched(GotInput, Some, behind), Pace{}, "done at 10s"},
		{"script: the next wave", fetched(NextWave, Some), Pace{}, "done at 500ms"},
		{"script: the input is committed", fetched(Handled, Some, committed), Pace{}, "done at 500ms"},
		{"script: a commit does not show that it is idle", fetched(Idle, Some, committed), Pace{}, "done at 1s"},
		{"script: a slow program rests", fetched(Rested, Some), streams, "done at 45s"},
		{"script: the same once it has committed", fetched(Rested, Some, committed), streams, "done at 6s"},
		{"script: it does not come to the trap", fetched(PastTrap, Some), Pace{}, "done at 3s"},
		{"script: the second instance has made no call yet", fetched(TakenOver, Some, second, func(at *Situation) { at.Start.SecondConnects = true }), Pace{}, "done at 10s"},
		{"script: the second instance does not get on", fetched(TakenOver, Some, second), Pace{}, "done at 2s"},
		{"script: outputs are held back", fetched(HeldBack, Some), streams, "done at 3s"},
		{"script: a quick program holds none back", fetched(HeldBack, Some), Pace{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := decide(c.at, c.pace, DefaultTimers, true); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
	t.Run("outputs come late", func(t *testing.T) {
		timers := DefaultTimers
		timers.Late = 8 * s
		if got, want := decide(fetched(SameOutputs, Whole, committed), Pace{}, timers, true), "look at 8s, done at 8s"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
	t.Run("a batch with a bad record takes longer than without faults", func(t *testing.T) {
		working := fetched(PastBadRecord, Some)
		working.FirstPass = true
		for isQuiet, want := range map[bool]string{false: "block at 35s", true: "look at 1s, block at 10s"} {
			if got := decide(working, Pace{Commits: true}, DefaultTimers, isQuiet); got != want {
				t.Errorf("quiet is %v: got %q, want %q", isQuiet, got, want)
			}
		}
	})
	t.Run("a program that is never quiet", func(t *testing.T) {
		for goal, want := range map[Goal]string{SameOutputs: "", PastBadRecord: "block at 15s"} {
			if got := decide(fetched(goal, Some), Pace{Commits: true, CommitLag: 10 * s}, DefaultTimers, false); got != want {
				t.Errorf("goal %d: got %q, want %q", goal, got, want)
			}
		}
	})
}

func TestAfterExit(t *testing.T) {
	for name, c := range map[string]struct {
		exit Exit
		want Reaction
	}{
		"killed":                         {Exit{Code: 137, Failures: MaxFailures + 1}, StartAgain},
		"an error in a cell":             {Exit{ReadsInput: true, ByItself: true, Code: 1}, StartAgain},
		"errors again and again":         {Exit{ReadsInput: true, ByItself: true, Code: 1, Failures: MaxFailures + 1}, EndCrashing},
		"done after a restart":           {Exit{ReadsInput: true, ByItself: true, AtEnd: true, Restarts: 1}, Rest},
		"done before any restart":        {Exit{ReadsInput: true, ByItself: true, AtEnd: true}, StartAgain},
		"twice at a bad record":          {Exit{Goal: PastBadRecord, ReadsInput: true, ByItself: true, Code: 1, Exits: 2}, StartAgain},
		"three times at a bad record":    {Exit{Goal: PastBadRecord, ReadsInput: true, ByItself: true, Code: 1, Exits: 3}, EndStuck},
		"eight errors":                   {Exit{ByItself: true, Code: 1, Failures: MaxFailures}, StartAgain},
		"another process, nine times":    {Exit{ByItself: true, Code: 1, Failures: MaxFailures + 1}, EndCrashing},
		"another process without faults": {Exit{Goal: AnyOutputs, ByItself: true, Failures: 1}, EndBroken},
		"the same at its start":          {Exit{Goal: AnyOutputs, ByItself: true, IsStarting: true, Failures: 2}, StartAgain},
		"the same three times":           {Exit{Goal: AnyOutputs, ByItself: true, IsStarting: true, Failures: 3}, EndBroken},
		"a command that does not exist":  {Exit{Goal: AnyOutputs, ByItself: true, IsStarting: true, CannotStart: true}, EndBroken},
		"a program that ends":            {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Connected: true}, EndExited},
		"an error without faults":        {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Code: 1, Service: true, Connected: true}, EndExited},
		"an error after the user's rule": {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Code: 1, Service: true, Connected: true, Provoked: true}, StartAgain},
		"a service that never connects":  {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Service: true}, EndExited},
		"a service that exits when idle": {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Service: true, Connected: true, AtEnd: true}, Rest},
		"the same before its input":      {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Service: true, Connected: true, IsWatched: true}, Rest},
		"the same amid its input":        {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Service: true, Connected: true}, StartAgain},
		"an end before the input":        {Exit{Goal: AnyOutputs, ReadsInput: true, ByItself: true, Connected: true, IsWatched: true}, EndExited},
	} {
		if got := AfterExit(c.exit); got != c.want {
			t.Errorf("%s: got reaction %d, want %d", name, got, c.want)
		}
	}
}
