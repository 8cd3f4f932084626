//go:build unix

// Command bench measures Fencepost against a baseline: a TCP server that reads the same
// requests, copies them into memory and sends prepared responses. Each server runs in a
// process of its own. CPU time and memory are read from /proc, so bench needs Linux.
//
//	go run ./bench            prints the table of docs/performance.md
//	go run ./bench -short     takes a few seconds, to see whether everything works
//	go run ./bench -against kfake    compares with kfake in place of the baseline
//	go run ./bench -against FILE     compares with another build of Fencepost
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	switch {
	case len(args) > 0 && args[0] == baselineCommand:
		return runBaseline(args[1:], out)
	case len(args) > 0 && args[0] == relayArgument:
		return runRelay(args[1], out)
	}
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	rounds := flags.Int("rounds", 9, "how often to measure each workload")
	gateway := flags.Bool("gateway", false, "measure a gateway against a plain TCP relay, with Fencepost behind both")
	short := flags.Bool("short", false, "one round with a fiftieth of the requests")
	against := flags.String("against", "", "compare with kfake, or with the Fencepost in this file, in place of the baseline")
	if err := flags.Parse(args); err != nil {
		return err
	}
	share := 1
	if *short {
		*rounds, share = 1, 50
	}
	fencepost, remove, err := buildFencepost(ctx)
	if err != nil {
		return err
	}
	defer remove()
	other, name, err := peer(ctx, *against, fencepost)
	if err != nil {
		return err
	}

	fmt.Fprintf(out, "%d rounds on %d cores, %s %s/%s\n\n", *rounds, runtime.NumCPU(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
	all, compare := workloads, func(w workload) (ours, baseline sample, err error) {
		return measureBoth(ctx, w, direct(fencepost), other)
	}
	if *gateway && *against != "" {
		return errors.New("-gateway and -against exclude each other")
	}
	if *gateway {
		all, compare = gatewayWorkloads, func(w workload) (ours, baseline sample, err error) {
			if w.inFlight == 1 {
				return measureAdded(ctx, w, fencepost)
			}
			return measureBoth(ctx, w, viaGateway(fencepost), viaRelay(fencepost))
		}
	}
	fmt.Fprintf(out, "| | Fencepost | %s | ratio | goal |\n|---|---|---|---|---|\n", name)
	for _, w := range all {
		w.requests /= share
		var ours, baseline []sample
		for range *rounds {
			s, b, err := compare(w)
			if err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
			ours, baseline = append(ours, s), append(baseline, b)
		}
		for _, m := range w.metrics {
			if *against != "" {
				m.goal = "" // the goals are about the baseline
			}
			m.print(out, w, ours, baseline)
		}
	}
	return nil
}

// A metric is a row of the table.
type metric struct {
	name  string
	value func(sample) float64
	goal  string // for the ratio of Fencepost to the baseline
}

func atLeast(ratio float64) string { return fmt.Sprintf("at least %.2f", ratio) }
func atMost(ratio float64) string  { return fmt.Sprintf("at most %.2f", ratio) }

// print writes the medians of all rounds. A ratio compares measurements of the same round,
// because a busy machine slows down both.
func (m metric) print(out io.Writer, w workload, ours, baseline []sample) {
	var a, b, ratios []float64
	for i := range ours {
		a, b = append(a, m.value(ours[i])), append(b, m.value(baseline[i]))
		ratios = append(ratios, a[i]/b[i])
	}
	fmt.Fprintf(out, "| %s: %s | %s | %s | **%.2f** (%.2f to %.2f) | %s |\n",
		w.name, m.name, threeDigits(median(a)), threeDigits(median(b)), median(ratios), slices.Min(ratios), slices.Max(ratios), m.goal)
}

func median[T cmp.Ordered](values []T) T {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[len(sorted)/2]
}

// threeDigits formats a value with three significant digits, or as a whole number from 100 on.
func threeDigits(v float64) string {
	if v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}
