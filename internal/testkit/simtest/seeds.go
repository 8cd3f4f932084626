package simtest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/goleak"
)

var (
	histories = flag.Int("histories", 0, "number of histories of each test, 0 for as many as take a few seconds")
	first     = flag.Uint64("first", 1, "the first seed")
	only      = flag.Uint64("seed", 0, "play only the history of this seed, 0 for all")
)

// Main runs the tests of a package, and fails if goroutines are left.
func Main(m *testing.M) {
	wire.OverwriteRequests.Store(true)
	debug.SetGCPercent(800) // the heap is small, and each connection allocates buffers
	goleak.VerifyTestMain(m)
}

// OneSeed reports whether a single history was asked for.
func OneSeed() bool { return *only != 0 }

// FirstSeed returns the seed that tests begin with.
func FirstSeed() uint64 {
	if OneSeed() {
		return *only
	}
	return *first
}

// A Range has consecutive seeds.
type Range struct {
	First uint64
	Count int
}

// Seeds returns the seeds of a test that plays so many in .ci/run, unless flags choose others.
func Seeds(usual int) Range {
	switch {
	case OneSeed():
		return Range{*only, 1}
	case *histories > 0:
		return Range{*first, *histories}
	case fixture.RaceEnabled():
		return Range{*first, usual / 10}
	case !tier.Runs(tier.EndToEnd):
		return Range{*first, usual / 6}
	}
	return Range{*first, usual}
}

// LongSeeds is Seeds for a test that plays a long range in one tier. A later tier does not repeat that range.
func LongSeeds(usual int, in tier.Tier, long Range) Range {
	hasFlags := OneSeed() || *histories > 0 || *first != 1
	if hasFlags || fixture.RaceEnabled() || tier.Chosen() != in {
		return Seeds(usual)
	}
	return long
}

// Each calls play with each seed, on all processors, until it returns false.
func Each(t *testing.T, seeds Range, play func(t *testing.T, seed uint64) (more bool)) {
	var played atomic.Uint64
	one := func(t *testing.T, seed uint64) bool {
		defer func() {
			if p := recover(); p != nil {
				fmt.Fprintf(os.Stderr, "this history panicked: %s\n", Command(t, seed))
				panic(p)
			}
		}()
		return play(t, seed)
	}
	t.Run("histories", func(t *testing.T) {
		for range runtime.GOMAXPROCS(0) {
			t.Run("worker", func(t *testing.T) {
				t.Parallel()
				for n := played.Add(1); n <= uint64(seeds.Count) && one(t, seeds.First+n-1); {
					n = played.Add(1)
				}
			})
		}
	})
}

// Command returns the command that repeats the history of a seed.
func Command(t *testing.T, seed uint64) string {
	test, _, _ := strings.Cut(t.Name(), "/")
	return fmt.Sprintf("FENCEPOST_TESTS=e2e go test ./internal/testkit/%s -run '^%s$' -seed=%d", strings.TrimSuffix(filepath.Base(os.Args[0]), ".test"), test, seed)
}

// OneOf returns a random element.
func OneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// Settings lists the fields of a plan that are set, except for lists.
func Settings(plan any) string { return settings(reflect.ValueOf(plan)) }

func settings(of reflect.Value) (text string) {
	for field, v := range of.Fields() {
		switch {
		case v.IsZero() || v.Kind() == reflect.Slice:
		case field.Anonymous:
			text += settings(v)
		case v.Kind() == reflect.Bool:
			text += " " + field.Name
		case v.Type() == reflect.TypeFor[time.Duration]():
			text += fmt.Sprintf(" %s=%v", field.Name, time.Duration(v.Int()))
		default:
			text += fmt.Sprintf(" %s=%v", field.Name, v)
		}
	}
	return text
}
