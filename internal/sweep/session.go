package sweep

import (
	"context"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A session is what a sweep and a single run have in common.
type session struct {
	options  Options
	spec     *Spec
	redactor *text.Redactor

	mu   sync.Mutex
	used map[string]bool // the addresses of the brokers so far
}

// openSession reads the files of a program, and opens its dependencies. The caller has to close a session that is not nil.
func openSession(ctx context.Context, o Options) (s *session, err error) {
	s = &session{options: o, redactor: o.Redactor(), used: make(map[string]bool)}
	if s.spec, err = NewSpec(o.Program, o.Timers, o.Timeout, s.notice); err != nil {
		return nil, s.redacted(err)
	}
	return s, s.redacted(s.spec.open(ctx, s.notice))
}

func (s *session) close() {
	if err := s.spec.close(); err != nil {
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

func (s *session) notice(note string) { s.report(Progress{Note: s.redactor.Redact(note)}) }

// maxStarts is how often a broker is started to get ports that no earlier run has had.
const maxStarts = 5

// start starts a broker at ports that no earlier run has had, because a client that has outlived its run would find it there.
func (s *session) start(l stage.Launch) (Broker, error) {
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

func (s *session) setting(b *Baseline) Setting {
	return Setting{Spec: s.spec, Baseline: b, Start: s.start, Waiting: func(what string) { s.report(Progress{Waiting: what}) }}
}

func (s *session) calibrate(ctx context.Context) (*Baseline, error) {
	c := calibrator{at: s.setting(nil), serially: s.options.Parallel == 1 || s.spec.Listen != "", recorded: s.options.Recorded}
	b, err := c.run(ctx)
	return b, s.redacted(err)
}
