// Command sweep measures how much a sweep gains from running cells at the same time, and how the comparison grows
// with the input. Run it on a quiet machine, in the root of the repository, after examples/install python shop. With -shop URL, it also
// sweeps examples/shop, with a database of its own on that PostgreSQL server. -spring needs integration/frameworks/applications spring before.
//
//	go run ./bench/sweep                  prints the figures of bench/README.md
//	go run ./bench/sweep -earlier FILE    also compares with the binary of an earlier release
//
// With -quick, it compares only the quick sweeps of the two builds.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

const python = ".cache/examples/python/bin/python3"

var (
	service = []string{
		"--input", "orders=examples/billing/orders.jsonl", "--effects", `sqlite3 {dir}/db "select order_id from ledger"`,
		"--", python, "examples/billing/python/billing.py", "{dir}/db",
	}
	oneInstance = []string{"--only", "kill", "--only", "rebalance", "--only", "sigterm", "--only", "backlog"}
	producer    = []string{"--", python, "examples/python/order_service.py", "3"}
)

var (
	rounds  = flag.Int("rounds", 3, "how often to measure each pair")
	earlier = flag.String("earlier", "", "the binary of an earlier release")
	server  = flag.String("shop", "", "the URL of a PostgreSQL server")
	spring  = flag.Bool("spring", false, "measure only the Spring Boot application; it needs -shop")
	boot    = flag.Bool("boot", false, "measure only the Spring Boot jar that examples/install billing-spring builds; it needs -shop")
	quick   = flag.Bool("quick", false, "measure only quick sweeps of the shop and of its worker; it needs -shop and -earlier")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	if (*quick || *boot) && *server == "" {
		return errors.New("-quick and -boot need -shop")
	}
	if *quick && *earlier == "" {
		return errors.New("-quick needs -earlier")
	}
	dir, err := os.MkdirTemp("", "fencepost-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := command("go", "build", "-o", dir, "./cmd/fencepost", "./integration/service"); err != nil {
		return err
	}
	t, schema := table{dir: dir, binary: filepath.Join(dir, "fencepost")}, "examples/shop/schema.sql"
	if *spring {
		schema = "integration/service/api.sql"
	} else if *boot {
		schema = "examples/billing/spring/schema.sql"
	}
	var database *url.URL
	if *server != "" || *spring {
		var drop func()
		if database, drop, err = createDatabase(*server, "shop", schema); err != nil {
			return err
		}
		defer drop()
	}
	round := func() {
		t.addServices()
		if database != nil {
			t.addShop(database)
		}
	}
	switch {
	case *spring:
		round = func() { t.addSpring(database) }
	case *boot:
		round = func() { t.addBootJar(database) }
	case *quick:
		keyless, drop, err := createDatabase(*server, "keyless", schema)
		if err != nil {
			return err
		}
		defer drop()
		t.err = command("psql", "--quiet", keyless.String(), "-c", "ALTER TABLE shipments DROP CONSTRAINT shipments_pkey")
		round = func() { t.addQuick(database, keyless) }
	}
	for range *rounds {
		round()
	}
	if t.err == nil {
		t.print(*rounds)
	}
	return t.err
}

func (t *table) addServices() {
	small, large := measureComparison(10_000, 10), measureComparison(100_000, 1)
	t.add("comparing 100,000 records, against 10,000: s", large.seconds, small.seconds)
	t.add("the same: MB allocated", large.megabytes, small.megabytes)
	m, serial := t.sweep(t.binary, 0, service), t.sweep(t.binary, 0, append([]string{"--parallel", "1"}, service...))
	t.add("sweep of the Python service, against `--parallel 1`: s", m.wall, serial.wall)
	t.add("the same, against one run without faults: s", m.wall, m.BaselineSeconds)
	t.add("the same: cells, against `--parallel 1`", float64(len(m.Cells)), float64(len(serial.Cells)))
	if *earlier == "" {
		return
	}
	old := t.sweep(*earlier, 0, service)
	t.add("sweep of the Python service, against the earlier release: s", m.wall, old.wall)
	t.add("the same: s for each cell", m.wall/float64(len(m.Cells)), old.wall/float64(len(old.Cells)))
	t.add("the same: CPU s for each cell of the service", m.cpuForEachCell(), old.cpuForEachCell())
	t.add("the same: CPU s of Fencepost itself", m.ownCPU, old.ownCPU)
	t.against("its kills, rebalance, SIGTERM and backlog", append(slices.Clone(oneInstance), service...))
	transactional := []string{"--input", "orders=examples/billing/orders.jsonl", "--", filepath.Join(t.dir, "service"), "txn", "{dir}", "new-transactional-id"}
	t.against("sweep of a service with a new transactional id at each start", transactional)
	t.against("sweep of the Python producer", producer)
}

func (t *table) addShop(database *url.URL) {
	flags := shopFlags(database, "examples/shop/orders.http", "")
	m := t.sweep(t.binary, 0, flags)
	t.add("sweep of the Python application, against one run without faults: s", m.wall, m.BaselineSeconds)
	t.addShareOfQuick(flags, m)
	if *earlier != "" {
		t.compare("the Python application, against the earlier release", m, t.sweep(*earlier, 0, flags))
	}
}

func (t *table) addSpring(database *url.URL) {
	flags, err := springFlags(database, t.dir)
	t.err = cmp.Or(t.err, err)
	m := t.sweep(t.binary, 0, flags)
	if *earlier != "" {
		t.compare("the Spring Boot application, against the earlier release", m, t.sweep(*earlier, 0, flags))
	} else {
		t.compare("the Spring Boot application, against `--plain-starts`", m, t.sweep(t.binary, 0, append(flags, "--plain-starts")))
	}
	t.addShareOfQuick(flags, m)
}

func (t *table) compare(name string, a, b measured) {
	t.add(name+": s", a.wall, b.wall)
	t.add("the same: cells", float64(len(a.Cells)), float64(len(b.Cells)))
	t.add("the same: s until the first cell", a.firstCell, b.firstCell)
	t.add("the same: CPU s for each cell", a.cpuForEachCell(), b.cpuForEachCell())
}

// addShareOfQuick compares a quick sweep with a whole one.
func (t *table) addShareOfQuick(flags []string, whole measured) {
	quick := t.sweep(t.binary, 0, append(flags, "--quick"))
	t.add("the same with `--quick`: s", quick.wall, whole.wall)
	t.add("the same with `--quick`: cells", float64(len(quick.Cells)), float64(len(whole.Cells)))
	t.add("the same with `--quick`: CPU s", quick.cpu, whole.cpu)
}

// A table collects pairs of measurements.
type table struct {
	dir, binary string

	names []string
	pairs map[string][][2]float64
	err   error // the first
}

func (t *table) add(name string, a, b float64) {
	if t.pairs == nil {
		t.pairs = make(map[string][][2]float64)
	}
	if t.pairs[name] == nil {
		t.names = append(t.names, name)
	}
	t.pairs[name] = append(t.pairs[name], [2]float64{a, b})
}

// against measures a sweep with two builds.
func (t *table) against(name string, args []string) {
	t.add(name+", against the earlier release: s", t.sweep(t.binary, 0, args).wall, t.sweep(*earlier, 0, args).wall)
}

// print prints the pair with the median ratio of each row.
func (t *table) print(rounds int) {
	fmt.Printf("%d rounds on %d cores\n\n| | | against | ratio |\n|---|---|---|---|\n", rounds, runtime.NumCPU())
	ratio := func(p [2]float64) float64 { return p[0] / p[1] }
	for _, name := range t.names {
		pairs := t.pairs[name]
		slices.SortFunc(pairs, func(a, b [2]float64) int { return cmp.Compare(ratio(a), ratio(b)) })
		median := pairs[len(pairs)/2]
		fmt.Printf("| %s | %.3g | %.3g | **%.2f** (%.2f to %.2f) |\n", name, median[0], median[1], ratio(median), ratio(pairs[0]), ratio(pairs[len(pairs)-1]))
	}
}

func (t *table) sweep(binary string, code int, args []string) (m measured) {
	if t.err == nil {
		m, t.err = measure(t.dir, binary, code, args)
	}
	return m
}

type cost struct{ seconds, megabytes float64 }

// measureComparison indexes n orders, compares two runs without faults, and then one with a loss. It returns the mean of some repetitions.
func measureComparison(n, repetitions int) cost {
	input, outputs := make([]compare.Input, n), make([]compare.Record, n)
	for i := range n {
		input[i].Value = fmt.Appendf(nil, `{"id": "o-%06d", "customer": "c-%d", "cents": %d}`, i, i%997, i*7%10_000)
		outputs[i].Value = fmt.Appendf(nil, `{"invoice": "%08x-5f1c-4b7e-9a31-%012x", "order": "o-%06d", "number": %d}`, int64(i)*40503, int64(i)*2654435761, i, i)
	}
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	began := time.Now()
	for range repetitions {
		run := compare.Run{"invoices": outputs}
		reference, err := compare.NewReference(compare.Rules{Input: compare.NewIndex(input)}, run, run)
		if err != nil || len(reference.Compare(compare.Run{"invoices": outputs[1:]})) != 1 {
			log.Fatalf("the comparison does not find the loss: %v", err)
		}
	}
	seconds := time.Since(began).Seconds()
	runtime.ReadMemStats(&after)
	return cost{seconds / float64(repetitions), float64(after.TotalAlloc-before.TotalAlloc) / 1e6 / float64(repetitions)}
}
