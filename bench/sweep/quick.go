package main

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file compares the quick sweeps of two builds.

const (
	records                   = 48
	fewRequests, manyRequests = 3, 30
)

// order returns the body of a request to the shop, which is also its event.
func order(n int) string { return fmt.Sprintf(`{"ref": "o-%02d", "cents": %d}`, n+1, 1000+37*n) }

// writeOrders writes some orders to a new file, each in a format.
func (t *table) writeOrders(name, format string, count int) (path string) {
	var all strings.Builder
	for n := range count {
		fmt.Fprintf(&all, format, order(n))
	}
	path = filepath.Join(t.dir, name)
	t.err = cmp.Or(t.err, os.WriteFile(path, []byte(all.String()), 0o600))
	return path
}

// addQuick sweeps the shop, and its worker alone. keyless is a database in which the worker ships a repeated order twice.
func (t *table) addQuick(database, keyless *url.URL) {
	input := t.writeOrders("orders.jsonl", "%s\n", records)
	worker := func(database *url.URL) []string {
		return []string{"--input", "orders=" + input, "--dependency", "DATABASE_URL=" + database.String(), "--", "sh", "-c", markCell + "exec " + shopPython + "worker.py"}
	}
	t.compareQuick("the worker", 0, worker(database))
	t.compareQuick("the wrong worker", 1, worker(keyless))

	const request = "###\nPOST http://127.0.0.1:{port:web}/orders\nContent-Type: application/json\n\n%s\n\n"
	few, many := t.writeOrders("few.http", request, fewRequests), t.writeOrders("many.http", request, manyRequests)
	short, oldShort := t.compareQuick("the shop", 0, shopFlags(database, few, ""))
	t.compareQuick("the wrong shop", 1, shopFlags(database, few, "--wrong"))
	long, oldLong := t.compareQuick(fmt.Sprintf("the shop with %d requests", manyRequests), 0, shopFlags(database, many, ""))
	const further = manyRequests - fewRequests
	t.add("the shop: s for each further request", (long.wall-short.wall)/further, (oldLong.wall-oldShort.wall)/further)
}

// compareQuick measures a sweep that has to end with an exit code.
func (t *table) compareQuick(name string, code int, flags []string) (m, old measured) {
	flags = slices.Concat([]string{"--quick"}, flags)
	m, old = t.sweep(t.binary, code, flags), t.sweep(*earlier, code, flags)
	if code == 0 {
		t.add(name+": s until the first cell starts", m.firstCell, old.firstCell)
	} else {
		t.add(name+": s until the first bug is printed", m.firstBug, old.firstBug)
	}
	t.add(name+": s", m.wall, old.wall)
	t.add(name+": cells", float64(len(m.Cells)), float64(len(old.Cells)))
	return m, old
}
