package play

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/cell/launch"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has the scripts of a program that ends by itself, and judges its cells.

var (
	EndsWithoutFaults = surveying(func(p *Player) {
		if p.Rec.Survey = (&recording.Survey{}); len(p.Spec.DependencySpecs) > 0 {
			p.lookEarly()
		}
		p.runToEnd()
		p.checkEnded()
		p.checkCounts() // checkEnded ignores the verdict of a program that has only other effects
		p.survey()
	})
	EndsWithFault = &Script{Play: func(p *Player) {
		p.Stage.Kafka.Server.Faults.FollowsRetries.Store(p.Trial.Fault == cell.Delay)
		p.runToEnd()
		p.takeVerdict()
	}}
)

// runToEnd runs the program with all input waiting. It starts again only if a fault rule kills it.
func (p *Player) runToEnd() {
	s := p.Stage
	s.Input.OpenAll()
	if s.Input.FeedRest(); !p.isSingle() || p.Spec.Timeout > 0 {
		p.clock.start()
	}
	for s.Reader.Start(); !p.Failed(); p.Restart(p.Stage.Reader) {
		for s.Reader.IsAlive() && !p.Failed() {
			v := s.Snapshot()
			if p.Rec.Survey != nil {
				p.meter.follow(s, v)
			} else {
				p.meter.watch(s)
			}
			p.pause(v)
		}
		if s.Reader.State() != lifecycle.Killed {
			break
		}
	}
	if p.hasEnded(recording.TimedOut); p.Failed() {
		return
	}
	s.Reader.Reap()
	p.Rec.ExitCode = s.Reader.ExitCode()
	if p.Spec.Compares() || !s.Kafka.Server.Journal.Criteria().Identity.Empty() {
		p.lookLast()
	} else {
		server.Of(p.broker).Finish(s.Context())
	}
}

// checkEnded fails a run without faults unless the program has done everything right.
func (p *Player) checkEnded() {
	if p.Failed() {
		return
	}
	s, r := p.Stage, &p.Rec
	produced, hasEffects := launch.Workload(p.broker).Produces > 0, s.Outputs.HasEffects()
	if !produced {
		s.Fail(server.Of(p.broker).Backend.Unreachable())
	}
	v, err := p.broker.Verdict(s.Context(), verdict.Query{Final: true})
	switch s.Fail(err); {
	case p.Failed():
	case r.Failing != nil:
		s.Fail(s.Commands.Errorf("even without faults the program did not end within %s; %s", p.clock.limit, r.Detail))
	case r.Ending == recording.TimedOut && p.Spec.Input.Len() == 0:
		s.Fail(s.Commands.Errorf("even without faults the program did not end within %s; a service needs --input or --service%s", p.clock.limit, p.keptBrokersHint()))
	case r.Ending == recording.TimedOut:
		s.Fail(s.Commands.Errorf("even without faults the program did not end within %s", p.clock.limit))
	case r.ExitCode != 0:
		s.Fail(s.Commands.Errorf("even without faults the program ended with exit code %d%s%s", r.ExitCode, topicHint(&s.Snapshot().State), p.keptBrokersHint()))
	case !v.State.Passed() && (produced || !hasEffects):
		s.Fail(fmt.Errorf("even without faults not every record is written exactly once:\n%s", strings.TrimSuffix(v.String(), "\n")))
	case !s.Snapshot().Connected:
		s.Fail(p.notConnected("the program produced nothing"+p.keptBrokersHint(), "if it has the right address, it may exit before it flushes its producer"))
	case !produced && !hasEffects && p.Spec.Input.Len() == 0:
		s.Fail(s.Commands.Errorf("the program produced nothing; it has connected to %s%s", p.broker.Bootstrap(), whyNoRecord(s, &v)))
	}
}

// keptBrokersHint returns a clause for the error about a program that has not connected, and got {brokers} as text.
func (p *Player) keptBrokersHint() string {
	if p.Spec.Managed() || p.Stage.Snapshot().Connected {
		return ""
	}
	if hint := stage.KeptBrokersHint(p.Spec.Command); hint != "" {
		return "; " + hint
	}
	return ""
}

// whyNoRecord returns a clause for the error about a program that has connected, produced nothing, and ended with exit code 0.
func whyNoRecord(s *stage.Stage, v *verdict.Report) string {
	if verdict.MissesTopic(v) {
		return topicHint(&s.Snapshot().State)
	}
	return "; " + cmp.Or(verdict.Denial(v), verdict.NoFlush)
}

// takeVerdict closes the broker, and records its verdict.
func (p *Player) takeVerdict() {
	if p.Failed() {
		return
	}
	if !p.Base.Compares() {
		launch.ExpectWorkload(p.broker, p.Base.WorkloadIn(p.Rec.Name))
	}
	for _, f := range p.broker.Faults() {
		if report := strings.TrimRight(f.Report(), "\n"); report != "" {
			p.Rec.Unfired = append(p.Rec.Unfired, report)
		}
	}
	if reaction, err := p.Stage.Kafka.Server.Faults.Reaction(p.Trial.Rule); err == nil { // the program may have removed the rule
		p.Rec.Outlasted, p.Rec.SentAgain = reaction.Outlasted, reaction.SentAgain
		p.Rec.AwaitsRefresh = reaction.AwaitsRefresh
		p.Rec.HitClient, p.Rec.HitSoftware = reaction.Client, reaction.Software
	}
	p.Rec.NoProduce = p.Rec.ExitCode != 0 && launch.Workload(p.broker).Produces == 0
	p.broker.Close()
	v, err := p.broker.Verdict(p.Stage.Context(), verdict.Query{Final: true})
	p.Stage.Fail(err)
	p.Rec.Verdict = &v
}
