//go:build unix

// Command bench measures Fencepost against a baseline: a TCP server that reads the same
// requests, copies them into memory and sends prepared responses. Each server runs in a
// process of its own. bench needs Linux to read their CPU time and memory.
//
//	go run ./bench            prints the first tables of bench/README.md
//	go run ./bench -short     takes a few seconds, to see whether everything works
//	go run ./bench -only "small test"    compares only a whole small test with kfake
//	go run ./bench -only "in a suite"    compares only a send under --drop-acks with one without
//	go run ./bench -against kfake    compares with kfake in place of the baseline
//	go run ./bench -against FILE     compares with another build of Fencepost
//	go run ./bench -data             compares --data with memory, and with kfake's DataDir
//	go run ./bench -growth           compares the CPU time of small jobs with that of ten times the work
//	go run ./bench -build FILE       measures this build in place of the source
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// options has the flags of the command.
type options struct {
	rounds                int
	share                 int // each workload has its requests divided by this number
	build, only, against  string
	gateway, data, growth bool
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.IntVar(&o.rounds, "rounds", 11, "how often to measure each workload, each time with new servers")
	flags.StringVar(&o.build, "build", "", "measure the Fencepost in this file, and build none")
	flags.StringVar(&o.only, "only", "", "measure only the workloads with this text in their name")
	flags.BoolVar(&o.gateway, "gateway", false, "measure a gateway against a plain TCP relay, with Fencepost behind both")
	flags.BoolVar(&o.data, "data", false, "measure Fencepost with --data against Fencepost in memory, and against kfake with DataDir")
	flags.BoolVar(&o.growth, "growth", false, "measure how the CPU time of some jobs grows with ten times the work")
	short := flags.Bool("short", false, "one round with a fiftieth of the requests")
	flags.StringVar(&o.against, "against", "", "compare with kfake, or with the Fencepost in this file, in place of the baseline")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if o.rounds < 1 {
		return o, fmt.Errorf("invalid -rounds %d: want 1 or more", o.rounds)
	}
	choosesTables := o.gateway || o.data || o.against+o.only != ""
	if o.growth && choosesTables {
		return o, errors.New("-growth excludes -gateway, -data, -against and -only")
	}
	o.share = 1
	if *short {
		o.rounds, o.share = 1, 50
	}
	return o, nil
}

func run(ctx context.Context, args []string, out io.Writer) error {
	switch {
	case len(args) > 0 && args[0] == baselineCommand:
		return runBaseline(args[1:], out)
	case len(args) > 0 && args[0] == relayArgument:
		return runRelay(args[1], out)
	}
	o, err := parseOptions(args)
	if err != nil {
		return err
	}
	fencepost, remove, err := buildFencepost(ctx, o.build)
	if err != nil {
		return err
	}
	defer remove()
	if o.growth {
		printMachine(out, o.rounds)
		return printGrowth(ctx, out, fencepost, o.rounds, o.share)
	}
	return o.printTables(ctx, out, fencepost)
}

// printTables measures and prints the tables that the flags ask for.
func (o options) printTables(ctx context.Context, out io.Writer, fencepost []string) error {
	tables, err := chooseTables(ctx, fencepost, o.against, o.gateway, o.data)
	if err != nil {
		return err
	}
	for i := range tables {
		tables[i].workloads = slices.DeleteFunc(slices.Clone(tables[i].workloads), func(w workload) bool { return !strings.Contains(w.name, o.only) })
	}
	tables = slices.DeleteFunc(tables, func(t table) bool { return len(t.workloads) == 0 })
	isDefault := !o.gateway && !o.data && o.against+o.build == ""
	hasSmallTest := isDefault && strings.Contains(smallTestName, o.only) // it is built from the source, and always compared with kfake
	hasSuiteSend := isDefault && strings.Contains(suiteSendName, o.only)
	if len(tables) == 0 && !hasSmallTest && !hasSuiteSend {
		return fmt.Errorf("no workload has %q in its name", o.only)
	}

	printMachine(out, o.rounds)
	for _, t := range tables {
		fmt.Fprint(out, tableHead(t.names[0], t.names[1]))
		for _, w := range t.workloads {
			if err := o.printWorkload(ctx, out, w, t.starters, fencepost); err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
		}
	}
	if hasSuiteSend {
		if err := printSuiteSend(ctx, out, fencepost, o.rounds, o.share); err != nil {
			return fmt.Errorf("%s: %w", suiteSendName, err)
		}
	}
	if hasSmallTest {
		return printSmallTest(ctx, out, filepath.Dir(fencepost[0]), o.rounds, o.share)
	}
	return nil
}

// printWorkload measures all rounds of a workload, and prints a row for each metric.
func (o options) printWorkload(ctx context.Context, out io.Writer, w workload, starters [2]starter, fencepost []string) (err error) {
	w.requests /= o.share
	ours, baseline := make([]sample, o.rounds), make([]sample, o.rounds)
	for n := range o.rounds {
		if o.gateway && w.inFlight == 1 {
			ours[n], baseline[n], err = measureAdded(ctx, w, fencepost)
		} else {
			ours[n], baseline[n], err = measureRound(ctx, w, starters, n)
		}
		if err != nil {
			return err
		}
	}
	for _, m := range w.metrics {
		if o.against != "" && !w.single {
			m.goal = goal{} // the other goals are about the baseline
		}
		m.print(out, w, ours, baseline)
	}
	return nil
}

func tableHead(ours, other string) string {
	return fmt.Sprintf("\n| | %s | %s | ratio | goal |\n|---|---|---|---|---|\n", ours, other)
}

func printMachine(out io.Writer, rounds int) {
	fmt.Fprintf(out, "%d rounds on %d cores of %s, %s %s/%s\n", rounds, runtime.NumCPU(), processor(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// A table compares Fencepost, which comes first, with another server.
type table struct {
	names     [2]string
	starters  [2]starter
	workloads []workload
}

// chooseTables returns the tables that the flags ask for.
func chooseTables(ctx context.Context, fencepost []string, against string, gateway, data bool) ([]table, error) {
	switch {
	case gateway && against != "":
		return nil, errors.New("-gateway and -against exclude each other")
	case data && (gateway || against != ""):
		return nil, errors.New("-data excludes -gateway and -against")
	case data:
		return dataTables(ctx, fencepost)
	case gateway:
		return []table{{[2]string{"Fencepost", "baseline"}, [2]starter{viaGateway(fencepost), viaRelay(fencepost)}, gatewayWorkloads}}, nil
	}
	other, name, err := peer(ctx, against, fencepost)
	all := []table{{[2]string{"Fencepost", name}, [2]starter{direct(fencepost), other}, workloads}}
	if against == "" {
		return all, err // the baseline has no groups
	}
	inGroup := withGroup(direct(fencepost))
	return append(all,
		table{[2]string{"Fencepost", name}, [2]starter{inGroup, withGroup(other)}, groupWorkloads(goal{})},
		table{[2]string{"with the group", "without"}, [2]starter{inGroup, direct(fencepost)}, groupWorkloads(atLeast(0.9))},
	), err
}

func withGroup(start starter) starter {
	return func(ctx context.Context, w workload) (*server, error) {
		s, err := start(ctx, w)
		if err == nil {
			s.hasGroup = true
		}
		return s, err
	}
}

// measureRound measures Fencepost and the other server. In every second round the other one starts first, and has the first turn.
func measureRound(ctx context.Context, w workload, starters [2]starter, round int) (ours, other sample, err error) {
	first := round % 2
	samples, err := measureBoth(ctx, w, [2]starter{starters[first], starters[1-first]})
	return samples[first], samples[1-first], err
}

// A metric is a row of the table.
type metric struct {
	name  string
	value func(sample) float64
	goal  goal
}

// A goal is a bound for the ratio of Fencepost to the baseline. The zero value is no goal.
type goal struct{ least, most float64 }

func atLeast(ratio float64) goal { return goal{least: ratio} }
func atMost(ratio float64) goal  { return goal{most: ratio} }

// judge describes the goal, and says if a ratio misses it as it is printed.
func (g goal) judge(ratio float64) (text string) {
	ratio = math.Round(ratio*100) / 100
	switch {
	case g.least > 0:
		text = fmt.Sprintf("at least %.2f", g.least)
	case g.most > 0:
		text = fmt.Sprintf("at most %.2f", g.most)
	}
	if ratio < g.least || g.most > 0 && ratio > g.most {
		text += ": **missed**"
	}
	return text
}

// ratioCells returns the cells "ratio" and "goal" of a row. a and b have a value for each round. A ratio compares
// measurements of the same round, because a busy machine slows down both.
func (g goal) ratioCells(a, b []float64) string {
	ratios := make([]float64, len(a))
	for i := range a {
		ratios[i] = a[i] / b[i]
	}
	return fmt.Sprintf("**%.2f** (%.2f to %.2f) | %s", median(ratios), slices.Min(ratios), slices.Max(ratios), g.judge(median(ratios)))
}

// print writes the medians of all rounds.
func (m metric) print(out io.Writer, w workload, ours, baseline []sample) {
	var a, b []float64
	for i := range ours {
		a, b = append(a, m.value(ours[i])), append(b, m.value(baseline[i]))
	}
	m.goal.printRow(out, w.name+": "+m.name, a, b)
}

// printRow writes a row with the medians of a and b, which have a value for each round.
func (g goal) printRow(out io.Writer, name string, a, b []float64) {
	fmt.Fprintf(out, "| %s | %s | %s | %s |\n", name, threeDigits(median(a)), threeDigits(median(b)), g.ratioCells(a, b))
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
