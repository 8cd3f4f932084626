package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/prometheus/procfs"
)

// A measured is one sweep, with its times in seconds.
type measured struct {
	result.Result
	wall      float64
	cpu       float64 // of the whole machine, so also of PostgreSQL and of the processes that were killed; 0 unless it is Linux
	ownCPU    float64 // of Fencepost itself, without its children; 0 unless it is Linux
	firstCell float64 // until a program with markCell starts in a cell, and otherwise until the cells are announced
	firstBug  float64 // until one is printed, at the latest in the report
}

func busySeconds() float64 {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	stat, _ := fs.Stat()
	return stat.CPUTotal.User + stat.CPUTotal.Nice + stat.CPUTotal.System + stat.CPUTotal.IRQ + stat.CPUTotal.SoftIRQ
}

func ownSeconds(pid int) float64 {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	stat, _ := p.Stat()
	return stat.CPUTime()
}

// markCell precedes a shell line. In the first cell, it creates a directory.
const markCell = `[ "$FENCEPOST_CELL" = none ] || mkdir "$FIRST_CELL" 2>/dev/null; `

// measure runs a sweep that has to end with an exit code. dir is for temporary files.
func measure(dir, binary string, code int, args []string) (m measured, err error) {
	mark := filepath.Join(dir, "first-cell")
	defer os.Remove(mark)
	var report, messages bytes.Buffer
	cmd := exec.Command(binary, append([]string{"sweep", "--output", "json"}, args...)...)
	cmd.Stdout, cmd.Env = &report, append(os.Environ(), "FIRST_CELL="+mark)
	progress, err := cmd.StderrPipe()
	if err != nil {
		return m, err
	}
	began, busy := time.Now(), busySeconds()
	if err := cmd.Start(); err != nil {
		return m, err
	}
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		fmt.Fprintln(&messages, lines.Text())
		switch {
		case m.firstCell == 0 && strings.HasPrefix(lines.Text(), "running ") && strings.Contains(lines.Text(), " at a time"):
			m.firstCell = time.Since(began).Seconds()
		case m.firstBug == 0 && strings.HasPrefix(lines.Text(), "found "):
			m.firstBug = time.Since(began).Seconds()
		}
	}
	m.ownCPU = ownSeconds(cmd.Process.Pid) // it has closed its output, and stays in /proc until Wait
	err = cmd.Wait()
	m.wall, m.cpu = time.Since(began).Seconds(), busySeconds()-busy
	if info, err := os.Stat(mark); err == nil {
		m.firstCell = info.ModTime().Sub(began).Seconds()
	}
	if m.firstBug == 0 {
		m.firstBug = m.wall
	}
	if cmd.ProcessState.ExitCode() != code {
		return m, fmt.Errorf("sweep %q: want exit code %d, and got: %v\n%s", args, code, err, &messages)
	}
	return m, json.Unmarshal(report.Bytes(), &m.Result)
}

func (m measured) cpuForEachCell() float64 { return m.cpu / float64(len(m.Cells)) }
