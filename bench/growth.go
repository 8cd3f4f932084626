//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// growth is how many times as much work the large job has as the small one.
const growth = 10

// A job is work whose CPU time is measured at two sizes.
type job struct {
	small int // its size
	// measure does the job with a new broker, and returns the CPU time for each row.
	measure func(ctx context.Context, b *jobBroker, size int) ([]time.Duration, error)
	rows    []growthRow
	flags   []string // of the broker
}

type growthRow struct {
	name string // with a verb for the small size
	goal goal
}

// The goals leave room for caches and the garbage collector. Quadratic time has a ratio near 100.
var linear, constant = atMost(1.5 * growth), atMost(2)

var jobs = []job{
	{1000, deleteTopics, []growthRow{{"delete %d topics, with as many groups", linear}, {"a start after %d such deletions", linear}}, nil},
	{100, addRules, []growthRow{{"add %d rules over HTTP", linear}}, nil},
	{1000, createACLs, []growthRow{{"create %d ACLs, one by one", linear}}, withACLs},
	{100, compactBeside, []growthRow{{"compact one record, beside %d MB in another topic", constant}}, nil},
}

// printGrowth prints the table of -growth. The sizes are divided by share.
func printGrowth(ctx context.Context, out io.Writer, fencepost []string, rounds, share int) error {
	fmt.Fprint(out, "\n| CPU seconds | small | ten times as much | ratio | goal |\n|---|---|---|---|---|\n")
	for _, j := range jobs {
		size := j.small / share
		small, large := make([][]float64, len(j.rows)), make([][]float64, len(j.rows)) // by row and round
		for range rounds {
			if err := j.addRound(ctx, fencepost, size, small); err != nil {
				return err
			}
			if err := j.addRound(ctx, fencepost, growth*size, large); err != nil {
				return err
			}
		}
		for i, row := range j.rows {
			fmt.Fprintf(out, "| %s | %s | %s | %s |\n", fmt.Sprintf(row.name, size),
				threeDigits(median(small[i])), threeDigits(median(large[i])), row.goal.ratioCells(large[i], small[i]))
		}
	}
	return nil
}

// addRound does the job once, and appends its CPU seconds to each row.
func (j job) addRound(ctx context.Context, fencepost []string, size int, rows [][]float64) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel() // closes the clients
	dir, err := os.MkdirTemp("", "fencepost-bench-growth-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b, err := startJobBroker(ctx, with(with(fencepost, j.flags...), "--data", filepath.Join(dir, "data")))
	if err != nil {
		return err
	}
	defer b.close()
	times, err := j.measure(ctx, b, size)
	if err != nil {
		return fmt.Errorf("%s: %w", fmt.Sprintf(j.rows[0].name, size), err)
	}
	for i, cpu := range times {
		rows[i] = append(rows[i], cpu.Seconds())
	}
	return nil
}
