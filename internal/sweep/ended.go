package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file has the scripts of a program that ends by itself, and judges its cells.

var (
	endsWithoutFaults = &Fault{Goal: pace.AnyOutputs, Script: func(p *player) {
		if p.rec.Survey = (&Survey{}); len(p.spec.specs) > 0 {
			p.lookEarly()
		}
		p.runToEnd()
		p.checkEnded()
		p.survey()
	}}
	endsWithFault = &Fault{Script: func(p *player) {
		p.runToEnd()
		p.takeVerdict()
	}}
)

func endedTrials(cells []Cell) (all []Trial) {
	for _, c := range cells {
		action, requests, _ := strings.Cut(c.Rule, " "+c.Phase+" ")
		all = append(all, Trial{Cell: c, fault: endsWithFault, point: stage.Point{Phase: c.Phase, Requests: requests}, action: stage.Action(action), atLaunch: true})
	}
	return all
}

// runToEnd runs the program with all input waiting. It starts again only if a fault rule kills it.
func (p *player) runToEnd() {
	s := p.stage
	if s.Input.FeedRest(); !p.single || p.spec.Timeout > 0 {
		p.clock.start()
	}
	for s.Reader.Start(); !p.failed(); p.restart(p.stage.Reader) {
		for s.Reader.IsAlive() && !p.failed() {
			v := s.Snapshot()
			if p.rec.Survey != nil {
				p.meter.follow(s, v)
			} else {
				p.meter.watch(s)
			}
			p.pause(v)
		}
		if s.Reader.State() != stage.Killed {
			break
		}
	}
	if p.hasEnded(TimedOut); p.failed() {
		return
	}
	s.Reader.Reap()
	if p.rec.ExitCode = s.Reader.ExitCode(); p.spec.compares() || !s.Kafka.Criteria().Identity.Empty() {
		p.lookLast()
	} else {
		p.broker.Finish(s.Context())
	}
}

// checkEnded fails a run without faults unless the program has done everything right.
func (p *player) checkEnded() {
	if p.failed() {
		return
	}
	s, r := p.stage, &p.rec
	produced, hasEffects := p.broker.Workload().Produces > 0, s.Outputs.HasEffects()
	if !produced {
		s.Fail(p.broker.UpstreamError())
	}
	v, err := p.broker.Verdict(s.Context(), verdict.Query{Final: true})
	switch s.Fail(err); {
	case p.failed():
	case r.Ending == TimedOut && p.spec.input.Len() == 0:
		s.Fail(s.Commands.Errorf("even without faults the program did not end within %s; a service needs --input or --service", p.clock.limit))
	case r.Ending == TimedOut:
		s.Fail(s.Commands.Errorf("even without faults the program did not end within %s", p.clock.limit))
	case r.ExitCode != 0:
		s.Fail(s.Commands.Errorf("even without faults the program ended with exit code %d", r.ExitCode))
	case !v.State.Passed() && (produced || !hasEffects):
		s.Fail(fmt.Errorf("even without faults not every record is written exactly once:\n%s", strings.TrimSuffix(v.String(), "\n")))
	case !s.Snapshot().Connected:
		s.Fail(notConnected("the program produced nothing", p.meter.strangers(), s.Commands.Output()))
	case !produced && !hasEffects && p.spec.input.Len() == 0:
		s.Fail(s.Commands.Errorf("the program produced nothing; %s", strings.Join(append(s.Kafka.Unserved(), "it has connected to "+p.broker.Bootstrap()), "; ")))
	}
}

// takeVerdict closes the broker, and records its verdict.
func (p *player) takeVerdict() {
	if p.failed() {
		return
	}
	if !p.base.compares() {
		p.broker.ExpectWorkload(p.base.workloadIn(p.rec.Name))
	}
	for _, f := range p.broker.Faults() {
		if report := strings.TrimRight(f.Report(), "\n"); report != "" {
			p.rec.Unfired = append(p.rec.Unfired, report)
		}
	}
	p.broker.Close()
	v, err := p.broker.Verdict(p.stage.Context(), verdict.Query{Final: true})
	p.stage.Fail(err)
	p.rec.Verdict = &v
}

// workloadIn returns the workload without faults, but with the names that the topics have in a run.
func (b *Baseline) workloadIn(run string) Workload {
	w := b.Load.Workload
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, n := range b.Load.Workload.Records {
		name := strings.ReplaceAll(topic, b.Run, run)
		w.Records[name], w.Contents[name] = n, b.Load.Contents[topic]
	}
	return w
}

// judgeEnded sets the outcome of a cell of a program that ends.
func judgeEnded(c *CellResult, r *Recording, b *Baseline) {
	end, v := End{Code: r.ExitCode, Hung: r.Ending == TimedOut, Reached: r.Reached}, r.Verdict
	var problems []Problem
	if b.Reference != nil {
		problems = explain(c, r, b, endsWithFault, b.Reference.Compare(r.Outputs), nil)
	}
	if end.failed() { // the user knows that records may be missing
		problems = slices.DeleteFunc(problems, func(p Problem) bool { return p.Outcome != Duplicated })
	}
	if c.Report = strings.TrimSuffix(v.String(), "\n"); b.compares() {
		v = &verdict.Report{State: verdict.ExactlyOnce}
	}
	p := Problem{Verdict: c.Report}
	p.Outcome, p.Breaks = JudgeVerdict(c.Cell, end, v, b.Survey.Criteria.Expect)
	p.Advice = adviceFor(p.Outcome, v, b)
	switch isClean := p.Outcome == ExactlyOnce || p.Outcome == NotReached; {
	case p.Outcome == Hung: // the verdict would call the records missing that were in flight when the sweep ended the program
		c.Report, p.Verdict, p.Text = "", "", "the sweep ended the program, so the records that it had not written yet are not judged"
		c.Problems = append(problems, p)
	case !isClean && b.compares():
		p.Verdict, p.Text = "", fmt.Sprintf("the program ended with exit code %d", r.ExitCode)
		c.Problems = append(problems, p)
	case !isClean:
		c.Problems = []Problem{p}
		for _, named := range problems {
			c.Problems[0].Verdict += fmt.Sprintf("\n%s  %s", named.Outcome, named.Text)
		}
	default:
		c.Problems = problems
	}
	c.Outcome, c.compared = p.Outcome, len(problems) > 0 && (b.compares() || p.Outcome == ExactlyOnce)
	if p.Outcome == NotReached {
		c.Report = strings.Join(append([]string{c.Report}, r.Unfired...), "\n")
	}
}

// adviceFor returns what to do about an outcome of a program that ends.
func adviceFor(o Outcome, v *verdict.Report, b *Baseline) string {
	switch o {
	case Hung:
		return fmt.Sprintf("the program did not end within --timeout %s. Maybe its client still waits for a response:"+
			" shorten the client's request timeout (librdkafka: socket.timeout.ms, 60 s by default) or raise --timeout", b.Spec.timeout(b))
	case ProgramFailed:
		return "let the client retry, because the error is temporary"
	case outcomeOfKind(verdict.WrongCount):
		return "if the program writes for a fixed time, the number differs in each run: use --allow '*=wrong count'"
	}
	for _, t := range v.Topics {
		if i := slices.IndexFunc(t.Findings, func(f verdict.Finding) bool { return outcomeOfKind(f.Kind) == o }); i >= 0 {
			return t.Findings[i].Advice
		}
	}
	return ""
}
