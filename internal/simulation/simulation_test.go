// Package simulation judges the verdict. Clients of every kind write records to brokers
// under fault rules, in virtual time. They know what they meant to write and what they
// know about it, and the log shows what is stored. Every verdict is compared with that.
// So are the responses of brokers that crash and of leaders that move.
//
// A history follows from its seed, except for the order of goroutines that run at the
// same instant. So a seed that failed may pass: repeat it with -count.
//
// The package holds tests only. It does not know how the verdict is drawn.
package simulation

import (
	"flag"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"
)

var (
	histories = flag.Int("histories", 0, "number of histories that each test plays, 0 for the default")
	seed      = flag.Uint64("seed", 0, "play only the history of this seed and print its records, 0 for all")
	first     = flag.Uint64("first", 1, "the first seed")
	show      = flag.Int("show", 2, "number of failures of each class that are printed in full")
)

const (
	defaultHistories = 1500
	raceHistories    = 50
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestDistinctRecords(t *testing.T) { playAll(t, defaultHistories, drawPlan) }

// TestEqualRecords plays clients that write equal records on purpose.
func TestEqualRecords(t *testing.T) { playAll(t, defaultHistories, drawEqualPlan) }

// TestEvents deletes records and topics and resets the journal while clients run.
func TestEvents(t *testing.T) { playAll(t, defaultHistories, drawEventPlan) }

func TestTransactions(t *testing.T) { playAll(t, defaultHistories, drawTransactionPlan) }

// TestMixed plays histories that combine transactions, events, timeouts and large batches.
func TestMixed(t *testing.T) { playAll(t, defaultHistories, drawMixedPlan) }

func TestEqualMixed(t *testing.T) { playAll(t, defaultHistories/2, drawEqualMixedPlan) }

// TestRareHistories plays histories in which delayed requests, timeouts and reused sequence numbers once led to a
// wrong verdict. Less than one in 5,000 is like that.
func TestRareHistories(t *testing.T) {
	var plans []plan
	add := func(draw func(seed uint64) plan, seeds ...uint64) {
		for _, s := range seeds {
			plans = append(plans, draw(s))
		}
	}
	add(drawEqualPlan, 31002239, 41018110)
	add(drawEqualTransactionPlan, 1798070495, 7720005523, 7712506, 61004739, 81004979, 200036359, 200042973, 200039155, 400032225, 700019283)
	add(drawTransactionPlan,
		30566615003, 34162717615, 34162735516, 1798044556, 900005197, 900007875, 1900016058, 2100001026, 2200016434,
		2300013610, 2400004153, 2400018289, 2600017272, 2600018661, 1798063999, 2348, 503914, 7720009452, 1798134245, 1798211909,
		31004767, 32004081, 31019375, 7715392, 51010905, 71008914, 81005804, 1798163169, 200036824, 200004309, 200044883,
		400007023, 400010268, 400015335, 600058322, 3390, 4246, 4605, 7935, 15938, 19440, 22430, 700012447, 800012646,
		900000277, 900022968, 900034133, 900038546, 900043979, 900045504, 1000003020, 1100012636)
	add(drawPlan, 51015922, 300022128)
	add(drawMixedPlan,
		3482, 7978, 11511, 17665, 28263, 32888, 33627, 51118, 65151, 74023, 708601, 718887, 729184, 9018227, 9022619,
		9015819, 1798178095, 1798180242, 1798185284, 200043272, 200006972, 500002088, 500017303,
		1798193928, 600038356, 600057362, 600052597, 1798191490, 600000966, 200024005, 400019559, 1798193043, 600010929, 2215, 9929, 11907, 8638, 18474, 800000003, 900000962)
	add(drawEqualMixedPlan, 715943, 718418, 200033166, 752877)
	for i := range plans {
		report(t, &plans[i], play(t, plans[i], nil), map[string]int{})
	}
}

// TestEqualTransactions plays clients that write equal records in transactions on purpose.
func TestEqualTransactions(t *testing.T) { playAll(t, defaultHistories, drawEqualTransactionPlan) }

// playAll plays the histories of all seeds on all processors and prints the counts.
func playAll(t *testing.T, histories int, draw func(seed uint64) plan) {
	var (
		last  atomic.Uint64 // seed that was played
		mu    sync.Mutex
		total = map[string]int{}
	)
	last.Store(*first - 1)
	end := *first + uint64(count(histories))
	if *seed != 0 {
		last.Store(*seed - 1)
		end = *seed + 1
	}
	t.Run("histories", func(t *testing.T) {
		for range runtime.GOMAXPROCS(0) {
			t.Run("worker", func(t *testing.T) {
				t.Parallel()
				for s := last.Add(1); s < end; s = last.Add(1) {
					p := draw(s)
					r := play(t, p, nil)
					mu.Lock()
					for what, n := range r.counts {
						total[what] += n
					}
					report(t, &p, r, total)
					mu.Unlock()
				}
			})
		}
	})
	for _, what := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%7d %s", total[what], what)
	}
}

// report counts the problems of a history, and prints the first few of each class.
func report(t *testing.T, p *plan, r *result, total map[string]int) {
	for _, text := range r.problems {
		class, _, _ := strings.Cut(text, ":")
		if total["ERROR "+class]++; total["ERROR "+class] > *show {
			t.Fail()
			continue
		}
		test, _, _ := strings.Cut(t.Name(), "/")
		t.Errorf("seed %d: %s\n%s\n  repeat with: go test ./internal/simulation -run '^%s$' -seed=%d", p.seed, text, p, test, p.seed)
	}
}

// count returns how many histories a test plays that usually plays so many.
func count(usual int) int {
	if *histories > 0 {
		return *histories
	}
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return raceHistories
	}
	return usual
}
