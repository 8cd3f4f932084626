package sweep

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file learns what the processes of an application do when they start. Later runs wait for the same, also after a restart.

// isBusy reports whether a process has just used the processor.
func (p *player) isBusy(in *stage.Instance) bool {
	busy, _ := in.LastBusy()
	return time.Since(busy) < p.spec.Timers.Polls
}

// learnHabits waits until all processes are idle, and records what they have done. closed returns an address at which the application
// should listen and does not, or "".
func (p *player) learnHabits(closed func() string) {
	s, t, survey := p.stage, p.spec.Timers, p.rec.Survey
	began, changed, active := time.Now(), time.Now(), time.Now()
	survey.Habits = make(map[string]stage.Habits)
	var missing string
	v := p.await(func(v *stage.Snapshot) bool {
		isSilent := false
		for _, in := range s.Processes() {
			h, life := s.HabitsOf(in, &v.State), v.Current(in.Number)
			if h.Count() != survey.Habits[in.Name].Count() {
				changed = time.Now()
			}
			survey.Habits[in.Name], isSilent = h, isSilent || h.Count() == 0
			mayDoMore := time.Since(changed) < t.Stalled || (h.Count() == 0 || missing != "") && time.Since(began) < pace.MaxBusyStart
			isJoining := len(life.Members) > 0 && life.Assigned == 0
			isLogging := (h.Count() == 0 || missing != "" || !v.Ready) && time.Since(in.LastLog()) < t.Polls
			if mayDoMore && (p.isBusy(in) || isJoining) || isLogging || life.Joining > 0 {
				active = time.Now()
			}
		}
		if address := closed(); address != missing {
			missing, changed = address, time.Now()
		}
		at := p.situation(pace.KnownHabits, v)
		at.Start.SinceHabit, at.Start.SinceSign, at.Start.IsSilent, at.Start.IsClosed = time.Since(changed), time.Since(active), isSilent, missing != ""
		return p.next(at) == pace.Done
	})
	waited := time.Since(began).Round(time.Second)
	switch {
	case p.failed() && !p.hasEnded(TimedOut):
	case missing != "" && p.missesBroker():
		s.Fail(notConnected(fmt.Sprintf("nothing listens at %s after %s. The program has not connected to the broker", missing, waited), nil, s.Commands.Output()))
	case missing != "":
		s.Fail(s.Commands.Errorf("nothing listens at %s after %s; does the program get that port, as with --env 'PORT={port:web}'? "+
			"If it only needs longer, set --timeout; %s", missing, waited, See("it-takes-no-requests")))
	case !v.Ready || p.rec.Ending == TimedOut:
		s.Fail(p.notReady(s.Snapshot(), waited))
	default:
		p.meter.pace.Startup = changed.Sub(began)
		p.endStart()
		survey.Unknown = p.unknownTopics(&v.State)
	}
}

// missesBroker reports whether no process has connected to the broker, and one has printed the usual address of Kafka.
func (p *player) missesBroker() bool {
	v := p.stage.Snapshot()
	hasConnected := func(in *stage.Instance) bool { return v.Current(in.Number).Connected }
	return p.spec.Listen == "" && !slices.ContainsFunc(p.stage.Processes(), hasConnected) && usualAddress().MatchString(p.stage.Commands.Output())
}

// unknownTopics returns the topics that the program has asked for, and that do not exist.
func (p *player) unknownTopics(state *trace.State) (topics []string) {
	s, existing := p.stage, p.stage.Kafka.Topics()
	for _, name := range slices.Sorted(maps.Keys(state.Unknown)) {
		if !slices.Contains(existing, name) && s.Outputs.IsOutput(name) {
			topics = append(topics, s.Outputs.PlainName(name))
		}
	}
	return topics
}

// findHabits is the script of a run in which the processes only start.
var findHabits = &Fault{Goal: pace.AnyOutputs, Script: func(p *player) {
	p.rec.Survey = &Survey{}
	p.clock.start()
	p.startProcesses()
	p.learnHabits(func() string { return "" })
}}

// learn plays a script that calls learnHabits, and returns the program with what that has shown. A consumer may take minutes to notice a topic
// that appears after its start. So the topics that the program asks for are created, and the script is played again.
func (c calibrator) learn(ctx context.Context, script *Fault) (*Spec, *Recording, error) {
	s := *c.at.Spec
	for {
		c.at.Spec, c.at.Baseline = &s, &Baseline{Spec: &s, Service: true}
		r, err := c.play(ctx, Trial{fault: script})
		if err != nil {
			return nil, nil, err
		}
		if len(r.Survey.Unknown) == 0 || s.topics != nil {
			s.habits = r.Survey.Habits
			return &s, r, nil
		}
		s.topics = r.Survey.Unknown
		c.notice(fmt.Sprintf("each run creates %s, which the program asks for; to choose the partitions, use --topic", topicList(s.topics)))
	}
}

// withReaderFirst returns the program with the process that reads the input as its first one.
func (s Spec) withReaderFirst() (*Spec, error) {
	if s.input.Len() == 0 || s.Listen != "" {
		return &s, nil
	}
	i := slices.IndexFunc(s.members, func(m stage.Member) bool {
		return slices.ContainsFunc(s.habits[m.Name].Topics, func(topic string) bool { return slices.Contains(s.input.Topics, topic) })
	})
	if i < 0 {
		return nil, errors.New("no process reads the input; " + See("it-does-not-read-its-input"))
	}
	s.members = slices.Concat(s.members[i:i+1], s.members[:i], s.members[i+1:])
	return &s, nil
}
