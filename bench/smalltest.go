//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// smallTestName begins the rows about the program in the folder smalltest.
const smallTestName = "a whole small test"

// smallTests is how often one process repeats the test. Many more would leave all ports in TIME_WAIT.
const smallTests = 100

// printSmallTest compares a test that imports kafkatest/kfake with the same test for franz-go's kfake. It builds both in dir.
func printSmallTest(ctx context.Context, out io.Writer, dir string, rounds, share int) error {
	programs, err := buildSmallTests(ctx, dir)
	if err != nil {
		return err
	}
	var wall, cpu [2][]float64
	for n := range 2 * rounds {
		i := (n + 1) / 2 % 2 // in the order A B B A
		wallMillis, cpuMillis, err := runSmallTests(ctx, programs[i], smallTests/share)
		if err != nil {
			return fmt.Errorf("%s: %w", smallTestName, err)
		}
		wall[i], cpu[i] = append(wall[i], wallMillis), append(cpu[i], cpuMillis)
	}
	fmt.Fprint(out, tableHead("Fencepost", "kfake"))
	atMost(0.5).printRow(out, smallTestName+": median time, ms", wall[0], wall[1])
	goal{}.printRow(out, smallTestName+": CPU ms, with its clients", cpu[0], cpu[1])
	return nil
}

// runSmallTests returns the time and the CPU time of one test.
func runSmallTests(ctx context.Context, program string, tests int) (wallMillis, cpuMillis float64, err error) {
	cmd := exec.CommandContext(ctx, program, "-tests", strconv.Itoa(tests))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return 0, 0, err
	}
	nanos, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return nanos / 1e6, cpu.Seconds() * 1e3 / float64(tests), err
}

// buildSmallTests returns the program for Fencepost, and that for kfake. An overlay puts the source into the module of kfake.
func buildSmallTests(ctx context.Context, dir string) (programs [2]string, err error) {
	bench, err := benchFolder(ctx)
	if err != nil {
		return programs, err
	}
	source, err := os.ReadFile(filepath.Join(bench, "smalltest", "main.go"))
	if err != nil {
		return programs, err
	}
	source = bytes.ReplaceAll(source, []byte("fencepostmq/fencepost/kafkatest/kfake"), []byte("twmb/franz-go/pkg/kfake"))
	changed, overlay := filepath.Join(dir, "smalltest.go"), filepath.Join(dir, "overlay.json")
	replacements, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(bench, "kfake", "main.go"): changed}})
	if err := errors.Join(err, os.WriteFile(changed, source, 0o600), os.WriteFile(overlay, replacements, 0o600)); err != nil {
		return programs, err
	}
	programs = [2]string{filepath.Join(dir, "smalltest"), filepath.Join(dir, "smalltest-kfake")}
	return programs, errors.Join(
		goBuild(ctx, filepath.Join(bench, "smalltest"), "-o", programs[0]),
		goBuild(ctx, filepath.Join(bench, "kfake"), "-o", programs[1], "-overlay", overlay))
}
