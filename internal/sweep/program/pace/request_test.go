package pace

import (
	"cmp"
	"fmt"
	"testing"
	"time"
)

// follow lets a virtual clock run while an application is silent, and returns the first step other than a look, such as: done at 1s.
func follow(s Situation, p Pace, t Timers) string {
	for now := time.Duration(0); now < 3*time.Minute; now += 10 * time.Millisecond {
		s.Idle, s.Flow.Silence, s.Start.SinceSign, s.Start.SinceHabit = now, now, now, now
		if step := Next(s, p, t); step != Wait {
			return fmt.Sprintf("%s at %s", stepNames[step], now)
		}
	}
	return "never"
}

func TestNextRequest(t *testing.T) {
	const s = time.Second
	slow, timer := Pace{Silence: 10 * s}, Pace{CommitLag: 30 * s}
	inMemory := Flow{State: Wrong, IsHit: true, OnlyInMemory: true}
	for name, c := range map[string]struct {
		at   Situation
		pace Pace
		want string
	}{
		"right":                        {Situation{Goal: SameState, Flow: Flow{State: Right}}, slow, "done at 50ms"},
		"right after the fault":        {Situation{Goal: SameState, Reached: true, Flow: Flow{State: Right, IsHit: true}}, slow, "done at 13s"},
		"right, with a dead letter":    {Situation{Goal: SameState, Flow: Flow{State: HasSideOutputs}}, Pace{}, "done at 500ms"},
		"the fault has not come":       {Situation{Goal: SameState, Flow: Flow{State: Right, IsHit: true}}, Pace{}, "done at 5s"},
		"nor has the commit":           {Situation{Goal: SameState, Flow: Flow{State: Right, IsHit: true, AtCommit: true}}, timer, "done at 45s"},
		"wrong":                        {Situation{Goal: SameState, Flow: Flow{State: Wrong}}, Pace{}, "done at 2s"},
		"a row waits":                  {Situation{Goal: SameState, Flow: Flow{State: Waiting}}, Pace{}, "done at 35s"},
		"it has waited before":         {Situation{Goal: SameState, Flow: Flow{State: Waiting, WasWrong: true}}, Pace{}, "done at 500ms"},
		"an abandoned transaction":     {Situation{Goal: SameState, MayAbort: true, Flow: Flow{State: Waiting}}, Pace{}, "abort at 3s"},
		"only memory has it":           {Situation{Goal: SameState, Reached: true, HadFailure: true, MayKill: true, Flow: inMemory}, slow, "kill at 1s"},
		"but nothing has failed":       {Situation{Goal: SameState, Reached: true, MayKill: true, Flow: inMemory}, Pace{}, "done at 2s"},
		"but kills are allowed":        {Situation{Goal: SameState, Reached: true, HadFailure: true, Flow: inMemory}, Pace{}, "done at 2s"},
		"the effects cannot be read":   {Situation{Goal: SameState, Outputs: Unreadable, Flow: Flow{State: Right}}, Pace{}, "done at 5s"},
		"the look is old":              {Situation{Goal: SameState, Flow: Flow{State: Wrong, SinceLook: s}}, Pace{}, "look at 50ms"},
		"a last look":                  {Situation{Goal: SameState, Flow: Flow{State: Wrong, SinceLook: 1}}, Pace{}, "look at 2s"},
		"a right end":                  {Situation{Goal: SameEnd, Flow: Flow{State: Right}}, Pace{}, "done at 500ms"},
		"a wrong end":                  {Situation{Goal: SameEnd, Flow: Flow{State: Wrong}}, Pace{}, "done at 5s"},
		"a record waits at the end":    {Situation{Goal: SameEnd, Flow: Flow{State: Waiting}}, timer, "done at 45s"},
		"wrong after the restart":      {Situation{Goal: SameEndAgain, Flow: Flow{State: Wrong}}, Pace{}, "done at 2s"},
		"a first read":                 {Situation{Goal: FirstState}, Pace{}, "done at 200ms"},
		"a first write":                {Situation{Goal: FirstState, Flow: Flow{Writes: true}}, Pace{}, "done at 1s"},
		"a first row in an outbox":     {Situation{Goal: FirstState, Flow: Flow{Writes: true, State: Waiting}}, Pace{}, "done at 6s"},
		"beside a held request":        {Situation{Goal: PastSecond}, Pace{Silence: 2 * time.Second}, "done at 2.6s"},
		"a second that waits":          {Situation{Goal: PastSecond, Flow: Flow{State: Waiting}}, Pace{}, "done at 1s"},
		"the first end":                {Situation{Goal: FirstEnd}, Pace{}, "done at 6s"},
		"the same without a commit":    {Situation{Goal: FirstEnd, Flow: Flow{State: Waiting}}, Pace{}, "done at 10s"},
		"less than in the first run":   {Situation{Goal: UsualState, Flow: Flow{State: Lacking}}, Pace{}, "done at 5s"},
		"a read without faults":        {Situation{Goal: UsualState}, slow, "done at 10s"},
		"a request is left out":        {Situation{Goal: UsualState, Flow: Flow{State: Wrong, IsLast: true}}, Pace{}, "done at 3s"},
		"and the relay is not through": {Situation{Goal: UsualState, Flow: Flow{State: Waiting, IsLast: true}}, Pace{}, "done at 35s"},
	} {
		c.at.Outputs = cmp.Or(c.at.Outputs, Some)
		if got := follow(c.at, c.pace, DefaultTimers); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestNextStart(t *testing.T) {
	for name, c := range map[string]struct {
		at   Situation
		want string
	}{
		"it reads":                     {Situation{Goal: Reading, Ready: true, Connected: true, Start: Start{IsOver: true}}, "done at 0s"},
		"another process is not ready": {Situation{Goal: Reading, Ready: true, Connected: true}, "never"},
		"a first start without a sign": {Situation{Goal: FirstRead, Start: Start{IsOver: true}}, "done at 10s"},
		"the same with --timeout":      {Situation{Goal: FirstRead, Start: Start{IsOver: true, HasTimeout: true}}, "never"},
		"nothing new":                  {Situation{Goal: KnownHabits, Ready: true}, "done at 1.2s"},
		"one process has done nothing": {Situation{Goal: KnownHabits, Ready: true, Start: Start{IsSilent: true, HasTimeout: true}}, "done at 10s"},
		"nothing listens":              {Situation{Goal: KnownHabits, Ready: true, Start: Start{IsClosed: true}}, "done at 10s"},
		"a second instance has exited": {Situation{Goal: SecondIn}, "done at 0s"},
		"it has an assignment":         {Situation{Goal: SecondIn, HasSecond: true, Start: Start{SecondAssigned: true}}, "done at 0s"},
		"it does not join":             {Situation{Goal: SecondIn, HasSecond: true}, "done at 10s"},
		"it has joined, and gets none": {Situation{Goal: SecondIn, HasSecond: true, Start: Start{SecondJoined: true}}, "done at 20s"},
	} {
		if got := follow(c.at, Pace{}, DefaultTimers); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
