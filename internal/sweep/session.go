package sweep

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A session is what a sweep and a single run have in common.
type session struct {
	options Options
	spec    *spec.Spec
	tuning  *stage.Tuning // nil in a single run
	hold    hold

	admission   admission
	beginsEarly bool       // the runs without faults may have a head start
	head        *headStart // the last one, or nil

	mu   sync.Mutex
	used map[string]bool // the addresses of the brokers so far

	noInput sync.Once // gives the hint at --input
}

// openSession reads the files of a program, and opens its dependencies. The caller has to close a session that is not nil.
func openSession(ctx context.Context, o Options) (s *session, err error) {
	s = &session{options: o, used: make(map[string]bool)}
	if o.Parallel == 0 {
		s.admission.isCrowded = o.IsCrowded
	}
	program, err := spec.New(o.Program, o.Timers, o.Timeout, s.notice)
	if err != nil {
		return nil, s.redacted(err)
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
	return s, s.redacted(s.spec.Open(ctx, s.notice))
}

func (s *session) close() {
	s.tuning.Close()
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

func (s *session) notice(note string) { s.report(Progress{Note: s.redact(note)}) }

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
		isUsed := slices.ContainsFunc(b.Addrs(), func(address string) bool { return s.used[address] })
		for _, address := range b.Addrs() {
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
	at := play.Setting{Spec: spec, Baseline: b, Start: s.start, Tuning: s.tuning, Waiting: func(what string) { s.report(Progress{Waiting: s.redact(what)}) }}
	if s.options.Hold > 0 {
		at.AwaitHold = s.awaitHold
	}
	return at
}

// calibrateTuned is calibrate with cheaper starts. If a JVM fails with them, it tries again with fewer settings.
func (s *session) calibrateTuned(ctx context.Context) (b *baseline.Baseline, err error) {
	if !s.options.PlainStarts {
		s.tuning.Close()                // that of runs which a hold has ended
		s.tuning, _ = stage.NewTuning() // without a directory for it, starts are plain
	}
	for {
		b, err = s.calibrate(ctx)
		if err == nil && !s.options.List && s.tuning.HasUntriedArchive() {
			return s.tryArchives(ctx, b)
		}
		if err == nil || ctx.Err() != nil || play.IsBypass(err) {
			return b, err
		}
		dropped := s.tuning.Retreat()
		if dropped == "" {
			return nil, err
		}
		s.notice("a JVM has failed, so the sweep begins again without " + dropped + plainStartsHint)
	}
}

const plainStartsHint = "; --plain-starts saves this attempt"

// tryArchives runs the program without faults again, because a cell would blame it for a start that fails with its new archive.
func (s *session) tryArchives(ctx context.Context, without *baseline.Baseline) (*baseline.Baseline, error) {
	b, err := s.calibrate(ctx)
	if err == nil || ctx.Err() != nil || play.IsBypass(err) {
		return b, err
	}
	s.tuning.DropArchives()
	s.notice("a run with the sweep's options for the JVM has failed, so the sweep goes on without a class archive" + plainStartsHint)
	return without, nil
}

// calibrate runs the program without faults. If those runs disagree, it tries them with the input files in order.
func (s *session) calibrate(ctx context.Context) (*baseline.Baseline, error) {
	b, err := s.calibrateWith(ctx, s.spec)
	if e, ok := errors.AsType[baseline.NoEffectError](err); ok && e.HasOtherKeys {
		s.notice("the program has no other outputs, so the sweep begins again, and compares the keys of Redis; --copy NAME saves this attempt")
		s.spec.HasOnlyKeys = true
		b, err = s.calibrateWith(ctx, s.spec)
	}
	if _, disagrees := errors.AsType[baseline.DisagreementError](err); !disagrees {
		return b, err
	}
	inOrder, errInOrder := s.calibrateInOrder(ctx)
	if inOrder == nil && !play.IsBypass(errInOrder) {
		return nil, err
	}
	return inOrder, errInOrder
}

// calibrateInOrder returns nil without an error if there is only one input.
func (s *session) calibrateInOrder(ctx context.Context) (*baseline.Baseline, error) {
	spec := s.spec.InOrder()
	if spec == nil {
		return nil, nil
	}
	s.notice("running the program without faults again, with each input file whole before the next")
	return s.calibrateWith(ctx, spec)
}

func (s *session) calibrateWith(ctx context.Context, spec *spec.Spec) (*baseline.Baseline, error) {
	c := calibrator{at: s.setting(spec, nil), serially: s.options.Parallel == 1 || spec.WhySerial() != "", notice: s.notice, recorded: s.options.Recorded}
	c.playScript, c.at.KeepsSnapshots = play.Run, s.options.keepsSnapshots
	if s.beginsEarly && !c.serially {
		c.newHeadStart = s.newHeadStart
	}
	var seen obstacles
	c.at.Obstacle = seen.add
	c.at.NoInput = func(hint string) { s.noInput.Do(func() { s.notice(hint) }) }
	b, err := c.runWithBackground(ctx)
	return b, s.redacted(seen.explain(spec.Brokers.Explain(s.explainShared(err))))
}
