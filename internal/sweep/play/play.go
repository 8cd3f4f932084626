// Package play runs a program once, and records that. It has the supervisor, the delivery of records and requests, and the steps that scripts are made of.
package play

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Script is how a run is played.
type Script struct {
	shortfall.Aim
	Play         func(*Player)
	TwoInstances bool
	Snapshots    *compare.Snapshots // that Play fills in, or nil
}

// surveying returns the script of a run without faults.
func surveying(play func(*Player)) *Script {
	return &Script{Aim: shortfall.Aim{Goal: pace.AnyOutputs}, Play: play}
}

// A Setting is where a trial is played.
type Setting struct {
	Spec     *spec.Spec
	Baseline *baseline.Baseline // what is known about the program so far
	Start    func(stage.Launch) (Broker, error)
	Tuning   *stage.Tuning     // may be nil
	Waiting  func(what string) // is called when a run takes long; may be nil
	Started  func()            // is called when the program is ready, and may be called again; may be nil
	// SoFar gets what a first run has shown before it waits for late work. It may be nil. Otherwise LateWork is called if any comes, perhaps often.
	SoFar    func(*spec.Spec, *recording.Recording)
	LateWork func()
	// Obstacle gets a sentence for each thing at the broker that can explain why the run has failed. It may be nil.
	Obstacle func(sentence string)
	// NoInput gets a hint, again and again, while a consumer waits for records although the sweep has no input. It may be nil.
	NoInput func(hint string)
	// Uncommitted is an earlier run without faults that has waited in vain, see baseline.HasWaitedInVain. It may be nil.
	Uncommitted *recording.Recording
	// KeepsSnapshots puts the outputs at each snapshot into the recording, so that a test can save them. That takes much memory.
	KeepsSnapshots bool
	// KeepsCommand starts the user's jar, also if Tuning has extracted it.
	KeepsCommand bool

	Stdout, Stderr io.Writer // get the output of a single run
}

// A Player has the steps that scripts are made of. After the first error of its stage, they return at once.
type Player struct {
	Stage  *stage.Stage
	broker Broker
	Spec   *spec.Spec
	Base   *baseline.Baseline
	script *Script
	Trial  trial.Trial
	at     Setting

	Trap  stage.Trap // of the cell; nil until it is armed
	clock clock
	meter meter

	fileWait fileWait
	recovery recovery
	leases   []recording.Lease // of dead processes

	marks []int // of the proxies, when the input began
	Rec   recording.Recording

	// KeepsLastRecord says that Finish feeds the last record only when the program has done what it can for the others.
	KeepsLastRecord bool

	IsStarting     bool                    // some processes of an application have not been ready yet
	hasRebalanced  bool                    // see BeginRebalance
	awaitsRejoin   bool                    // see AwaitRejoin
	awaitsPolls    bool                    // see awaitPolls
	exits          map[*stage.Instance]int // in a row, see exitOf
	startExits     map[*stage.Instance]startExits
	sharedAt       time.Time // see shareSoFar
	waitsSince     time.Time // for records that no input brings; zero if the program does not
	dueAssignments int       // with so many, the partitions of the second instance have come back
}

// An earlyEnd is the error with which a script ends early. It is a fact about the program, and no failure of the run.
type earlyEnd recording.Ending

func (e earlyEnd) Error() string { return "the run has ended: " + string(e) }

// Run runs a trial. No process and no directory of it is left when it returns. The recording is never nil.
func Run(ctx context.Context, at Setting, script *Script, t trial.Trial) (*recording.Recording, error) {
	began := time.Now()
	p := &Player{Spec: at.Spec, Base: at.Baseline, script: script, Trial: t, at: at, exits: map[*stage.Instance]int{}, Rec: recording.Recording{Cell: t.Cell, Name: spec.NewRunName(), Began: began.Unix()}}
	p.startExits = map[*stage.Instance]startExits{}
	p.Rec.Purpose, p.Rec.LeftOut, p.Rec.Pair = t.Purpose, t.LeftOut, t.Pair
	p.clock = clock{limit: at.Baseline.Timeout(), waiting: at.Waiting}
	config := p.config(at)
	config.Start = func(l stage.Launch) (_ stage.Broker, err error) {
		p.broker, err = at.Start(l)
		return p.broker, err
	}
	var err error
	if p.Stage, err = stage.Open(ctx, config); err != nil {
		return &p.Rec, err
	}
	closeStage := sync.OnceValue(p.Stage.Close)
	defer closeStage() // it has an effect only after a panic
	if t.InputEnd > 0 {
		p.Rec.InputEnd = t.InputEnd
		p.Stage.Input.EndAt(t.InputEnd)
	}
	if t.KeepsBack {
		p.keepBack()
	}
	p.Spec.WarnOfNearMisses(p.Stage.NearMisses)
	if script.Goal != pace.AnyOutputs {
		p.Stage.Kafka.Trace.CountGroups(p.Base.GroupsIn(p.Rec.Name))
	}
	for _, topic := range p.Spec.Topics {
		p.Stage.Fail(p.Stage.Kafka.CreateTopic(naming.InRun(topic, p.Rec.Name), -1, nil))
	}
	if t.AtLaunch {
		p.Arm()
	}
	for _, at := range t.FailedWrites {
		p.FailAt(at)
	}
	if !p.Failed() {
		script.Play(p)
	}
	err = p.record()
	CollectSecrets(p.Spec, &p.Rec)
	p.noteServers(ctx)
	p.Stage.SaveArchives()
	if err := closeStage(); err != nil {
		p.Rec.Teardown = err.Error()
	}
	collectKeysInLogs(p.Spec, &p.Rec, err)
	p.Rec.Seconds = time.Since(began).Seconds()
	p.Rec.Refused = p.Spec.Policy.End(p.Stage.Confined, p.Stage.Commands.Output())
	p.Spec.Originals.EndRun()
	fatal := cmp.Or(p.checkDatabases(ctx), p.Spec.Cluster.Err(), p.Spec.Policy.Err(), p.checkCopies())
	return &p.Rec, cmp.Or(fatal, err)
}

// copyFor returns which copy of the program's folder a run needs.
func copyFor(purpose trial.Purpose) workdir.Need {
	if purpose == trial.Learn {
		return workdir.NewCopy
	}
	return workdir.AnyCopy
}

const anyPort = "127.0.0.1:0"

func (p *Player) config(at Setting) *stage.Config {
	s, t := at.Spec, p.Trial
	c := &stage.Config{
		Name: p.Rec.Name, Members: s.Members, Dir: s.Dir, Managed: s.Managed(), Env: s.Env, FileEnv: s.FileEnv, Tuning: at.Tuning, KeepsCommand: at.KeepsCommand || t.KeepsCommand,
		Together: s.Listen != "", SharesPorts: s.RequestFile != nil && len(s.Members) > 1, Target: t.Process, Habits: s.Habits, Patience: at.Baseline.Pace.StallTime(s.Timers, false),
		NoteRecords: s.NoteRecords,
		KeepsActs:   len(s.Inputs) > 0 || s.RequestFile != nil || len(s.Processes) > 0,
		Setup:       s.Setup, Teardown: s.Teardown, Effects: s.Effects, Disturb: s.Disturb, Signal: s.Signal, Templates: s.TemplateFiles, NumbersInstances: s.Instances > 0,
		Input: s.Input, Aggregates: s.AggregateNames(), Ignore: s.Ignore,
		Servers: s.Servers, Polls: at.Baseline.Polls(), OtherIDs: t.OtherIDs, Background: s.Background,
		IsUnnamed: s.IsUnnamed, IsApart: func(sink string) bool { return s.IsUnnamed(sink) && at.Baseline.Unnamed.KeepsApart(sink) },
		SharesTopic: !p.isSingle(), Startup: at.Baseline.Pace.Startup, Timeout: p.clock.limit, Stdout: at.Stdout, Stderr: at.Stderr,
		Project: s.Project, Copy: copyFor(t.Purpose), Policy: s.Policy, WithoutFaults: t.Purpose == trial.Learn, ThinsCalls: p.script.Goal != pace.AnyOutputs,
		Launch: stage.Launch{Listen: []string{cmp.Or(s.Listen, anyPort)}, Cell: cell.Cell{Fault: t.Fault}, Partitions: s.Partitions},
	}
	for _, topic := range t.OnePartition {
		c.Launch.OnePartition = append(c.Launch.OnePartition, naming.InRun(topic, p.Rec.Name))
	}
	if s.ComparesRoutes() {
		c.Units = s.Units
	}
	if p.script.TwoInstances || s.ProcessCount() > 1 {
		c.Launch.Listen = append(c.Launch.Listen, slices.Repeat([]string{anyPort}, s.ProcessCount())...)
	}
	if !p.isSingle() || s.RepeatsWork() {
		c.Launch.Protected = s.Cluster
	}
	if t.AtLaunch {
		c.Launch.Cell = t.Cell
	}
	if t.API != "" {
		c.Env = slices.Concat([]string{"FENCEPOST_CELL=" + t.Name()}, c.Env)
	} else if !p.isSingle() {
		c.Env = slices.Concat([]string{"FENCEPOST_CELL=none"}, c.Env)
	}
	return c
}

// record completes the recording, and returns the error of the run.
func (p *Player) record() error {
	s, r := p.Stage, &p.Rec
	err := s.Err()
	if e, ok := errors.AsType[earlyEnd](err); ok {
		r.Ending, err = recording.Ending(e), nil
	}
	r.Chosen = s.Kafka.ChosenTopics()
	r.Reached, r.Trace, r.Events, r.Fed = p.Reached(), s.Kafka.Trace.State(), s.Kafka.Trace.Events(), s.Input.Locations()
	r.Acts, r.FedAt = p.actsOfInput(), s.Input.Times()
	r.MissedInput = p.hasMissedInput(s.Kafka.Trace.Acts())
	r.Output, r.Log, r.Writes = s.Commands.Output(), s.Commands.Log(), p.WritesSince(nil)
	for _, in := range s.Instances {
		r.Lives = append(r.Lives, in.Lives()...)
	}
	for _, in := range s.Processes() {
		r.Printed = append(r.Printed, recording.Printed{Process: in.Name, Output: in.Output()})
	}
	for _, proxy := range s.Proxies {
		r.FailedCalls = append(r.FailedCalls, proxy.Failed()...)
		r.SharedKey = cmp.Or(r.SharedKey, proxy.Calls.SharedKey())
	}
	for _, topic := range s.Kafka.Server.Journal.ExpiredTopics() {
		r.Expired = append(r.Expired, s.Outputs.PlainName(topic))
	}
	p.reportObstacles()
	return err
}

func (p *Player) reportObstacles() {
	if p.at.Obstacle == nil {
		return
	}
	for _, sentence := range p.Stage.Kafka.Server.Wire.Unserved() {
		p.at.Obstacle("the broker has rejected a request of the program: " + sentence)
	}
	for _, n := range note.OfExpired(&p.Rec) {
		p.at.Obstacle(n.Text)
	}
}

func (p *Player) isSingle() bool { return p.Trial.Purpose == trial.Single }

func (p *Player) Failed() bool { return p.Stage.Err() != nil }

// end ends the script.
func (p *Player) end(e recording.Ending, detail string) {
	if !p.Failed() {
		p.Rec.Detail = detail
		p.Stage.Fail(earlyEnd(e))
	}
}

// hasEnded reports whether the script has ended in this way. Then the stage works again, for a last look.
func (p *Player) hasEnded(e recording.Ending) bool {
	if p.Stage.Err() != earlyEnd(e) {
		return false
	}
	p.Stage.Recover() // it is known
	p.Rec.Ending = e
	return true
}

// Abandon ends a cell whose fault cannot happen. why is "" if the program has not sent the request.
func (p *Player) Abandon(why string) { p.end(recording.Abandoned, why) }

// Arm sets the trap of the cell.
func (p *Player) Arm() { p.Trap = p.Stage.Arm(p.Trial.Point, p.Trial.Action) }

func (p *Player) Triggered() bool { return p.Trap != nil && p.Trap.Fired() > 0 }

// Reach states that the script has caused the fault of its cell. It also restarts the run's clock, so a script with several faults calls it after each.
func (p *Player) Reach() {
	p.Rec.Reached = p.Rec.Reached || !p.Failed()
	p.clock.restart()
}

func (p *Player) Reached() bool { return p.Rec.Reached || p.Triggered() }

// Note adds the fault of the cell to the timeline.
func (p *Player) Note(kind trace.Kind, format string, args ...any) {
	p.Stage.Kafka.Trace.Note(trace.Event{Kind: kind, Fault: p.Trial.Fault, Text: fmt.Sprintf(format, args...)})
}

// A Broker is a running broker, as the root package makes it.
type Broker interface {
	stage.Broker
	Seed() uint64
	Verdict(ctx context.Context, q ...verdict.Query) (verdict.Report, error)
}
