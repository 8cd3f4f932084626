// Package originals notices that the user's data has changed, by comparing fingerprints from before and after the runs.
// It prevents nothing, and does not know who has written.
package originals

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A Fingerprint has a text for each part of the data, which differs after a write. Its keys are phrases such as: table "paid".
type Fingerprint = map[string]string

// A Source is data that no run should change.
type Source struct {
	Name   string // such as: the original of DATABASE_URL
	Remedy string // a clause that says how to keep the runs out
	// Take is called one at a time.
	Take func(context.Context) (Fingerprint, error)
}

const (
	// timeout bounds one fingerprint.
	timeout = 10 * time.Second
	// maxNamed is the number of parts that a warning names.
	maxNamed = 10
)

// A Watch is safe for concurrent use, and a nil one does nothing.
type Watch struct {
	warn   func(string)
	hadRun atomic.Bool

	mu      sync.Mutex
	sources []*watched
}

type watched struct {
	Source
	before  Fingerprint
	changed map[string]bool // the parts that have differed in any comparison
}

// Begin takes the first fingerprints. warn gets each warning as soon as it is known.
func Begin(ctx context.Context, warn func(string), sources ...Source) *Watch {
	w := &Watch{warn: warn}
	for _, s := range sources {
		before, err := s.take(ctx)
		if err == nil {
			w.sources = append(w.sources, &watched{s, before, map[string]bool{}})
		} else if ctx.Err() == nil {
			warn(s.unreadable(err))
		}
	}
	return w
}

func (s Source) take(ctx context.Context) (Fingerprint, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.Take(ctx)
}

func (s Source) unreadable(err error) string {
	return text.Printable(fmt.Sprintf("cannot check %s for changes: %v", s.Name, err))
}

// EndRun compares the fingerprints after the first run, so that the user can stop the others.
func (w *Watch) EndRun() {
	if w == nil || w.hadRun.Swap(true) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.sources {
		s.compare(w.warn) // another run may have locked a table, and End tries again
	}
}

// End compares them for the last time, also after an interruption. It returns a warning for each source that has changed,
// and for each that can no longer be read, as after a DROP DATABASE.
func (w *Watch) End() (warnings []string) {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.sources {
		if err := s.compare(w.warn); err != nil {
			w.warn(s.unreadable(err))
			warnings = append(warnings, s.unreadable(err))
		}
		if len(s.changed) > 0 {
			warnings = append(warnings, s.warning())
		}
	}
	return warnings
}

// compare warns if a further part was written, created or removed.
func (s *watched) compare(warn func(string)) error {
	now, err := s.take(context.Background())
	if err != nil {
		return err
	}
	known := len(s.changed)
	for _, parts := range []Fingerprint{s.before, now} {
		for part := range parts {
			if s.before[part] != now[part] {
				s.changed[part] = true
			}
		}
	}
	if len(s.changed) > known {
		warn(s.warning())
	}
	return nil
}

func (s *watched) warning() string {
	parts := text.JoinAnd(text.FirstFew(slices.Sorted(maps.Keys(s.changed)), maxNamed))
	return text.Printable(fmt.Sprintf("%s has changed: %s. Unless another client has done that, %s; see fencepost docs databases#without-confinement", s.Name, parts, s.Remedy))
}
