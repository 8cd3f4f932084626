// Package histories runs random histories: Kafka clients produce, retry, read, delete records
// and crash while fault rules drop requests and responses. Time is virtual. Afterwards the
// responses that the clients got are compared with the log.
//
// A seed decides what the clients do, the fault rules, and when connections break. It does not
// decide the order of goroutines that could run at the same time, so a seed that failed may
// pass the next time. Repeat it with -count=50 before you believe that a bug is fixed.
//
// Package simulation runs similar histories to check the verdict.
package histories

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const (
	defaultHistories   = 200
	maxFailures        = 3   // then a test ends
	maxProblems        = 12  // printed for each history
	seededBugHistories = 200 // that may be needed to find a seeded bug
)

func TestMain(m *testing.M) { simtest.Main(m) }

// forEachSeed runs a history for each seed, and prints its problems with the command that repeats it.
func forEachSeed(t *testing.T, run func(t *testing.T, seed uint64) (problems []string, plan string)) {
	var failed atomic.Int32
	simtest.Each(t, simtest.LongSeeds(defaultHistories, tier.Full, simtest.Range{First: 1, Count: 10000}), func(t *testing.T, seed uint64) bool {
		problems, plan := run(t, seed)
		if len(problems) == 0 {
			return failed.Load() < maxFailures
		}
		t.Errorf("%d problems. Repeat this history with\n%s\n%s\n  %s", len(problems), simtest.Command(t, seed), plan,
			strings.Join(problems[:min(len(problems), maxProblems)], "\n  "))
		return failed.Add(1) < maxFailures
	})
}

// problems collects what is wrong in a history. All goroutines may use it.
type problems struct {
	mu   sync.Mutex
	list []string
}

func (p *problems) addProblem(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.list = append(p.list, fmt.Sprintf(format, args...))
}

func (p *problems) all() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.list
}
