package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const (
	faultSideBySide = "side-by-side"
	sideBySide      = "two instances side by side"
)

// sideBySideFault lets two instances run, and nothing fails. They start together, so that their timers are due together.
var sideBySideFault = &Fault{
	Name: faultSideBySide, Class: cell.ClassTwoInstances, Moment: "two instances ran side by side", Tried: sideBySide,
	Script: playSideBySide, Cause: causeOfTwoInstances, TwoInstances: true, Slow: true, Lenient: always, Wrong: damage,
	Applies: mayRunTwice,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		switch {
		case profile.Instances == instancesNotSet:
			return nil, trial.UsuallyNotTried(sideBySide, "", "--instances 2")
		case profile.Instances != 2:
			return nil, nil
		case profile.FixedAddress:
			return nil, trial.NotTried(sideBySide, play.OneAddress, "")
		}
		return trial.Scripted("start", cell.After, faultSideBySide), nil
	},
}

// slowProduce keeps the first Produce in flight, so that the other instance has the time to poll the same rows.
const slowProduce = "delay 1s"

func playSideBySide(p *play.Player) {
	s := p.Stage
	s.Arm(trial.Point{Phase: cell.Before, Requests: "produce" + p.Base.Profile.ProduceTarget().Conditions}, slowProduce)
	p.StartBoth()
	if p.Spec.Input.Len() > 0 {
		awaitBoth(p)
	}
	p.Reach()
	p.Note(trace.Disturbed, "both instances run")
	s.Input.FeedRest()
	step, v := p.AwaitFinish()
	if !s.Second.IsAlive() && !v.Current(trace.SecondInstance).Connected {
		p.AbandonSecond(v)
	}
	if step != pace.Done { // otherwise neither is stopped, because the other one might repeat its uncommitted work
		p.EndSecond()
		p.Finish()
	}
	p.LookAtRemains()
}

// awaitBoth waits until both instances have their assignment. Otherwise it abandons the cell.
func awaitBoth(p *play.Player) {
	s, profile := p.Stage, &p.Base.Profile
	areReady := func(v *stage.Snapshot) bool {
		if !v.Ready || p.IsStarting {
			return false
		}
		return hasPartitions(profile, v.Current(s.Target.Number)) && hasPartitions(profile, v.Current(trace.SecondInstance))
	}
	v := p.AwaitFor(p.Base.Pace.MoveTime(p.Spec.Timers), func(v *stage.Snapshot) bool {
		isCalm := areReady(v) && v.Idle >= p.Spec.Timers.Wave
		return isCalm || !s.Target.IsAlive() || !s.Second.IsAlive()
	})
	switch {
	case !s.Target.IsAlive():
		p.Abandon("the first instance exits next to a second one" + p.HelpWithSecond())
	case !areReady(v) || !s.Second.IsAlive():
		p.AbandonSecond(v)
	}
}

// hasPartitions reports whether one of two instances has got its share of the partitions.
func hasPartitions(profile *trial.Profile, life *trace.Life) bool {
	isReading := len(life.Positions) > 0
	if profile.Group == trial.NoGroup {
		return isReading
	}
	mayIdle := profile.Partitions < 2 // one of the two members gets no partition
	return life.Assigned > 0 && (isReading || mayIdle)
}

// causeOfTwoInstances explains a duplicate in a run in which no process has ended. For example, two relays send the same rows of an outbox.
func causeOfTwoInstances(e *cause.Evidence) *cause.Cause {
	if !e.IsRepeat() || slices.ContainsFunc(e.Rec.Lives, func(l lifecycle.Life) bool { return l.End != "" }) {
		return nil
	}
	return sharesWork(e)
}

func sharesWork(e *cause.Evidence) *cause.Cause {
	c := &cause.Cause{
		Text: e.Again() + ", although nothing had failed", Mistake: cause.SharesOutbox,
		Advice: "let only one instance take each piece of work: lock the rows of an outbox, as with FOR UPDATE SKIP LOCKED, or elect a leader; if it never runs twice, use --instances 1",
	}
	if e.AllowsDuplicates {
		c.Note = &note.Note{Name: note.Doubled, Text: "two instances side by side repeat outputs in " + phrase.SinkName(e.Finding.Sink) + ", although nothing fails: both do work that a single instance does once"}
	}
	return c
}
