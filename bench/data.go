//go:build unix

package main

import (
	"context"
	"os"
	"path/filepath"
	"time"
)

// dataTables compare Fencepost with --data to Fencepost in memory, and to kfake with DataDir.
func dataTables(ctx context.Context, fencepost []string) ([]table, error) {
	path := filepath.Join(filepath.Dir(fencepost[0]), "kfake")
	ours := inFolder(func(dir string) starter { return direct(with(fencepost, "--data", dir)) })
	kfake := inFolder(func(dir string) starter { return kfakeServer(path, "-data", dir) })
	return []table{
		{[2]string{"`--data`", "in memory"}, [2]starter{ours, direct(fencepost)}, dataWorkloads(atLeast(0.65))},
		{[2]string{"`--data`", "kfake with `DataDir`"}, [2]starter{ours, kfake}, append(dataWorkloads(atLeast(1.01)), restartWorkload)},
	}, buildKfake(ctx, path)
}

// inFolder starts each server with a new folder, and deletes the folder when the server is stopped.
func inFolder(start func(dir string) starter) starter {
	return func(ctx context.Context, w workload) (*server, error) {
		dir, err := os.MkdirTemp("", "fencepost-bench-data-")
		if err != nil {
			return nil, err
		}
		s, err := start(dir)(ctx, w)
		if err != nil {
			os.RemoveAll(dir)
			return nil, err
		}
		stop := s.stop
		s.stop = func() { stop(); os.RemoveAll(dir) }
		return s, nil
	}
}

// restartBoth kills both servers before it starts one again, so that each start has the processors to itself.
func restartBoth(ctx context.Context, both *[2]contender, w workload) error {
	for i := range both {
		both[i].kill()
	}
	for i := range both {
		if err := both[i].restart(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// restart measures the time from the start of a new process until it has returned the last batch of each client.
// A server that has lost such a batch fails.
func (c *contender) restart(ctx context.Context, w workload) error {
	began := time.Now()
	s, err := startProcess(ctx, c.command...)
	if err != nil {
		return err
	}
	defer s.stop()
	w.requests = 1
	for i, writer := range c.clients {
		reader, err := dial(ctx, s.address, i)
		if err != nil {
			return err
		}
		lastBatch := int64(writer.sequence) - int64(w.records) // a partition has one producer, so sequences are offsets
		reader.fetched, reader.wanted = lastBatch, lastBatch
		if err := reader.fetch(w); err != nil {
			return err
		}
	}
	c.startTime = time.Since(began)
	return nil
}
