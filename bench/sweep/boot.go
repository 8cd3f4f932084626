package main

import (
	"net/url"
	"slices"
)

// addBootJar compares two builds on examples/billing/spring. Its wrong version has Kafka's default offset reset, and so skips a backlog.
func (t *table) addBootJar(database *url.URL) {
	flags := []string{
		"--input", "orders=examples/billing/orders.jsonl", "--topic", "orders-dlt", "--dependency", springDatasource(database),
		"--", "java", "-jar", "examples/billing/spring/target/billing.jar",
	}
	t.compare("the whole sweep", t.sweep(t.binary, 0, flags), t.sweep(*earlier, 0, flags))
	t.compareQuick("the quick sweep", 0, flags)
	wrong := slices.Concat([]string{"--fail-fast"}, flags, []string{"--spring.kafka.consumer.auto-offset-reset=latest"})
	t.add("the wrong version: s until the first bug is printed", t.sweep(t.binary, 1, wrong).firstBug, t.sweep(*earlier, 1, wrong).firstBug)
}
