package dependency

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// leaksTimeout bounds the last look at a clone.
const leaksTimeout = 10 * time.Second

// An outside records what the runs of a sweep do, or try to do, outside their clones.
type outside struct {
	notes        noteList
	hasOwnServer bool // each run has one, so nothing stays

	mu    sync.Mutex
	first database.Shared // remembers the server as it was before the first run
}

func (o *outside) watch(ctx context.Context, source database.Database, isOfRun bool) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	shared, ok := source.(database.Shared)
	if !ok || o.first != nil || o.hasOwnServer {
		return nil
	}
	err := shared.RememberShared(ctx, isOfRun)
	if err == nil {
		o.first = shared
	}
	return err
}

// Outside returns a note for each way in which the runs have acted outside their clones, or have tried to. Call it after the last run.
func (s *Server) Outside(ctx context.Context) []string {
	o := s.outside
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.first == nil {
		return o.notes.list()
	}
	changes, err := o.first.SharedChanges(ctx)
	s.warnUnlessSeen(err)
	if len(changes) > 0 {
		note := "during the sweep, " + database.ListNames(changes) + ". That stays, because it belongs to your server and to no copy"
		if slices.ContainsFunc(changes, func(change string) bool { return strings.HasPrefix(change, "role ") }) {
			note += ". All runs share the roles, so let a migration accept one that exists"
		}
		o.notes.add("shared", note)
	}
	return o.notes.list()
}

func (s *Server) warnUnlessSeen(err error) {
	if err != nil {
		s.warnings.add("unseen", fmt.Sprintf("the sweep cannot see whether the roles and settings of your server change: %v", err))
	}
}

// Protect keeps writes away from the foreign tables that were created past the proxy.
func (p *Proxy) Protect(ctx context.Context) error {
	if h, ok := p.handler.(*databaseHandler); ok {
		if err := h.protect(ctx); err != nil {
			return fmt.Errorf("%s: %w", p.name(), err)
		}
	}
	return nil
}

func (h *databaseHandler) protect(ctx context.Context) error {
	leaky, ok := h.Clone.(database.Leaky)
	if !ok {
		return nil
	}
	if err := leaky.Protect(ctx); err != nil {
		return err
	}
	h.proxy.noteOutside(leaky.Leaks(ctx)...)
	return nil
}

// noteLeaks looks at a clone whose run has ended, because the program may have created an object such as a foreign table.
func (h *databaseHandler) noteLeaks() {
	ctx, cancel := context.WithTimeout(context.Background(), leaksTimeout)
	defer cancel()
	if leaky, ok := h.Clone.(database.Leaky); ok {
		h.proxy.noteOutside(leaky.Leaks(ctx)...)
	}
}

func (p *Proxy) noteOutside(sentences ...string) {
	for _, s := range sentences {
		p.server.outside.notes.add(s, s)
	}
}
