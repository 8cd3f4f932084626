package dependency

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file drops the copies of sweeps that were killed.
//
// A sweep marks its copies with a session at the server, so a sweep on any machine sees the mark, and the mark ends with the process.
// A live sweep also loses its mark when the server restarts or ends the session. It then marks its copies again, and so a copy counts as
// abandoned only if it lacks the mark twice, with abandonedAfter between. A sweep that is suspended or cut off for that time loses its copies.

const (
	markInterval   = 500 * time.Millisecond
	abandonedAfter = 6 * markInterval
)

// keepMarked marks the copies of a database until stop is called.
func keepMarked(source database.Database) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for sleep(ctx, markInterval) {
			source.Mark(ctx) // the runs report a server that is down
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// sleep reports whether the whole time has passed.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// dropLeftovers only warns if it fails, because this sweep does not need those databases.
func (s *Server) dropLeftovers(ctx context.Context, source database.Database) {
	left := s.findLeftovers(ctx, source)
	for i, name := range left {
		if err := source.DropLeftover(ctx, name); err != nil {
			s.warnings.add("left", fmt.Sprintf("cannot drop the copies that a killed sweep has left: %v. To drop them: %s", err, source.DropCommand(left[i:])))
			return
		}
	}
	if len(left) > 0 {
		s.warnings.add("left", fmt.Sprintf("dropped %s that a killed sweep has left", text.Plural(len(left), "database")))
	}
}

func (s *Server) findLeftovers(ctx context.Context, source database.Database) []string {
	isUsers := func(name string) bool { // the user may keep a copy, and name it in a URL
		return !database.IsCopy(name) || name == source.Name() || slices.Contains(s.options.Databases, name)
	}
	first, _ := source.Unmarked(ctx)
	first = slices.DeleteFunc(first, isUsers)
	if len(first) == 0 || !sleep(ctx, abandonedAfter) {
		return nil
	}
	second, _ := source.Unmarked(ctx)
	return slices.DeleteFunc(first, func(name string) bool { return !slices.Contains(second, name) })
}
