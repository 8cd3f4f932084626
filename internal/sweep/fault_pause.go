package sweep

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const faultPause = "pause"

// pauseFault makes a zombie: an instance is paused, another takes over its partitions, and the first goes on where it was.
var pauseFault = &Fault{
	Name: faultPause, Trouble: troublePause, Moment: "paused {} while a second instance took over", Tried: secondInstance, Cells: pauseCells, Script: playPause, Cause: causeOfZombie,
	TwoInstances: true, Slow: true, Gentle: always, Breaks: damage,
	AtRequest: &AtRequest{
		Moment: theProcess + " was paused before its first write while a second instance took over",
		Cells: func(l *Load) ([]Trial, []Untried) {
			if why := l.whyOneInstance(); why != nil {
				why[0].What += l.ofProcess()
				return nil, why
			}
			return l.hitWork(secondInstance, faultPause)
		},
		AtTrap: func(q *requester) { q.pauseForSecond() },
	},
}

func pauseCells(l *Load) ([]Trial, []Untried) {
	if why := l.whyOneInstance(); why != nil {
		return nil, why
	}
	all := scripted("fetch", after, faultPause)
	for _, t := range append([]target{l.produces()}, l.commits()...) {
		if t.requests > 0 {
			all = append(all, t.trial(before, faultPause, stage.Hold, position{first, 1}))
		}
	}
	return append(all, l.atCalls(before, faultPause, stage.Hold, anyCall)...), nil
}

func playPause(p *player) {
	s, t := p.stage, p.spec.Timers
	p.begin()
	if p.trial.action != "" {
		p.spring()
	} else {
		p.feedPrelude()
		fed := time.Now()
		s.Input.Feed(max(p.base.Load.Prelude+1, p.spec.input.Thirds(1)))
		v := p.await(func(v *stage.Snapshot) bool {
			return v.Current(s.Target.Number).Delivered.After(fed) || p.has(pace.Idle, v)
		})
		s.Sleep(time.Until(v.Current(s.Target.Number).Delivered.Add(t.Handler)))
	}
	p.pauseForSecond()
	p.finish()
}

// pauseForSecond pauses the process that faults hit until a second instance has done its work.
func (p *player) pauseForSecond() {
	s, t := p.stage, p.spec.Timers
	if p.failed() {
		return
	}
	s.Target.Pause()
	s.Target.Note(trace.Paused, faultPause, "the program is paused, and its group removes it")
	members := s.Snapshot().Current(s.Target.Number).Members
	s.Kafka.RemoveMembers(members)
	if v := s.Kafka.Trace.State(); v.IsShareConsumer() {
		s.Kafka.EndShareSessions(members)
	}
	p.startSecond()
	p.reach()
	// The second instance gets all input, so that no later record repairs an old value.
	s.Input.FeedRest()
	p.awaitTakeover()
	if p.failed() {
		return
	}
	s.Target.Note(trace.Resumed, "", "the program goes on")
	if s.Target.Resume(); p.trap != nil {
		p.trap.Release()
	}
	p.awaitFor(t.Quiet, func(v *stage.Snapshot) bool { return v.Idle >= 2*t.Wave })
	p.endSecond()
}

func causeOfZombie(e *evidence) *cause {
	const advice = "an instance that was paused does not know that its partitions have moved, so let the store reject its writes: " +
		"with a unique constraint, with a version in the update, or with the group's generation in the transaction (sendOffsetsToTransaction with the group metadata)"
	bothGot := e.input == nil || slices.ContainsFunc(e.gotBy, func(life int) bool { return e.rec.Trace.Lives[life].Instance == 2 }) && len(e.gotBy) > 1
	isOtherValue := e.isAggregate && e.finding.Kind != compare.Duplicated || e.finding.Kind == compare.WrongValue && e.input == nil
	switch {
	case e.isOverwritten() || e.reread && isOtherValue:
		c := &cause{text: "another value in " + sinkName(e.finding.Sink) + ", after both instances had handled the input", advice: advice}
		if e.allowsDuplicates {
			c.note = &Note{Name: noteStale, Text: "an instance that was paused can overwrite a newer value in " + sinkName(e.finding.Sink)}
		}
		return c
	case e.isRepeat() && e.reread && bothGot:
		return &cause{text: e.again() + ", because both instances handled the input", advice: advice + e.orAllow()}
	case e.isLoss() && e.wasWrittenBeforeResume():
		return &cause{text: e.missing() + ", although it was written there before the paused instance went on", advice: advice}
	}
	return nil
}

// wasWrittenBeforeResume reports whether the second instance has written the record, and the first has written to the same output afterwards.
func (e *evidence) wasWrittenBeforeResume() bool {
	written := e.path.Find(func(s *story.Step) bool { return s.ToSink && s.Took && s.Instance == 2 })
	isSink := writesTo(e.finding.Sink, e.rec.Name)
	return written != nil && slices.ContainsFunc(e.rec.Acts, func(a trace.Act) bool {
		return a.Instance == 1 && a.Ended > written.Ended && a.Writes && a.Applied && isSink(&a)
	})
}
