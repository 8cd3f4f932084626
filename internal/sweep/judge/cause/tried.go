package cause

import (
	"fmt"
	"math"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file says where an attempt of the program has fallen short, so that the advice is not what the program does already.

// awaitSetAside is for a program that is seen to set a failed record aside, in vain.
const awaitSetAside = "wait until a failed record is set aside, and do not commit past it if that fails"

func afterFact(fact, advice string) string { return "after the fault, " + fact + ". Also, " + advice }

// adviceForFailedRemedy returns the advice for a record that was committed past a failure although the program has tried to save it, or "".
func (e *Evidence) adviceForFailedRemedy() string {
	failure := e.Path.Find((*story.Step).Failed)
	if failure == nil {
		return ""
	}
	until := math.Inf(1)
	if e.Commit != nil {
		until = e.Commit.Seconds
	}
	if advice := AdviceForMissingTopic(e.Rec, e.Base, failure.Seconds, until); advice != "" {
		return advice
	}
	isLater := func(s *story.Step) bool {
		return s.Role == story.Request && s != failure && failure.Ended <= s.Seconds && s.Ended <= until
	}
	// A write that no run without faults has is a dead letter, or a note of the failure.
	isFailedAside := func(s *story.Step) bool {
		return isLater(s) && s.Writes && !s.Applied && !s.IsLike(failure) && e.isUnusual(s)
	}
	if aside := e.Path.Find(isFailedAside); aside != nil {
		return afterFact(e.quote(aside)+" failed, too ("+aside.Result()+")", awaitSetAside)
	}
	// A retry fails for a reason of its own, as in a transaction that the first error has aborted.
	if retry := e.Path.Find(func(s *story.Step) bool { return isLater(s) && s.Fault == "" && s.Error != "" }); retry != nil {
		return afterFact(e.quote(retry)+" failed, too ("+retry.Result()+"). The sweep has not injected that error, so remove its cause",
			"do not commit past the record")
	}
	return ""
}

// isUnusual reports whether no record has such a request without faults.
func (e *Evidence) isUnusual(s *story.Step) bool {
	if s.Txn == trace.Commits || s.Txn == trace.Aborts || e.Base.Usual == nil {
		return false
	}
	return !e.Usual.Has(s.IsLike) && e.Base.Usual.Changes(func(a *trace.Act) bool { return a.Shape == s.Shape && a.Topic == s.Topic }) == nil
}

// flawOfGuard says why the program's own check for a repeat has not prevented one, and what to change. It returns "" if there is no such check.
func (e *Evidence) flawOfGuard() string {
	if e.Path == nil {
		return ""
	}
	a := e.Path.Attempts(e.Usual)
	// An upsert of a customer comes before the INSERT of the order, and the counter's UPDATE after it.
	i := -1
	for j, s := range a.Last {
		if s.ChangedSink() {
			i = j
		}
	}
	if !a.IsRepeated || i < 0 {
		return ""
	}
	work := a.Last[i]
	a.Last = a.Last[:i]
	// INSERT ... ON CONFLICT DO NOTHING finds the order, and the program adds to the balance all the same.
	if first, again := a.Deciding(); again != nil && again.Writes && first.Took && !again.Took && isNamedRequest(again) {
		return e.describeDeciding(first, again) + ", but " + e.quote(work) + " ran all the same. Skip it then, and keep both in one transaction"
	}
	// The program looks into its inbox, does the work, and adds the id to the inbox afterwards.
	usualWork := e.Usual.Find(work.IsLike)
	for _, check := range a.Last {
		mark := e.Usual.Find(func(s *story.Step) bool { return s.Took && !s.ToSink && readsTableOf(check, s) })
		if mark == nil || usualWork == nil || !isNamedRequest(check) || mark.Dependency != work.Dependency {
			continue
		}
		if mark.Seconds >= usualWork.Settled {
			return e.quote(check) + " does not show the first attempt, so put " + e.quote(work) + " and " + e.quote(mark) + " into one transaction"
		}
	}
	return ""
}

func (e *Evidence) describeDeciding(first, again *story.Step) string {
	return fmt.Sprintf("%s returned %s at first, and then %s", e.quote(again), first.Result(), again.Result())
}

// DeadLetterAdvice is for a program that has committed a record after the write of its dead letter to a sink had failed.
func DeadLetterAdvice(r *recording.Recording, sink string) string {
	const wait = "wait for the result of the dead letter's write, and do not commit past the record if it fails"
	isSink := recording.WritesTo(sink, r.Name)
	failed := lists.Filter(r.Acts, func(a trace.Act) bool { return isSink(&a) && !a.Applied })
	switch {
	case len(failed) > 0 && failed[0].NoAck:
		return "set acks=all for the dead letter: it is sent with acks=0, so the program never learns that the write has failed. Then make sure that a failure keeps the record from being committed"
	case len(failed) > 1:
		return "the program repeats the dead letter's write, but goes on when that fails, too: do not commit past the record"
	}
	return wait
}
