//go:build !unix

package process

import (
	"errors"
	"os"
	"os/exec"
)

// ErrCannotSupervise is why a program cannot be killed with its children and be sent SIGTERM, nil if it can.
var ErrCannotSupervise = errors.New("services and the fault kill need process groups and SIGTERM, which this system lacks: use WSL or a container")

var forwardedSignals = []os.Signal{os.Interrupt}

// Shell returns the arguments that run a command line.
func Shell(line string) []string { return []string{"cmd", "/C", line} }

func isolate(*exec.Cmd) {}

// killAll kills only the program.
func killAll(p *os.Process) { p.Kill() } //nolint:errcheck // it may have ended

func terminateAll(p *os.Process) { killAll(p) }

func anyAlive(*os.Process) bool { return false }

func exitCodeOf(state *os.ProcessState) int { return state.ExitCode() }

func usageOf(state *os.ProcessState) Usage { return Usage{CPU: state.UserTime() + state.SystemTime()} }

func usageNow(*os.Process) (Usage, bool) { return Usage{}, false }
