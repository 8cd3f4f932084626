package services

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// noRoom is a --parallel that leaves no room for a head start.
const noRoom = 2

func outcomesOf(s *swept) (all []string) {
	for _, c := range s.Cells {
		all = append(all, c.Name()+" "+string(c.Outcome))
	}
	return all
}

// inWorld changes the broker of each run of a service.
func inWorld(change func(*world) play.Broker) func(*sweep.Options) {
	return func(o *sweep.Options) {
		start := o.Start
		o.Start = func(l stage.Launch) (play.Broker, error) {
			b, err := start(l)
			if err != nil {
				return nil, err
			}
			return change(b.(*world)), nil
		}
	}
}

// A realCluster says that it is one once a service has started, and so lets the sweep create its usual topics before.
type realCluster struct {
	backend.Backend
	world *world
}

func (c realCluster) IsReal() bool {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	return len(c.world.services) > 0
}

func inRealCluster(w *world) play.Broker {
	s := server.Of(w)
	s.Backend = realCluster{s.Backend, w}
	return w
}

func TestHeadStart(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	unusedPort := servertest.FreePort(t)
	service := func(d design) func(*testing.T, func(*sweep.Options)) (*swept, *diary) {
		return func(t *testing.T, change func(*sweep.Options)) (*swept, *diary) {
			diary := &diary{}
			return sweepDesign(t, plain(d), func(o *sweep.Options) {
				change(o)
				diary.follow(o)
			}), diary
		}
	}
	application := func(d appDesign) func(*testing.T, func(*sweep.Options)) (*swept, *diary) {
		d.Books, d.Commits = booksRows, afterRecord
		return func(t *testing.T, change func(*sweep.Options)) (*swept, *diary) { return sweepWithDiary(t, d, change) }
	}
	for name, c := range map[string]struct {
		sweep   func(*testing.T, func(*sweep.Options)) (*swept, *diary)
		change  func(*sweep.Options)
		isEarly bool
		passes  bool
	}{
		"a correct service":     {sweep: service(design{Sink: toTable, Key: true}), isEarly: true, passes: true},
		"a wrong service":       {sweep: service(design{Sink: toTable, Key: true, Commits: beforeWork}), isEarly: true},
		"a correct application": {sweep: application(appDesign{Flow: viaOutbox, PollEvery: time.Second / 10}), isEarly: true, passes: true},
		"a wrong application":   {sweep: application(appDesign{Flow: commitThenSend}), isEarly: true},

		"a service with late work":      {sweep: service(design{Sink: toTable, Key: true, Commits: beforeWork, Works: timedBatches, BatchSize: 5, FlushAfter: 5 * time.Second})},
		"an application with late work": {sweep: application(appDesign{Flow: onlySends, RemindsOf: []int{3}, RemindAfter: 5 * time.Second}), passes: true},
		"a command of the user":         {sweep: service(design{Sink: toTable, Key: true}), change: func(o *sweep.Options) { o.Teardown = "true" }, passes: true},
		"a service that ignores SIGTERM": {
			sweep: service(design{Sink: toTable, Key: true}), change: func(o *sweep.Options) { beginWith(o, func(p *proc) { p.onTerm = func() {} }) }, passes: true,
		},
		"an application that computes while it is idle": {sweep: application(appDesign{Flow: viaOutbox, PollEvery: time.Second / 10, Spins: true}), passes: true},
		"a real cluster": {sweep: service(design{Sink: toTable, Key: true}), change: inWorld(inRealCluster), passes: true},
		"another server": {sweep: service(design{Sink: toTable, Key: true}), passes: true, change: inWorld(func(w *world) play.Broker {
			w.peers = []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:" + unusedPort)}
			return w
		})},
		"a database without a copy": {
			sweep: service(design{Sink: toTable, Key: true}), change: func(o *sweep.Options) { o.Env = []string{"AUDIT=postgres://db.invalid/audit"} }, passes: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			with := func(parallel int) (*swept, *diary) {
				return c.sweep(t, func(o *sweep.Options) {
					o.Parallel, o.Only = parallel, []string{"kill"}
					if c.change != nil {
						c.change(o)
					}
				})
			}
			got, early := with(64)
			want, usual := with(noRoom)
			if !slices.Equal(outcomesOf(got), outcomesOf(want)) || got.Passed() != c.passes {
				t.Errorf("got:\n%s\nwithout a head start:\n%s", got, want)
			}
			if early.firstNews.Before(early.firstEnd()) {
				t.Errorf("the sweep speaks of cells %v before its first run has ended", early.firstEnd().Sub(early.firstNews))
			}
			isEarly := early.firstCell.Before(early.firstEnd())
			isSame := (early.untilFirstCell() - usual.untilFirstCell()).Abs() < time.Microsecond // see round
			if isEarly != c.isEarly || isSame == c.isEarly {
				t.Errorf("%s; without a head start, %s", early, usual)
			}
			if isEarly && c.passes && len(early.starts) != len(usual.starts) { // which broken cell runs twice depends on their order
				t.Errorf("%d runs, and %d without a head start", len(early.starts), len(usual.starts))
			}
		})
	}
}

// A bug is printed when its cell has broken twice. For the first suspect, both runs begin early.
func TestHeadStartConfirmsSooner(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	s, d := sweepWithDiary(t, appDesign{Flow: commitThenSend}, func(o *sweep.Options) { o.Only = []string{"produce/before/kill"} })
	both := time.Duration(s.Cells[0].Seconds * float64(time.Second))
	if took := d.firstBug.Sub(d.firstCell); len(d.found) != 1 || !d.firstCell.Before(d.firstEnd()) || took > both/2+time.Second {
		t.Errorf("the bug is printed after %v, and its two runs take %v together:\n%s", took, both, s)
	}
}

func TestHeadStartOfList(t *testing.T) {
	t.Parallel()
	_, d := sweepWithDiary(t, appDesign{Flow: onlySends}, func(o *sweep.Options) { o.List = true })
	if len(d.starts) != len(d.plain) {
		t.Errorf("%d runs have begun, and %d are without faults", len(d.starts), len(d.plain))
	}
}

// No cell would take an early run with a shorter input, because it could not know how long to wait.
func TestHeadStartOfShorterInput(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	t.Parallel()
	with := func(parallel int) *diary {
		d := &diary{}
		sweepDesign(t, overwriting(upserts, design{readModel: readModel{IsSorted: true}}), func(o *sweep.Options) {
			o.Parallel, o.Only = parallel, []string{"late-retry", "backlog"}
			d.follow(o)
		})
		return d
	}
	early, usual := with(64), with(noRoom)
	if len(early.cells) != 2 || early.untilFirstCell() >= usual.untilFirstCell() {
		t.Fatalf("the cells are %q; %s; without a head start, %s", early.cells, early, usual)
	}
	if len(early.starts) != len(usual.starts) {
		t.Errorf("%d runs, and %d without a head start", len(early.starts), len(usual.starts))
	}
}
