package sweep

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// runToEnd runs a program that ends by itself, with all input waiting. It starts again only if a fault rule kills it.
func (r *run) runToEnd() {
	r.setUp()
	r.feedRest()
	var timeout <-chan time.Time
	if r.repeated || r.Timeout > 0 {
		timeout = time.After(r.timeout())
	}
	for r.start(); r.err == nil; r.restart() {
		g := r.current()
		select {
		case <-g.Exited():
		case <-timeout:
			r.hung = true
		case <-r.ctx.Done():
			r.fail(r.ctx.Err())
		}
		if _, killed := r.down(); !killed || r.hung {
			break
		}
	}
	if r.err != nil {
		return
	}
	r.current().Kill()
	r.measure()
	r.exitCode, _ = r.current().ExitCode()
	r.broker.Finish(r.ctx)
	if r.decides() || !r.Criteria().Identity.Empty() {
		r.lookLast()
	}
}

// checkEnded fails a run without faults unless the program has done everything right.
func (r *run) checkEnded() {
	if r.err != nil {
		return
	}
	produced := r.broker.Workload().Produces > 0
	if !produced {
		r.fail(r.broker.UpstreamError())
	}
	v, err := r.broker.Verdict(r.ctx, verdict.Query{Final: true})
	switch r.fail(err); {
	case r.err != nil:
	case r.hung && r.input.Len() == 0:
		r.fail(r.withOutput("even without faults the program did not end within %s; a service needs --input or --service", r.timeout()))
	case r.hung:
		r.fail(r.withOutput("even without faults the program did not end within %s", r.timeout()))
	case r.exitCode != 0:
		r.fail(r.withOutput("even without faults the program ended with exit code %d", r.exitCode))
	case !v.State.Passed() && (produced || r.Effects == ""):
		r.fail(fmt.Errorf("even without faults not every record is written exactly once:\n%s", strings.TrimSuffix(v.String(), "\n")))
	case !r.Trace.State().Connected || !produced && r.Effects == "" && r.input.Len() == 0:
		r.fail(r.withOutput("the program produced nothing; does it read KAFKA_BOOTSTRAP_SERVERS? It was %s", r.broker.Bootstrap()))
	}
}

// judgeEnded sets the outcome of a cell of a program that ends.
func (r *run) judgeEnded(c *CellResult) {
	if r.err != nil {
		return
	}
	if !r.decides() {
		r.broker.ExpectWorkload(r.expectedWorkload())
	}
	r.broker.Close()
	v, err := r.broker.Verdict(r.ctx, verdict.Query{Final: true})
	if r.fail(err); err != nil {
		return
	}
	end := End{Code: r.exitCode, Hung: r.hung, Reached: r.reached()}
	problems := r.problems()
	if end.failed() { // the user knows that records may be missing
		problems = slices.DeleteFunc(problems, func(p Problem) bool { return p.Outcome != Duplicated })
	}
	c.ExitCode, c.Report = r.exitCode, strings.TrimSuffix(v.String(), "\n")
	if r.decides() {
		v = verdict.Report{State: verdict.ExactlyOnce}
	}
	p := Problem{Verdict: c.Report}
	p.Outcome, p.Breaks = Judge(c.Cell, end, &v, r.criteria.Expect)
	p.Advice = r.adviceFor(p.Outcome, &v)
	switch isClean := p.Outcome == ExactlyOnce || p.Outcome == NotReached; {
	case !isClean && r.decides():
		p.Verdict, p.Text = "", fmt.Sprintf("the program ended with exit code %d", r.exitCode)
		c.Problems = append(problems, p)
	case !isClean:
		c.Problems = []Problem{p}
		for _, named := range problems {
			c.Problems[0].Verdict += fmt.Sprintf("\n%s  %s", named.Outcome, named.Text)
		}
	default:
		c.Problems = problems
	}
	c.Outcome, c.compared = p.Outcome, len(problems) > 0 && (r.decides() || p.Outcome == ExactlyOnce)
	if p.Outcome == NotReached {
		for _, f := range r.broker.Faults() {
			c.Report += strings.TrimRight("\n"+f.Report(), "\n")
		}
	}
}

// adviceFor returns what to do about an outcome of a program that ends.
func (r *run) adviceFor(o Outcome, v *verdict.Report) string {
	switch o {
	case Hung:
		return fmt.Sprintf("the program did not end within --timeout %s. Maybe its client still waits for a response:"+
			" shorten the client's request timeout (librdkafka: socket.timeout.ms, 60 s by default) or raise --timeout", r.timeout())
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

// expectedWorkload returns the workload without faults, but with the names that the topics have in this run.
func (r *run) expectedWorkload() Workload {
	w := r.load.Workload
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, n := range r.load.Records {
		name := strings.ReplaceAll(topic, r.result.RunName, r.name)
		w.Records[name], w.Contents[name] = n, r.load.Contents[topic]
	}
	return w
}
