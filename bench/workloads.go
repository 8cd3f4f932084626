//go:build unix

package main

import "time"

// A workload is what clients do in one measurement: two connections that produce batches
// to a partition each.
type workload struct {
	name     string
	records  int           // per batch
	size     int           // of a record, in bytes
	inFlight int           // requests per connection
	requests int           // per connection
	retain   int           // retention.bytes, 0 to keep everything
	delay    time.Duration // of each request to Fencepost; with a gateway, from the gateway to Fencepost
	fetch    bool
	single   bool // each Fetch gets one batch
	restart  bool // kill the server at the end, and start it again
	metrics  []metric
}

var workloads = []workload{
	{name: "100 records of 1 kB per batch", records: 100, size: 1000, inFlight: 5, requests: 3_000, fetch: true, metrics: []metric{
		{"produce, MB/s", sample.produceRate, atLeast(0.9)},
		{"produce, CPU µs per batch", sample.cpuPerBatch, atMost(1.25)},
		{"fetch, MB/s", sample.fetchRate, atLeast(0.95)},
		{"fetch, CPU µs per batch", sample.fetchCPUPerBatch, goal{}},
		{"memory, MB", sample.memoryMB, atMost(1.2)},
	}},
	{name: "the same with retention.bytes=64 MiB", records: 100, size: 1000, inFlight: 5, requests: 6_000, retain: 64 << 20, metrics: []metric{
		{"produce, MB/s", sample.produceRate, atLeast(0.7)},
		{"memory, MB", sample.memoryMB, atMost(1.5)},
	}},
	{name: "1 record of 100 B per batch", records: 1, size: 100, inFlight: 5, requests: 20_000, metrics: []metric{
		{"produce, batches/s", sample.batchRate, atLeast(0.9)},
		{"produce, CPU µs per batch", sample.cpuPerBatch, atMost(1.25)},
	}},
	{name: "the same with one request in flight", records: 1, size: 100, inFlight: 1, requests: 6_000, metrics: []metric{
		{"median latency, µs", sample.latencyMicros, atMost(1.15)},
		{"CPU µs per request", sample.cpuPerBatch, goal{}},
	}},
}

// groupWorkloads have the smallest responses, because the verdict's work for a group is the same for each Fetch.
func groupWorkloads(rate goal) []workload {
	return []workload{{name: "1 record of 100 B per Fetch of a group", records: 1, size: 100, inFlight: 5, requests: 10_000, fetch: true, single: true, metrics: []metric{
		{"fetch, MB/s", sample.fetchRate, rate},
		{"fetch, CPU µs per batch", sample.fetchCPUPerBatch, goal{}},
	}}}
}

// dataWorkloads compare the throughput of --data with that of another server.
func dataWorkloads(throughput goal) []workload {
	return []workload{
		{name: "100 records of 1 kB per batch", records: 100, size: 1000, inFlight: 5, requests: 3_000, metrics: []metric{
			{"produce, MB/s", sample.produceRate, throughput},
		}},
		{name: "1 record of 100 B per batch", records: 1, size: 100, inFlight: 5, requests: 20_000, metrics: []metric{
			{"produce, batches/s", sample.batchRate, throughput},
		}},
	}
}

var restartWorkload = workload{name: "1 GB in the folder", records: 100, size: 1000, inFlight: 5, requests: 5_000, restart: true, metrics: []metric{
	{"start after `kill -9`, s", sample.startSeconds, atMost(1)},
}}

// gatewayWorkloads compare a gateway with a plain TCP relay.
var gatewayWorkloads = []workload{
	{name: "100 records of 1 kB per batch", records: 100, size: 1000, inFlight: 5, requests: 3_000, fetch: true, metrics: []metric{
		{"produce, MB/s", sample.produceRate, atLeast(0.8)},
		{"produce, CPU µs per batch", sample.cpuPerBatch, atMost(2)},
		{"fetch, MB/s", sample.fetchRate, atLeast(0.8)},
	}},
	{name: "1 record of 100 B per batch", records: 1, size: 100, inFlight: 5, requests: 20_000, metrics: []metric{
		{"produce, batches/s", sample.batchRate, atLeast(0.8)},
		{"produce, CPU µs per batch", sample.cpuPerBatch, atMost(2)},
	}},
	{name: "the same with one request in flight", records: 1, size: 100, inFlight: 1, requests: 10_000, metrics: []metric{
		{"added median latency, µs", sample.latencyMicros, atMost(1.5)},
	}},
	{name: "5 ms of delay, 100 records of 1 kB per batch", records: 100, size: 1000, inFlight: 5, requests: 2_000, retain: 64 << 20, delay: 5 * time.Millisecond, metrics: []metric{
		{"produce, MB/s", sample.produceRate, atLeast(0.8)},
	}},
	{name: "5 ms of delay, 1 record of 100 B per batch", records: 1, size: 100, inFlight: 5, requests: 2_000, delay: 5 * time.Millisecond, metrics: []metric{
		{"produce, batches/s", sample.batchRate, atLeast(0.8)},
	}},
	{name: "the same with one request in flight", records: 1, size: 100, inFlight: 1, requests: 500, delay: 5 * time.Millisecond, metrics: []metric{
		{"added median latency, µs", sample.latencyMicros, atMost(1.5)},
	}},
}
