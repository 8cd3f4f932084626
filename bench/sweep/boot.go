package main

import (
	"net/url"
	"slices"
)

// addBootJar compares quick sweeps of examples/billing/spring with and without --plain-starts.
// Its wrong version has Kafka's default offset reset, and so skips a backlog.
func (t *table) addBootJar(database *url.URL) {
	flags := []string{
		"--quick", "--input", "orders=examples/billing/orders.jsonl", "--topic", "orders-dlt", "--dependency", springDatasource(database),
		"--", "java", "-jar", "examples/billing/spring/target/billing.jar",
	}
	plain := func(flags []string) []string { return slices.Concat([]string{"--plain-starts"}, flags) }
	t.compare("the quick sweep, against `--plain-starts`", t.sweep(t.binary, 0, flags), t.sweep(t.binary, 0, plain(flags)))
	wrong := slices.Concat([]string{"--fail-fast"}, flags, []string{"--spring.kafka.consumer.auto-offset-reset=latest"})
	t.add("the wrong version: s until the first bug is printed", t.sweep(t.binary, 1, wrong).firstBug, t.sweep(t.binary, 1, plain(wrong)).firstBug)
}
