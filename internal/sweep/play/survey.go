package play

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// The two runs of a service without faults get their input differently, so that they agree only on what does not depend on that.
var (
	InWaves = withoutFaults((*Player).feedInWaves, func(*Player) {})
	AtOnce  = withoutFaults(func(p *Player) {
		if p.Trial.OtherIDs || p.Stage.Input.HasChosenPartitions() { // so that all differs which depends on the order of the partitions
			p.feedBackwards()
		}
	}, (*Player).surveyReplay)
)

func withoutFaults(feed, then func(*Player)) *Script {
	return surveying(func(p *Player) {
		p.beginSurvey()
		feed(p)
		p.Finish()
		p.checkCounts()
		p.survey()
		then(p)
	})
}

// A meter measures how a program behaves in time.
type meter struct {
	pace       pace.Pace
	lastActive time.Time
	sampled    time.Time
	peers      []otherserver.Server
	written    int // the most records that it had written to a topic at an exit
}

// maxOtherServers is the number of addresses that a meter keeps.
const maxOtherServers = 20

func (m *meter) follow(s *stage.Stage, v *stage.Snapshot) {
	if time.Since(m.sampled) >= pace.SampleInterval {
		m.sample(s)
		s.CheckBypass(m.otherServers())
	}
	if !v.Active.After(m.lastActive) {
		return
	}
	started, _, _ := s.Reader.Times()
	hasInput := !s.Input.FedAt().IsZero() && !m.lastActive.Before(s.Input.FedAt())
	hasStarted := len(s.Input.Ends()) == 0 && m.pace.Startup > 0 && v.Active.Sub(started) > m.pace.Startup
	if hasInput || hasStarted {
		m.pace.Silence = max(m.pace.Silence, v.Active.Sub(m.lastActive))
	}
	m.lastActive = v.Active
}

func (m *meter) sample(s *stage.Stage) {
	m.sampled = time.Now()
	for _, peer := range s.OtherServers() {
		if len(m.peers) < maxOtherServers {
			m.peers = text.AppendNew(m.peers, peer)
		}
	}
}

// watch is all that a meter does in a cell. A program may connect to another broker only after a fault, as for its dead letters.
func (m *meter) watch(s *stage.Stage) {
	if time.Since(m.sampled) >= pace.CellSampleInterval {
		m.sample(s)
	}
}

// otherServers returns the addresses that the program has connected to, and that are none of the run's.
func (m *meter) otherServers() (addresses []string) {
	for _, peer := range m.peers {
		addresses = text.AppendNew(addresses, peer.Name)
	}
	return addresses
}

// hasWorked reports whether a process that has started at some time has written more than those before it.
func (m *meter) hasWorked(v *stage.Snapshot, started time.Time) (worked bool) {
	for _, topic := range v.Topics {
		if topic.Starts != nil && topic.Active.After(started) && topic.Records > m.written {
			m.written, worked = topic.Records, true
		}
	}
	return worked
}

// beginSurvey is begin for a program that nothing is known about.
func (p *Player) beginSurvey() {
	s := p.Stage
	p.Rec.Survey = &recording.Survey{}
	p.clock.start()
	p.startProcesses()
	p.awaitReady(func() {
		s.RaiseSequences() // the program may have created its tables
		p.learnPolls(p.Spec.Input.Len() > 0 && s.Input.Fed() == 0)
		p.lookBeforeInput()
		p.Wake()
	})
}

// learnPolls watches a program that has no work yet, and ignores the calls that it repeats on its own.
func (p *Player) learnPolls(isIdle bool) {
	s := p.Stage
	marks := s.Marks()
	if len(p.Spec.DependencySpecs) > 0 && isIdle {
		p.awaitPolls()
	}
	for i, proxy := range s.Proxies {
		c := trial.Calls{Dependency: proxy.Name(), Kind: proxy.Kind, Idle: proxy.Calls.CallsSince(marks[i])}
		proxy.Calls.Ignore(baseline.ShapesOf(c.Idle))
		p.Rec.Survey.Calls = append(p.Rec.Survey.Calls, c)
	}
	p.marks = s.Marks()
	if isIdle {
		p.lookEarly()
	}
}

func (p *Player) lookEarly() {
	p.Rec.Survey.Early = p.lookNow()
	p.Rec.Unnamed.Early = p.Stage.Outputs.Apart().Outputs
}

// checkCounts fails a run without faults if a topic does not have the number of records that the user expects. The
// comparison then holds each cell to that number.
func (p *Player) checkCounts() {
	if p.Failed() {
		return
	}
	v, err := p.broker.Verdict(p.Stage.Context(), verdict.Query{Final: true})
	p.Stage.Fail(err)
	p.Rec.Survey.Counted = ended.CountedTopics(&v)
	for _, t := range v.Topics {
		if t.Totals[verdict.WrongCount] > 0 && !t.State.Passed() {
			p.Stage.Fail(fmt.Errorf("even without faults the number of records is wrong:\n%s", strings.TrimSuffix(t.String(), "\n")))
		}
	}
}

// surveyEnd measures a program that is about to be stopped. The calls that it has made since it was done are polls, too.
func (p *Player) surveyEnd(v *stage.Snapshot) {
	survey := p.Rec.Survey
	survey.Settled, p.meter.pace.Behind, p.meter.pace.Spins = v.Settled, v.Behind, p.isComputing()
	if p.Failed() || p.Spec.Input.Len() == 0 {
		return
	}
	calls, quiet := make([][]dependency.Call, len(survey.Calls)), p.Spec.Timers.Quiet
	for i := range calls {
		calls[i] = p.Stage.Proxies[i].Calls.CallsSince(p.marks[i])
	}
	end := endOfWork(slices.Concat(calls...), v.Worked, v.Taken, quiet)
	isWork := func(c dependency.Call) bool { return c.Began.Before(end.Add(quiet)) }
	for i := range calls {
		survey.Calls[i].Idle = append(survey.Calls[i].Idle, slices.DeleteFunc(calls[i], isWork)...)
	}
}

// endOfWork returns when a program was done with its input. worked is its last sign of work, see Snapshot.Worked.
// That covers only the calls of State.Advanced, and so no call that names no record or repeats an earlier one.
//
// The calls that follow without a pause are work if they come to an end. For example, a consumer without a group fetches 18 records,
// and needs two seconds to store them on a busy machine.
func endOfWork(calls []dependency.Call, worked, now time.Time, pause time.Duration) time.Time {
	slices.SortFunc(calls, func(a, b dependency.Call) int { return a.Began.Compare(b.Began) })
	end := worked
	for _, c := range calls {
		if c.Began.After(end) && c.Began.Sub(end) < pause {
			end = c.Began
		}
	}
	if now.Sub(end) < pause {
		return worked // they go on, as those of a relay that begins to poll after its first event
	}
	return end
}

// surveyReplay starts a program without a group once more, after it has handled all its input, to see where it begins.
func (p *Player) surveyReplay() {
	s := p.Stage
	state := s.Kafka.Trace.State()
	if p.Failed() || p.Spec.Input.Len() == 0 || state.UsesGroup() || s.Reader.State() != lifecycle.Stopped {
		return
	}
	p.Restart(p.Stage.Reader)
	v := p.AwaitFor(p.meter.pace.StallTime(p.Spec.Timers, false), func(v *stage.Snapshot) bool { return v.Ready && v.Connected })
	at := recording.Progress{Fed: s.Input.Locations(), Trace: &v.State}
	p.Rec.Survey.Replays = v.Ready && v.Connected
	for input := range at.Fed {
		p.Rec.Survey.Replays = p.Rec.Survey.Replays && !at.IsSkipped(input)
	}
	if _, hasEnded := errors.AsType[earlyEnd](s.Err()); hasEnded {
		s.Recover() // the cells show a program that does not start again
	}
}

// survey completes the survey of a run that has ended.
func (p *Player) survey() {
	if p.Failed() {
		return
	}
	s, v := p.Stage, p.Rec.Survey
	v.Seed, v.Workload, v.Criteria, v.Ordered, v.Attached = p.broker.Seed(), launch.Workload(p.broker), s.Kafka.Server.Journal.Criteria(), s.Kafka.Server.Config.Ordered, s.Kafka.Server.UsedByTests.Load()
	v.Criteria.Ignore = append(slices.Clip(v.Criteria.Ignore), p.Spec.Ignore...)
	v.Pace, v.OtherServers, v.Unserved, v.Tables = p.meter.pace, p.meter.otherServers(), s.Kafka.Server.Wire.Unserved(), s.Outputs.Tables()
	v.Pace.Stubborn = slices.ContainsFunc(s.Reader.Lives(), func(l lifecycle.Life) bool { return l.Stubborn })
	v.Usage, v.HasFiles = s.Measure(), s.Commands.Variables.HasFiles()
	s.CompleteEarly(v.Early)
	unnamed := &p.Rec.Unnamed
	unnamed.Tables = s.Outputs.Apart().Tables
	for _, proxy := range s.Proxies {
		v.Unreadable, v.ExpiringKeys = append(v.Unreadable, proxy.Unreadable...), append(v.ExpiringKeys, proxy.Expiring...)
	}
	for i := range v.Calls {
		proxy := s.Proxies[i]
		activity := proxy.Calls.Activity()
		v.Calls[i].Connections, v.Calls[i].Obstacle, v.Calls[i].LacksTransactions = activity.Connections, activity.Obstacle, proxy.LacksTransactions
		calls := proxy.Calls.CallsSince(p.marks[i])
		v.Calls[i].Streams = dependency.StreamPoints(calls)
		v.Calls[i].HasTwoPhases = slices.ContainsFunc(proxy.Calls.CallsSince(0), dependency.Call.PreparesTransaction)
		v.WrittenTables = append(v.WrittenTables, writtenTables(v.Tables, slices.Concat(v.Calls[i].Idle, calls))...)
		unnamed.WrittenTables = append(unnamed.WrittenTables, writtenTables(unnamed.Tables, slices.Concat(v.Calls[i].Idle, calls))...)
		if points := dependency.Points(nil, calls); proxy.Name() == spec.RegistryVariable {
			v.Calls[i].Points = points[:min(1, len(points))]
		}
	}
	p.surveyTopics()
}

// writtenTables returns the tables that some calls write to.
func writtenTables(tables map[string][]compare.Column, calls []dependency.Call) (sinks []string) {
	for _, c := range calls {
		if !c.Writes {
			continue
		}
		summary := c.Access()
		for sink := range tables {
			if summary.WritesTo(phrase.UserName(sink)) {
				sinks = text.AppendNew(sinks, sink)
			}
		}
	}
	slices.Sort(sinks)
	return sinks
}

// writtenTopics returns the topics that have records.
func (p *Player) writtenTopics(state *trace.State) (outputs, others []string) {
	s := p.Stage
	for _, name := range slices.Sorted(maps.Keys(state.Topics)) {
		switch {
		case state.Topics[name].Starts == nil:
		case s.Outputs.IsOutput(name):
			outputs = append(outputs, s.Outputs.PlainName(name))
		default:
			others = append(others, s.Outputs.PlainName(name))
		}
	}
	return outputs, others
}

func (p *Player) surveyTopics() {
	s, v := p.Stage, p.Rec.Survey
	state := s.Kafka.Trace.State()
	v.Written, v.Skipped = p.writtenTopics(&state)
	v.Unknown, v.HasTopics = p.unknownTopics(&state), len(s.Kafka.DeclaredTopics()) > 0
	for _, name := range s.Kafka.DeclaredTopics() {
		if state.Topics[name].Starts == nil && s.Outputs.IsOutput(name) && !naming.MayStayEmpty(name) {
			v.Empty = text.AppendNew(v.Empty, s.Outputs.PlainName(name))
		}
	}
	v.Unused = p.unusedTopics(&state)
}

// unusedTopics returns Survey.Unused. A topic that the program does not write may have records from a scenario or from Setup.
func (p *Player) unusedTopics(state *trace.State) []string {
	s := p.Stage
	topics, delivered := slices.Concat(s.Kafka.DeclaredTopics(), p.Spec.Topics, p.unknownTopics(state)), map[string]bool{}
	for _, life := range state.Lives {
		for at := range life.Positions {
			topics = append(topics, at.Topic)
			delivered[at.Topic] = delivered[at.Topic] || len(state.Inputs[at].Delivered) > 0
		}
	}
	unused := map[string]bool{}
	for _, topic := range topics {
		if name := naming.InRun(topic, p.Rec.Name); state.Topics[name].Starts == nil && !delivered[name] && s.Outputs.IsOutput(name) {
			unused[s.Outputs.PlainName(name)] = true
		}
	}
	return slices.Sorted(maps.Keys(unused))
}
