// Package stage runs a program: its instances, its broker and other dependencies, its input and its outputs.
//
// It has the clocks and the I/O of a run. It sets traps where it is told to, and judges nothing.
package stage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
)

// A Config says what a stage runs. The command lines are for a shell.
type Config struct {
	Name    string        // of the run, see spec.NewRunName
	Members []spec.Member // at least one
	Dir     string        // in which the commands run; "" for the current directory
	Managed bool          // placeholders are replaced, and the run has a directory
	Env     []string
	FileEnv []string // NAME=VALUE, unless the run sets that variable
	Tuning  *Tuning  // nil with Stdout or Stderr

	KeepsCommand bool // Tuning changes only the environment

	Together    bool                   // the processes share one address of the broker, and so start and end as one instance
	SharesPorts bool                   // a second instance has ports of its own only for the names that no other process gets
	Target      string                 // the process that faults hit; "" for the first
	Habits      map[string]pace.Habits // by process; nil unless readiness goes by them
	Patience    time.Duration          // how long a silent process may take to become ready

	Setup, Teardown, Effects, Disturb, Signal string
	Templates                                 []spec.Template
	NumbersInstances                          bool // {instance} is replaced

	Input      *spec.Input
	Aggregates []string // the user's names of the sinks that hold updates
	Ignore     []string // see spec.Spec
	Servers    []*dependency.Server
	Polls      map[string][]string // by dependency, the shapes of calls that are no work
	Background *compare.Background // may be nil

	Units     *compare.Index         // the records or requests whose ids make the calls of a route outputs; nil if only --calls names routes
	IsUnnamed func(sink string) bool // see spec.Spec.IsUnnamed
	IsApart   func(sink string) bool // the run keeps it in recording.Unnamed

	NoteRecords func([]compare.Record) // gets the first records that the program sends, also those that the broker rejects

	KeepsActs   bool // see trace.KeepActs
	ThinsCalls  bool // see dependency.Run
	OtherIDs    bool // the sequences of databases are raised
	SharesTopic bool // with other runs, if the cluster is a real one

	Startup        time.Duration // how long the program takes to start, if that is known
	Timeout        time.Duration // of Setup and Teardown
	Stdout, Stderr io.Writer     // of all commands; nil to keep only their end

	Project       *workdir.Project // nil if the commands work in Dir itself
	Copy          workdir.Need
	Policy        *confine.Policy // may be nil
	WithoutFaults bool            // see confine.Run

	Launch Launch
	Start  func(Launch) (Broker, error)
}

// A Stage is one run. One goroutine uses it. After its first error, all methods that start or wait return at once.
type Stage struct {
	*Status
	Instances []*Instance // in the order of their numbers
	Reader    *Instance   // of the first process, which reads the input
	Target    *Instance   // that faults hit
	Second    *Instance   // the second instance of that process
	Kafka     *Kafka
	Proxies   []*Proxy
	Commands  *Commands
	Input     *Feeder
	Outputs   *Reader
	Confined  *confine.Run // has no gates without a Policy

	filter inputFilter
	config *Config
	copies [][]*Instance // of each process
	own    addressList   // of the broker and the proxies
	noted  atomic.Int64  // see noteBatch
}

// errCompaction is why a run that reads its outputs back does not compact. The records that it removes would count as lost, and it would hide duplicates.
var errCompaction = errors.New("a sweep compares all records that the program writes")

// Open starts the broker and the proxies, and runs Setup. The caller has to close the stage unless it is nil, also if it has an error.
func Open(ctx context.Context, c *Config) (*Stage, error) {
	s := &Stage{Status: newStatus(ctx), config: c}
	s.alarm = func() error { return cmp.Or(c.bypassError(), c.Launch.Protected.Err()) }
	s.addInstances()
	l := c.Launch
	if l.Run = c.Name; process.ErrCannotSupervise == nil {
		l.Kill, l.Pause = s.Target.Kill, s.Target.pauseFor
	}
	chosen := new(sync.Map)
	l.OnChosen = func(topic string) { chosen.Store(topic, true) }
	broker, err := c.Start(l)
	if err != nil {
		s.cancel()
		return nil, err
	}
	s.Kafka = newKafka(s.Status, broker, c.Name)
	s.Kafka.chosen = chosen
	s.Kafka.tellApart(s.Instances)
	s.filter.background = c.Background
	s.Kafka.Trace.WatchBatches(s.noteBatch)
	if c.KeepsActs {
		s.Kafka.Trace.KeepActs(s.batchCarries)
	}
	s.Commands = newCommands(s.Status, c, s.Kafka)
	s.Confined = s.Commands.gates
	for _, in := range s.Instances {
		in.connect(s)
	}
	s.Input = newFeeder(s.Status, s.Kafka, c)
	s.Outputs = newReader(s.Status, s.Kafka, s.Commands, s.Input, c)
	if c.Managed || !s.Kafka.Server.Journal.Criteria().Identity.Empty() { // then the outputs are read back
		s.Kafka.Server.Backend.DisableCompaction(errCompaction)
	}
	s.Fail(s.alarm())
	s.Commands.prepare()
	s.confine()
	s.Commands.Variables.announceServers()
	s.Input.createTopics()
	s.startProxies(false)
	s.Commands.setUp()
	s.protectClones()
	s.startProxies(true)
	s.RaiseSequences()
	return s, nil
}

// startProxies starts the proxies in front of the servers that Setup starts, or in front of the others.
func (s *Stage) startProxies(ofSetup bool) {
	servers := s.config.Servers
	isReplaced := slices.ContainsFunc(servers, func(d *dependency.Server) bool { return d.Spec().Name == spec.RegistryVariable })
	if registry, isServed := s.Kafka.Registry(); isServed && !isReplaced {
		servers = append(slices.Clip(servers), dependency.Local(spec.RegistryVariable, registry))
	}
	for _, server := range servers {
		if s.Err() != nil || server.Spec().BelongsToRun() != ofSetup {
			continue
		}
		p, err := s.startProxy(server)
		if s.Fail(err); err == nil {
			s.Proxies = append(s.Proxies, p)
			s.allow(p)
			s.Commands.Variables.dependencies = append(s.Commands.Variables.dependencies, p)
			s.Outputs.watch(p)
		}
	}
	s.linkClones()
}

// Arm sets a trap at a point of the broker or of another dependency. It returns nil if the run has failed.
func (s *Stage) Arm(at trial.Point, a trial.Action) Trap {
	if s.Err() != nil {
		return nil
	}
	isAimed := at.Of.IsSet() || at.OfSecond || at.SeveralBatches
	if at.Dependency == "" && (len(s.copies) > 1 || isAimed) {
		s.Fail(s.Kafka.Server.Faults.Aim(at.Rule(a), s.hits(at)))
	}
	all := s.Commands.Variables.dependencies
	trap, err := all[slices.IndexFunc(all, func(d Dependency) bool { return d.Name() == at.Dependency })].Arm(at, a)
	s.Fail(err)
	return trap
}

// Measure returns the most CPU time and memory that each process has used, added up.
func (s *Stage) Measure() (sum process.Usage) {
	for _, in := range s.Processes() {
		u, _ := in.Measure()
		sum = sum.Plus(u)
	}
	return sum
}

// Marks returns how many calls each proxy has seen.
func (s *Stage) Marks() (marks []int) {
	for _, p := range s.Proxies {
		marks = append(marks, p.Calls.Mark())
	}
	return marks
}

// Close ends all processes of the run, runs Teardown, and removes the directory. It does so also if the context has ended. The error
// is that of Teardown.
func (s *Stage) Close() error {
	s.cancel()
	for _, in := range s.Instances {
		in.close()
	}
	err := s.Commands.tearDown()
	for _, d := range s.Commands.Variables.dependencies[1:] {
		d.Close() // Server.Close reports a drop that fails
	}
	s.Commands.close()
	s.Kafka.Close() // it does not fail
	return err
}

// A Status is the context of a run and its first error, which all parts of a stage share.
type Status struct {
	ctx    context.Context
	cancel context.CancelFunc
	err    error
	alarm  func() error // an error from outside the run, which ends it after a wait
}

func newStatus(ctx context.Context) *Status {
	s := &Status{alarm: func() error { return nil }}
	s.ctx, s.cancel = context.WithCancel(ctx)
	return s
}

// Context ends when the run is interrupted or closed.
func (s *Status) Context() context.Context { return s.ctx }

// Err returns the error that has ended the run, or nil.
func (s *Status) Err() error { return s.err }

// Fail ends the run with an error, unless it is nil or the run has one.
func (s *Status) Fail(err error) {
	if s.err == nil {
		s.err = err
	}
}

// Recover lets the run go on after an error, also after an interruption, and returns that error.
func (s *Status) Recover() (err error) {
	if err, s.err = s.err, nil; s.ctx.Err() != nil {
		s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(s.ctx))
	}
	return err
}

// Sleep waits for some time.
func (s *Status) Sleep(d time.Duration) { s.SleepUntil(d, nil, nil) }

// SleepUntil waits for some time, or until one of two channels is closed. They may be nil.
func (s *Status) SleepUntil(d time.Duration, a, b <-chan struct{}) {
	if s.err != nil {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-a:
	case <-b:
	case <-s.ctx.Done():
		s.Fail(s.ctx.Err())
	}
	s.Fail(s.alarm())
}
