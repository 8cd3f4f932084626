package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A Trial is a cell with what it takes to play it. Runs without faults and single runs are trials, too.
type Trial struct {
	Cell
	fault    *Fault
	point    stage.Point
	action   stage.Action
	atLaunch bool // the broker starts with the rule, so that it comes before those of a scenario

	request      int      // the index of the request that the fault is at
	isAfterFetch bool     // the call is that of a consumer
	topics       []string // that get a bad record
	leftOut      []int    // the requests that a run without faults does not send

	spoiled []stage.Point // the writes that fail, too; see spoilTraces

	otherIDs    bool // see stage.Config
	mayKill     bool // see Situation
	keepOrphans bool // the sweep does not abort the transactions of a dead process on its own
}

// A Setting is where a trial is played.
type Setting struct {
	Spec     *Spec
	Baseline *Baseline // what is known about the program so far
	Start    func(stage.Launch) (Broker, error)
	Waiting  func(what string) // is called when a run takes long; may be nil

	// A single run shows its output, may share its broker with others, and has no time limit for a program that ends.
	Single         bool
	Stdout, Stderr io.Writer
}

// A player has the steps that scripts are made of. After the first error of its stage, they return at once.
type player struct {
	stage  *stage.Stage
	broker Broker
	spec   *Spec
	base   *Baseline
	trial  Trial
	single bool

	trap  stage.Trap // of the cell; nil until it is armed
	clock clock
	meter meter
	marks []int // of the proxies, when the input began
	rec   Recording

	isStarting     bool                    // some processes of an application have not been ready yet
	exits          map[*stage.Instance]int // in a row, see exitOf
	dueAssignments int                     // with so many, the partitions of the second instance have come back
}

// An ended is the error with which a script ends early. It is a fact about the program, and no failure of the run.
type ended Ending

func (e ended) Error() string { return "the run has ended: " + string(e) }

// Play runs a trial. No process and no directory of it is left when it returns. The recording is never nil.
func Play(ctx context.Context, at Setting, t Trial) (*Recording, error) {
	began := time.Now()
	p := &player{spec: at.Spec, base: at.Baseline, trial: t, single: at.Single, exits: map[*stage.Instance]int{}, rec: Recording{Cell: t.Cell, Name: stage.NewRunName(), Began: began.Unix()}}
	p.clock = clock{limit: at.Spec.timeout(at.Baseline), waiting: at.Waiting}
	config := p.config(at)
	config.Start = func(l stage.Launch) (_ stage.Broker, err error) {
		p.broker, err = at.Start(l)
		return p.broker, err
	}
	var err error
	if p.stage, err = stage.Open(ctx, config); err != nil {
		return &p.rec, err
	}
	p.spec.warnOfNearMisses(p.stage)
	if t.fault.Goal != pace.AnyOutputs {
		p.stage.Kafka.Trace.CountGroups(p.base.groupsIn(p.rec.Name))
	}
	for _, topic := range p.spec.topics {
		p.stage.Fail(p.stage.Kafka.CreateTopic(stage.InRun(topic, p.rec.Name), -1, nil))
	}
	if t.atLaunch {
		p.arm()
	}
	for _, at := range t.spoiled {
		p.failAt(at)
	}
	if p.stage.Err() == nil && t.Request != "" {
		playRequests(p)
	} else if p.stage.Err() == nil {
		t.fault.Script(p)
	}
	err = p.record()
	p.spec.brokers.identify(ctx, p.meter.peers) // before the servers of Setup end
	if err := p.stage.Close(); err != nil {
		p.rec.Teardown = err.Error()
	}
	p.rec.Seconds = time.Since(began).Seconds()
	return &p.rec, cmp.Or(p.checkDatabases(ctx), err)
}

const anyPort = "127.0.0.1:0"

func (p *player) config(at Setting) *stage.Config {
	s, t := at.Spec, p.trial
	c := &stage.Config{
		Name: p.rec.Name, Members: s.members, Dir: s.Dir, Managed: s.Managed(), Env: s.Env,
		Together: s.Listen != "", SharesPorts: s.requests != nil && len(s.members) > 1, Target: t.Process, Habits: s.habits, Patience: at.Baseline.Pace.StallTime(s.Timers, false),
		KeepsActs: len(s.Inputs) > 0 || s.requests != nil || len(s.Processes) > 0,
		Setup:     s.Setup, Teardown: s.Teardown, Effects: s.Effects, Signal: s.Signal, Templates: s.templates, NumbersInstances: s.Instances > 0,
		Input: s.input, Aggregates: s.aggregateNames(), Servers: s.servers, Polls: at.Baseline.polls(), OtherIDs: t.otherIDs,
		SharesTopic: !at.Single, Startup: at.Baseline.Pace.Startup, Timeout: p.clock.limit, Stdout: at.Stdout, Stderr: at.Stderr,
		Launch: stage.Launch{Listen: []string{cmp.Or(s.Listen, anyPort)}, AcceptsUnknown: AcceptsUnknown(t.Cell)},
	}
	if t.fault.TwoInstances || s.instances() > 1 {
		c.Launch.Listen = append(c.Launch.Listen, slices.Repeat([]string{anyPort}, s.instances())...)
	}
	if t.atLaunch {
		c.Launch.Rule = t.Rule
	}
	if t.API != "" {
		c.Env = slices.Concat([]string{"FENCEPOST_CELL=" + t.Name()}, c.Env)
	} else if !at.Single {
		c.Env = slices.Concat([]string{"FENCEPOST_CELL=none"}, c.Env)
	}
	return c
}

// record completes the recording, and returns the error of the run.
func (p *player) record() error {
	s, r := p.stage, &p.rec
	err := s.Err()
	if e, ok := errors.AsType[ended](err); ok {
		r.Ending, err = Ending(e), nil
	}
	r.Reached, r.Trace, r.Events, r.Fed = p.reached(), s.Kafka.Trace.State(), s.Kafka.Trace.Events(), s.Input.Locations()
	r.Acts, r.FedAt = s.Kafka.Trace.Acts(), s.Input.Times()
	r.Output, r.writes = s.Commands.Output(), p.writesSince(nil)
	for _, in := range s.Instances {
		r.Lives = append(r.Lives, in.Lives()...)
	}
	for _, proxy := range s.Proxies {
		r.FailedCalls = append(r.FailedCalls, proxy.Failed()...)
	}
	return err
}

func (p *player) failed() bool { return p.stage.Err() != nil }

// end ends the script.
func (p *player) end(e Ending, detail string) {
	if !p.failed() {
		p.rec.Detail = detail
		p.stage.Fail(ended(e))
	}
}

// hasEnded reports whether the script has ended in this way. Then the stage works again, for a last look.
func (p *player) hasEnded(e Ending) bool {
	if p.stage.Err() != ended(e) {
		return false
	}
	p.stage.Recover() //nolint:errcheck // it is known
	p.rec.Ending = e
	return true
}

// abandon ends a cell whose fault cannot happen. why is "" if the program has not sent the request.
func (p *player) abandon(why string) { p.end(Abandoned, why) }

// arm sets the trap of the cell.
func (p *player) arm() { p.trap = p.stage.Arm(p.trial.point, p.trial.action) }

func (p *player) sprung() bool { return p.trap != nil && p.trap.Fired() > 0 }

// reach states that the script has caused the fault of its cell.
func (p *player) reach() {
	p.rec.Reached = p.rec.Reached || !p.failed()
	p.clock.restart()
}

func (p *player) reached() bool { return p.rec.Reached || p.sprung() }

// note adds the fault of the cell to the timeline.
func (p *player) note(kind trace.Kind, format string, args ...any) {
	p.stage.Kafka.Trace.Note(trace.Event{Kind: kind, Fault: p.trial.Fault, Text: fmt.Sprintf(format, args...)})
}
