package play

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file learns what the processes of an application do when they start. Later runs wait for the same, also after a restart.

// firstStart returns the signs that a process gives of its start. h is what it has done so far.
func (p *Player) firstStart(in *stage.Instance, h pace.Habits, v *stage.Snapshot) pace.FirstStart {
	life := v.Current(in.Number)
	busy, _ := in.LastBusy()
	return pace.FirstStart{
		Habits: h, IsUnread: !v.Ready, SinceLog: time.Since(in.LastLog()),
		SinceBusy: time.Since(busy), SinceComputing: time.Since(in.LastComputing()), IsComputing: in.IsComputing(), BusyLimit: p.busyLimit(),
		WaitsForGroup: life.Joining > 0, LacksAssignment: len(life.Members) > 0 && life.Assigned == 0, WaitsForDatabase: p.Stage.WaitsForDatabase(in),
		IsAtWork: func() bool { return p.isAtWork(in, h) },
	}
}

// learnHabits waits until all processes are idle, and records what they have done. closed returns an address at which the application
// should listen and does not, or "".
func (p *Player) learnHabits(closed func() string) {
	s, t, survey := p.Stage, p.Spec.Timers, p.Rec.Survey
	began, changed, active := time.Now(), time.Now(), time.Now()
	survey.Habits = make(map[string]pace.Habits)
	var missing string
	v := p.Await(func(v *stage.Snapshot) bool {
		isSilent := false
		for _, in := range s.Processes() {
			h := s.HabitsOf(in, &v.State)
			h.Subscriptions = max(h.Subscriptions, survey.Habits[in.Name].Subscriptions) // a connection may be renewed
			if h.Count() != survey.Habits[in.Name].Count() {
				changed = time.Now()
			}
			survey.Habits[in.Name], isSilent = h, isSilent || h.Count() == 0
			start := p.firstStart(in, h, v)
			start.SinceStart, start.SinceHabit, start.IsClosed = time.Since(began), time.Since(changed), missing != ""
			if start.GoesOn(t) {
				active = time.Now()
			}
		}
		if address := closed(); address != missing {
			missing, changed = address, time.Now()
		}
		at := p.situation(pace.KnownHabits, v)
		at.Start.SinceHabit, at.Start.SinceSign, at.Start.IsSilent, at.Start.IsClosed = time.Since(changed), time.Since(active), isSilent, missing != ""
		hasBecomeBusy := func(in *stage.Instance) bool {
			return survey.Habits[in.Name].HasBecomeBusy(time.Since(changed), in.CPUSinceLook, t)
		}
		return p.next(at) == pace.Done && !slices.ContainsFunc(s.Processes(), hasBecomeBusy)
	})
	waited := time.Since(began).Round(time.Second)
	exiting := p.keepExiting()
	switch {
	case p.Failed() && !p.hasEnded(recording.TimedOut):
	case len(exiting) > 1 && (missing != "" || !v.Ready):
		s.Fail(p.exitLoopError(exiting))
	case missing != "" && p.missesBroker():
		s.Fail(p.notConnected(fmt.Sprintf("nothing listens at %s after %s. The program has not connected to the broker", missing, waited)))
	case missing != "":
		s.Fail(s.Commands.Errorf("nothing listens at %s after %s; does the program get that port, as with --env 'PORT={port:web}'? "+
			"If it only needs longer, set --timeout; %s", missing, waited, phrase.See("it-takes-no-requests")))
	case !v.Ready || p.Rec.Ending == recording.TimedOut:
		s.Fail(p.notReady(s.Snapshot(), waited))
	default:
		p.meter.pace.Startup = changed.Sub(began)
		p.endStart()
		survey.Unknown = p.unknownTopics(&v.State)
	}
}

// missesBroker reports whether no process has connected to the broker, and one has printed the usual address of Kafka.
func (p *Player) missesBroker() bool {
	v := p.Stage.Snapshot()
	hasConnected := func(in *stage.Instance) bool { return v.Current(in.Number).Connected }
	return p.Spec.Listen == "" && !slices.ContainsFunc(p.Stage.Processes(), hasConnected) && otherserver.UsualAddress().MatchString(p.Stage.Commands.Output())
}

// unknownTopics returns the topics that the program has asked for, and that do not exist.
func (p *Player) unknownTopics(state *trace.State) (topics []string) {
	s, existing := p.Stage, p.Stage.Kafka.Server.Topics()
	for _, name := range slices.Sorted(maps.Keys(state.Unknown)) {
		if !slices.Contains(existing, name) && s.Outputs.IsOutput(name) {
			topics = append(topics, s.Outputs.PlainName(name))
		}
	}
	return topics
}

// FindHabits is the script of a run in which the processes only start.
var FindHabits = surveying(func(p *Player) {
	p.Rec.Survey = &recording.Survey{}
	p.clock.start()
	p.startProcesses()
	p.learnHabits(func() string { return "" })
})
