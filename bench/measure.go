//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// connections is the number of clients. Each has a partition of its own.
	connections = 2
	// partitions is enough for them, and for measureAdded.
	partitions = 3
)

// A sample is one measurement of a workload on one server.
type sample struct {
	batches     int
	bytes       int           // of all batches
	produceTime time.Duration // until the last response
	fetchTime   time.Duration
	cpu         time.Duration // of the server, while it was written to
	fetchCPU    time.Duration // and while it was read from
	memory      int           // most bytes resident in the server
	latency     time.Duration // median
	startTime   time.Duration // of a new process, until it has returned records
}

func (s sample) produceRate() float64      { return float64(s.bytes) / 1e6 / s.produceTime.Seconds() }
func (s sample) fetchRate() float64        { return float64(s.bytes) / 1e6 / s.fetchTime.Seconds() }
func (s sample) batchRate() float64        { return float64(s.batches) / s.produceTime.Seconds() }
func (s sample) cpuPerBatch() float64      { return s.cpu.Seconds() * 1e6 / float64(s.batches) }
func (s sample) fetchCPUPerBatch() float64 { return s.fetchCPU.Seconds() * 1e6 / float64(s.batches) }
func (s sample) memoryMB() float64         { return float64(s.memory) / 1e6 }
func (s sample) latencyMicros() float64    { return float64(s.latency.Nanoseconds()) / 1e3 }
func (s sample) startSeconds() float64     { return s.startTime.Seconds() }

// buildFencepost builds the command, or copies a file that has it, and returns the arguments that start it.
func buildFencepost(ctx context.Context, file string) (command []string, remove func(), err error) {
	dir, err := os.MkdirTemp("", "fencepost-bench-")
	if err != nil {
		return nil, nil, err
	}
	remove = func() { os.RemoveAll(dir) }
	path := filepath.Join(dir, "fencepost")
	build := []string{"go", "build", "-o", path, "github.com/fencepostmq/fencepost/cmd/fencepost"}
	if file != "" {
		build = []string{"cp", "--", file, path}
	}
	if out, err := exec.CommandContext(ctx, build[0], build[1:]...).CombinedOutput(); err != nil {
		remove()
		return nil, nil, fmt.Errorf("%s: %w\n%s", build[0], err, out)
	}
	return []string{path, "--http", "off", "--log-level", "error", "--memory", "1TB", "--expect", "nothing"}, remove, nil
}

// turns is how often two servers take turns in one measurement. The speed of a machine changes within a second, and short turns
// expose both to the same changes.
const turns = 20

// A contender is a server with its clients, during one measurement.
type contender struct {
	*server
	clients   []*client
	latencies [][]time.Duration // by client
	sample
}

func (c *contender) start(ctx context.Context, w workload, start starter) (err error) {
	if c.server, err = start(ctx, w); err != nil {
		return err
	}
	c.clients, c.latencies = make([]*client, connections), make([][]time.Duration, connections)
	for i := range c.clients {
		if c.clients[i], err = dial(ctx, c.address, i); err != nil {
			return err
		}
		if !c.hasGroup {
			continue
		}
		if err := c.clients[i].commitStart(); err != nil {
			return err
		}
	}
	return nil
}

// produce sends the requests of one turn.
func (c *contender) produce(turn workload) error {
	took, err := together(c.clients, func(i int, cl *client) error {
		latencies, err := cl.produce(turn)
		c.latencies[i] = append(c.latencies[i], latencies...)
		return err
	})
	c.produceTime += took
	return err
}

// fetch reads the records of one turn.
func (c *contender) fetch(turn workload) error {
	took, err := together(c.clients, func(_ int, cl *client) error { return cl.fetch(turn) })
	c.fetchTime += took
	return err
}

// measureBoth runs a workload against two new servers, which take turns.
func measureBoth(ctx context.Context, w workload, starters [2]starter) (samples [2]sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel() // closes the clients
	var both [2]contender
	for i := range both {
		err = both[i].start(ctx, w, starters[i])
		if both[i].server != nil {
			defer both[i].stop()
		}
		if err != nil {
			return samples, err
		}
	}
	turn := w
	turn.requests = max(w.requests/turns, 1)
	var produceCPU, fetchCPU [2]time.Duration
	if produceCPU, err = takeTurns(&both, func(c *contender) error { return c.produce(turn) }); err != nil {
		return samples, err
	}
	for i := range both {
		if both[i].memory, err = peakMemory(both[i].pid); err != nil {
			return samples, err
		}
	}
	if w.fetch {
		fetchCPU, err = takeTurns(&both, func(c *contender) error { return c.fetch(turn) })
	}
	if w.restart && err == nil {
		err = restartBoth(ctx, &both, w)
	}
	for i := range both {
		s, all := both[i].sample, slices.Concat(both[i].latencies...)
		s.latency, s.batches, s.cpu, s.fetchCPU = median(all), len(all), produceCPU[i], fetchCPU[i]
		s.bytes = s.batches * len(newBatch(w.records, w.size))
		samples[i] = s
	}
	return samples, err
}

// takeTurns calls do for both servers, in the order A B B A. It returns their CPU times, with what they did between their turns.
func takeTurns(both *[2]contender, do func(*contender) error) (cpu [2]time.Duration, err error) {
	var before [2]time.Duration
	for i := range both {
		if before[i], err = cpuTime(both[i].pid); err != nil {
			return cpu, err
		}
	}
	for n := range 2 * turns {
		if err := do(&both[(n+1)/2%2]); err != nil {
			return cpu, err
		}
	}
	for i := range both {
		if cpu[i], err = cpuTime(both[i].pid); err != nil {
			return cpu, err
		}
		cpu[i] -= before[i]
	}
	return cpu, nil
}

// measureAdded measures how much a gateway and a plain TCP relay add to the latency of Fencepost. It uses all three in turn,
// because the difference is small, and a busy machine slows down what runs at the moment.
func measureAdded(ctx context.Context, w workload, fencepost []string) (gateway, relay sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	upstream, err := direct(fencepost)(ctx, w)
	if err != nil {
		return gateway, relay, err
	}
	defer upstream.stop()
	addresses := []string{upstream.address}
	for _, command := range [][]string{gatewayCommand(fencepost, upstream.address), relayCommand(upstream.address)} {
		s, err := startProcess(ctx, command...)
		if err != nil {
			return gateway, relay, err
		}
		defer s.stop()
		addresses = append(addresses, s.address)
	}
	clients, latencies := make([]*client, len(addresses)), make([][]time.Duration, len(addresses))
	for i, address := range addresses {
		if clients[i], err = dial(ctx, address, i); err != nil {
			return gateway, relay, err
		}
		defer clients[i].Close()
	}
	one := w
	one.requests = 1
	for n := range w.requests {
		for turn := range clients {
			i := (n + turn) % len(clients) // each one comes first, second and last
			l, err := clients[i].produce(one)
			if err != nil {
				return gateway, relay, err
			}
			latencies[i] = append(latencies[i], l...)
		}
	}
	without := median(latencies[0])
	return sample{latency: median(latencies[1]) - without}, sample{latency: median(latencies[2]) - without}, nil
}

// together calls do for all clients at once and returns how long the slowest took.
func together(clients []*client, do func(int, *client) error) (time.Duration, error) {
	began := time.Now()
	errs := make([]error, len(clients))
	var wg sync.WaitGroup
	for i, c := range clients {
		wg.Go(func() { errs[i] = do(i, c) })
	}
	wg.Wait()
	return time.Since(began), errors.Join(errs...)
}

// cpuTime returns the user and system time of a process, to the nanosecond.
func cpuTime(pid int) (time.Duration, error) {
	const scheduler = 2 // CPUCLOCK_SCHED; the id of the clock is made as by clock_getcpuclockid(3)
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|scheduler), &t)
	return time.Duration(t.Nano()), err
}

var peakPattern = regexp.MustCompile(`VmHWM:\s+(\d+) kB`)

// peakMemory returns the most bytes that a process had resident.
func peakMemory(pid int) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	match := peakPattern.FindSubmatch(status)
	if match == nil {
		return 0, fmt.Errorf("process %d: no VmHWM in its status", pid)
	}
	kB, err := strconv.Atoi(string(match[1]))
	return kB * 1024, err
}

var modelPattern = regexp.MustCompile(`model name\s*: (.+)`)

// processor returns the model of the CPU.
func processor() string {
	info, _ := os.ReadFile("/proc/cpuinfo")
	if match := modelPattern.FindSubmatch(info); match != nil {
		return string(match[1])
	}
	return runtime.GOARCH
}
