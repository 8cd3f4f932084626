package servertest

import (
	"fmt"
	"sync"
	"testing"
)

// A SharedPostgres is one PostgreSQL for all tests of a package. TestMain has to call Stop.
type SharedPostgres struct {
	mu       sync.Mutex
	server   *Postgres
	cleanups []func()
}

// Get returns the server. The first call starts it.
func (s *SharedPostgres) Get(t testing.TB) *Postgres {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server == nil {
		s.server = StartPostgres(untilStop{t, s})
	}
	return s.server
}

// untilStop is a test whose cleanups wait for Stop.
type untilStop struct {
	testing.TB
	shared *SharedPostgres
}

func (t untilStop) Cleanup(f func()) { t.shared.cleanups = append(t.shared.cleanups, f) }

// Stop stops the server. It returns an error if a sweep has left a database there.
func (s *SharedPostgres) Stop() error {
	for _, cleanup := range s.cleanups {
		defer cleanup()
	}
	if s.server == nil {
		return nil
	}
	left, err := Query(s.server.URL(Admin, "postgres"), listCopies)
	if len(left) > 0 {
		return fmt.Errorf("the shared PostgreSQL still has the databases %q", left)
	}
	return err
}
