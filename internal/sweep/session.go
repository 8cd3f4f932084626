package sweep

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// A session is what a sweep and a single run have in common.
type session struct {
	options Options
	spec    *spec.Spec
	tuning  *stage.Tuning // nil in a single run
	feeding feeding

	partitions partitionChoice

	uncommitted atomic.Pointer[recording.Recording] // see play.Setting

	ctx         context.Context // ends at a fatal error, too
	runner      *runner.Runner
	beginsEarly bool       // the runs without faults may have a head start
	checksJars  bool       // see calibrator.withCommand
	keepsJars   bool       // see errOnlyExtractedBreaks
	head        *headStart // the last one, or nil

	mu   sync.Mutex
	used map[string]bool // the addresses of the brokers so far

	noInput sync.Once // gives the hint at --input
	noticed sync.Map  // the notes that Options.Progress has got
}

// openSession reads the files of a program, and opens its dependencies. A plain run runs the program as the user would.
// The caller has to close a session that is not nil.
func openSession(ctx context.Context, o Options, isPlainRun bool) (s *session, err error) {
	s = &session{options: o, used: make(map[string]bool)}
	program, err := spec.New(o.Program, o.Timers, o.Timeout, s.notice)
	if err != nil {
		return nil, s.redacted(err)
	}
	if o.InOrder {
		s.feeding.order = &spec.Order{IsGiven: true}
	}
	warnings := stage.EnvWarnings(o.Env)
	if program.RequestFile != nil {
		warnings = append(warnings, program.RequestFile.Warnings...)
	}
	for _, warning := range warnings {
		s.notice(warning)
	}
	s.spec = program
	switch why := s.spec.WhySerial(); {
	case why != "" && o.Parallel > 1:
		return nil, errors.New(why + " allows only one run at a time: leave out --parallel")
	case why != "" && o.Listen == "":
		s.notice("one run at a time, because of " + why + "; with {port:web} in the URLs and in the program's settings, runs are parallel")
	}
	if o.Listen != "" && len(o.Processes) > 1 {
		s.notice("with --listen the broker cannot tell the processes apart, so they are killed and started together")
	}
	if o.Parallel > 0 {
		o.IsCrowded = nil // the user has chosen
	}
	s.runner, s.ctx = runner.New(ctx, cmp.Or(o.fixedParallel(program), learningRuns), o.IsCrowded)
	if err := s.spec.Open(ctx, s.notice); err != nil {
		return s, s.redacted(err)
	}
	s.spec.GuardRealData(isPlainRun, s.notice)
	return s, nil
}

// endRuns returns the fatal error of any run, or nil.
func (s *session) endRuns(ctx context.Context) error {
	s.runner.Close()
	s.head.close()
	for _, server := range s.spec.Servers { // a run that was stopped has not waited until the server counted its writes
		_, err := server.CheckBypass(ctx)
		s.runner.EndIfFatal(err)
	}
	return s.runner.Fatal()
}

func (s *session) close() {
	s.runner.Close()
	s.tuning.Close()
	s.spec.Project.Close()
	if err := s.spec.Close(); err != nil {
		s.notice(err.Error())
	}
}

func (s *session) report(p Progress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.options.Progress != nil {
		s.options.Progress(p)
	}
}

func (s *session) notice(note string) {
	if s.options.Progress != nil {
		s.noticed.Store(note, true)
	}
	s.report(Progress{Note: s.redact(note)})
}

// maxStarts is how often a broker is started to get ports that no earlier run has had.
const maxStarts = 5

// start starts a broker at ports that no earlier run has had, because a client that has outlived its run would find it there.
func (s *session) start(l stage.Launch) (play.Broker, error) {
	for try := 1; ; try++ {
		b, err := s.options.Start(l)
		if err != nil {
			return nil, err
		}
		s.mu.Lock()
		isUsed := slices.ContainsFunc(stage.PortsOf(b), func(address string) bool { return s.used[address] })
		for _, address := range stage.PortsOf(b) {
			s.used[address] = true
		}
		s.mu.Unlock()
		if !isUsed || s.spec.Listen != "" || try == maxStarts {
			return b, nil
		}
		b.Close()
	}
}

func (s *session) setting(spec *spec.Spec, b *baseline.Baseline) play.Setting {
	return play.Setting{Spec: spec, Baseline: b, Start: s.start, Tuning: s.tuning, Waiting: func(what string) { s.report(Progress{Waiting: s.redact(what)}) }}
}
