//go:build !unix

package process

import (
	"context"
	"errors"
	"os"
	"os/exec"
)

// ErrCannotSupervise is why a program cannot be killed with its children and be sent SIGTERM, nil if it can.
var ErrCannotSupervise = errors.New("services and the faults kill and pause need process groups and SIGTERM, which this system lacks: use WSL or a container")

var forwardedSignals = []os.Signal{os.Interrupt}

// Shell returns the arguments that run a command line.
func Shell(line string) []string { return []string{"cmd", "/C", line} }

// inForeground is true, because a console sends Ctrl-C to all its processes.
func inForeground() bool { return true }

// A tree is only the program, which can only be killed.
type tree struct{ leader *os.Process }

func (t *tree) start(cmd *exec.Cmd, gate *Gate) error {
	err := gate.start(cmd)
	t.leader = cmd.Process
	return err
}

func (t *tree) kill() { t.leader.Kill() } // it may have ended

func (t *tree) terminateLeader()   { t.kill() }
func (*tree) terminateRest(bool)   {}
func (*tree) pause()               {}
func (*tree) resume()              {}
func (*tree) alive() bool          { return false }
func (*tree) forgetIfEmpty() bool  { return true }
func (*tree) usage() (Usage, bool) { return Usage{}, false }

func watchTag(string) {}

// EndTagged does nothing, because only Linux finds processes by their environment.
func EndTagged(context.Context, string) {}

// LeaveTagged does nothing either.
func LeaveTagged(string) {}

func exitCodeOf(state *os.ProcessState) int { return state.ExitCode() }

func usageOf(state *os.ProcessState) Usage { return Usage{CPU: state.UserTime() + state.SystemTime()} }
