package services

import (
	"fmt"
	"net/netip"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A census counts the runs that are alive.
type census struct {
	mu          sync.Mutex
	alive, most int
}

func (c *census) add(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alive += n
	c.most = max(c.most, c.alive)
}

func (c *census) follow(o *sweep.Options) {
	start := o.Start
	o.Start = func(l stage.Launch) (play.Broker, error) {
		b, err := start(l)
		if err == nil {
			c.add(1)
			b.(interface{ base() *world }).base().onClose = func() { c.add(-1) }
		}
		return b, err
	}
}

// Both programs are wrong, so their cells ask for second runs and controls.
func TestRunsAtATime(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, sweepWith := range map[string]func(*testing.T, func(*sweep.Options)) *swept{
		"service": func(t *testing.T, change func(*sweep.Options)) *swept {
			return sweepDesign(t, overwriting(upserts, design{Commits: beforeWork}), change)
		},
		"application": func(t *testing.T, change func(*sweep.Options)) *swept {
			s, _ := sweepWithDiary(t, appDesign{Flow: commitThenSend}, change)
			return s
		},
	} {
		for _, parallel := range []int{1, 2, 4} {
			t.Run(fmt.Sprint(name, " ", parallel), func(t *testing.T) {
				t.Parallel()
				var c census
				s := sweepWith(t, func(o *sweep.Options) {
					o.Parallel, o.Only = parallel, []string{"kill"}
					c.follow(o)
				})
				if c.most != parallel || c.alive != 0 || s.Broken == 0 {
					t.Errorf("%d runs were alive at a time, and %d are left:\n%s", c.most, c.alive, s)
				}
			})
		}
	}
}

// Each run of a sweep gets the fatal error in turn.
func TestRunsEndAtFatalError(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	fatal := dependency.PastProxyError("STORE", netip.MustParseAddrPort("127.0.0.1:5432"))
	for failing := 1; ; failing++ {
		runs, hasExperiment := 0, false
		s := sweepDesign(t, withMemory(1, string(keepsWindow), true), func(o *sweep.Options) {
			o.Parallel, o.Only = 1, []string{"sigterm"}
			o.Experimented = func(*recording.Recording) { hasExperiment = true }
			start := o.Start
			o.Start = func(l stage.Launch) (play.Broker, error) {
				runs++
				if runs == failing {
					return nil, fatal
				}
				return start(l)
			}
		})
		if runs < failing {
			if !hasExperiment {
				t.Errorf("none of the %d runs is an experiment:\n%s", runs, s)
			}
			return
		}
		if s.Error != fatal.Error() || runs != failing {
			t.Errorf("run %d has failed, but the sweep has ended after run %d with the error %q", failing, runs, s.Error)
		}
	}
}
