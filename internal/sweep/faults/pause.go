package faults

import (
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// pauseFault makes a zombie: an instance is paused, another takes over its partitions, and the first goes on where it was.
var pauseFault = &Fault{
	Name: cell.Pause, Class: cell.ClassPause, Verb: "was", Moment: "paused {} while a second instance took over", Tried: "a pause while a second instance takes over", Cells: pauseCells, Script: playPause, Cause: causeOfZombie,
	TwoInstances: true, Slow: true, Lenient: always, Wrong: damage,
	AtRequest: &AtRequest{
		Moment: trial.TheProcess + " was paused before its first write while a second instance took over",
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if why := whyOneInstance(profile); why != nil {
				why[0].What += profile.OfProcess()
				return nil, why
			}
			return profile.HitWork(play.SecondInstance, cell.Pause)
		},
		AtTrap: func(q *play.RequestPlayer) { pauseForSecond(q.Player) },
	},
}

func pauseCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	if why := whyOneInstance(profile); why != nil {
		return nil, why
	}
	all := trial.Scripted("fetch", cell.After, cell.Pause)
	for _, t := range append([]trial.Target{profile.ProduceTarget()}, profile.CommitTargets()...) {
		if t.Requests > 0 {
			all = append(all, t.Trial(cell.Before, cell.Pause, trial.Hold, cell.FirstRequest))
		}
	}
	return append(all, profile.AtCalls(cell.Before, cell.Pause, trial.Hold, trial.AnyCall)...), nil
}

func playPause(p *play.Player) {
	s, t := p.Stage, p.Spec.Timers
	p.Begin()
	if p.Trial.Action != "" { // the cell holds a request or a call
		p.Spring()
	} else {
		// The cell fetch/after/pause holds no request. Wait until records are fetched, and the client has passed them to the program.
		p.FeedLeading()
		fed := time.Now()
		s.Input.Feed(max(p.Base.Profile.Leading+1, p.Spec.Input.Thirds(1)))
		v := p.Await(func(v *stage.Snapshot) bool {
			return v.Current(s.Target.Number).Delivered.After(fed) || p.Has(pace.Idle, v)
		})
		s.Sleep(time.Until(v.Current(s.Target.Number).Delivered.Add(t.Handler)))
	}
	pauseForSecond(p)
	p.Finish()
}

// pauseForSecond pauses the process that faults hit until a second instance has done its work.
func pauseForSecond(p *play.Player) {
	s, t := p.Stage, p.Spec.Timers
	if p.Failed() {
		return
	}
	s.Target.Pause()
	s.Target.NoteState(trace.Paused, cell.Pause, "paused, and its group removes it")
	members := s.Snapshot().Current(s.Target.Number).Members
	s.Kafka.RemoveMembers(members)
	if v := s.Kafka.Trace.State(); v.IsShareConsumer() {
		s.Kafka.EndShareSessions(members)
	}
	p.StartSecond()
	p.Reach()
	// The second instance gets all input, so that no later record repairs an old value.
	s.Input.FeedRest()
	p.AwaitTakeover()
	if p.Failed() {
		return
	}
	if s.Outputs.HasEffects() { // no act shows those writes
		s.Outputs.Peek()
		p.Rec.BeforeResume = s.Outputs.Look()
	}
	s.Target.NoteResumed()
	s.Target.Resume()
	if p.Trap != nil {
		p.Trap.Release()
	}
	p.AwaitFor(t.Quiet, func(v *stage.Snapshot) bool { return v.Idle >= 2*t.Wave })
	p.EndSecond()
}

// causeOfZombie explains a finding by what the paused instance has written after it had lost its partitions.
func causeOfZombie(e *cause.Evidence) *cause.Cause {
	const rejectWrites = "an instance that was paused does not know that its partitions have moved, so let the store reject its writes: "
	const advice = rejectWrites +
		"with a unique constraint, with a version in the update, or with the group's generation in the transaction (sendOffsetsToTransaction with the group metadata)"
	sink := phrase.SinkName(e.Finding.Sink)
	staleWrite := func(text, can string) *cause.Cause {
		c := &cause.Cause{Text: text, Mistake: cause.Overwrites, Advice: advice}
		if e.AllowsDuplicates {
			c.Note = &note.Note{Name: note.Stale, Text: "an instance that was paused can " + can + " in " + sink}
		}
		return c
	}
	switch {
	case e.Finding.IsStale() && e.Stale().Stale.IsBack:
		c := staleWrite("a deleted row is back in "+sink+", because the paused instance went on and wrote it", "bring back a deleted row")
		c.Advice = rejectWrites + "keep a deleted row with a mark and a version, and let each write check that version"
		return c
	case e.IsWrittenLate, e.Reread && isSharedValueWrong(e):
		c := staleWrite("another value in "+sink+", after both instances had handled the input", "overwrite a newer value")
		if e.IsAppliedAgain() {
			c.Mistake, c.Reach = cause.RepeatsWork, cause.AtThisFault
			c.Advice = rejectWrites + "with a unique constraint on the id of the record, in the transaction that changes the amount"
		}
		return c
	case e.IsRepeat() && e.Reread && mayHaveReachedBoth(e):
		c := &cause.Cause{Text: e.Again() + ", because both instances handled the input", Mistake: cause.RepeatsWork, Reach: cause.AtThisFault, Advice: advice}
		if sharesStore(e) {
			c.Advice += ". Put the writes of one record into one transaction, so that they are rejected together"
		}
		c.Advice += e.OrAllow()
		return c
	case e.IsLoss() && wasWrittenBeforeResume(e):
		return &cause.Cause{Text: e.Missing() + ", although it was written there before the paused instance went on", Mistake: cause.Overwrites, Advice: advice}
	case !e.IsRepeat() && wasThereBeforeResume(e):
		return &cause.Cause{Text: sink + " was right until the paused instance went on, and overwrote it", Mistake: cause.Overwrites, Advice: advice}
	}
	return nil
}

// isSharedValueWrong reports whether a finding is about a value that belongs to no single record, such as the balance of an account.
func isSharedValueWrong(e *cause.Evidence) bool {
	if e.IsAggregate {
		return e.Finding.Kind != compare.Duplicated
	}
	return e.Finding.Kind == compare.WrongValue && e.Input == nil
}

// mayHaveReachedBoth reports whether both instances may have fetched the record of a finding.
func mayHaveReachedBoth(e *cause.Evidence) bool {
	if e.Input == nil {
		return true // the record is not known
	}
	isOfSecond := func(life int) bool { return e.Rec.Trace.Lives[life].Instance == trace.SecondInstance }
	return len(e.GotBy) > 1 && slices.ContainsFunc(e.GotBy, isOfSecond)
}

// wasWrittenBeforeResume reports whether the second instance has written the record, and the first has written to the same output afterwards.
func wasWrittenBeforeResume(e *cause.Evidence) bool {
	bySecond := e.Path.Find(func(s *story.Step) bool { return s.ToSink && s.Took && s.Instance == trace.SecondInstance })
	if bySecond == nil {
		return false
	}
	isSink := recording.WritesTo(e.Finding.Sink, e.Rec.Name)
	return slices.ContainsFunc(e.Rec.Acts, func(a trace.Act) bool {
		if a.Instance != trace.ReaderInstance || a.Ended <= bySecond.Ended {
			return false
		}
		return a.Writes && a.Applied && isSink(&a)
	})
}

// wasThereBeforeResume reports whether an output had all that it should have, before the paused instance went on.
func wasThereBeforeResume(e *cause.Evidence) bool {
	isLacking := func(f compare.Finding) bool { return f.Sink == e.Finding.Sink && f.Kind != compare.Duplicated }
	return e.Rec.BeforeResume != nil && !slices.ContainsFunc(e.Base.Reference.Compare(e.Rec.BeforeResume), isLacking)
}

// instancesNotSet is Profile.Instances without the flag --instances.
const instancesNotSet = 0

// whyOneInstance returns why no second instance runs, or nil.
func whyOneInstance(profile *trial.Profile) []trial.Untried {
	switch {
	case profile.Instances == 1:
		return trial.NotTried(play.SecondInstance, "--instances 1 says that it never runs twice", "")
	case profile.Records == 0:
		return trial.NotTried(play.SecondInstance, trial.NoInput, "")
	case profile.Group == trial.NoGroup:
		return trial.NotTried(play.SecondInstance, trial.NoMember, "")
	case profile.Group == trial.StaticGroup && profile.Request != nil:
		return trial.NotTried(play.SecondInstance, "it is a static member", "")
	case profile.Group == trial.StaticGroup && profile.Instances == instancesNotSet:
		return trial.NotTried(play.SecondInstance, "it is a static member, so each instance needs its own group.instance.id, with {instance}", "--instances 2")
	case profile.FixedAddress:
		return trial.NotTried(play.SecondInstance, play.OneAddress, "")
	}
	return nil
}

// sharesStore reports whether one transaction can cover the sink of a finding and another output. A table and a topic share none.
func sharesStore(e *cause.Evidence) bool {
	type store struct {
		kind     compare.SinkKind
		database string // "" for the only one
	}
	storeOf := func(sink string) store {
		kind, name := compare.SplitSink(sink)
		for _, d := range e.Base.Spec.DependencySpecs {
			if kind == compare.TableSink && strings.HasPrefix(name, d.Name+".") {
				return store{kind, d.Name}
			}
		}
		return store{kind: kind}
	}
	own := storeOf(e.Finding.Sink)
	if own.kind != compare.TableSink && own.kind != compare.TopicSink {
		return false
	}
	return slices.ContainsFunc(e.Base.Reference.Sinks(), func(s compare.Sink) bool { return s.Name != e.Finding.Sink && storeOf(s.Name) == own })
}
