//go:build !linux || portable

package process

import (
	"errors"
	"os/exec"
)

// A Gate decides the connections of programs, and their changes of files. Only Linux has one.
type Gate struct{}

// ProbeGate returns why this system has no gate.
func ProbeGate() error { return errors.New("that needs Linux") }

// OpenGate fails.
func OpenGate(string, func(*Gate, Destination) bool) (*Gate, error) {
	return nil, ProbeGate()
}

// Close does nothing.
func (*Gate) Close() {}

// Serves reports false.
func (*Gate) Serves(Destination) bool { return false }

// SocketExists reports false.
func SocketExists(string) bool { return false }

// ServerName returns "".
func ServerName(Destination) string { return "" }

func forgetChild(int) {}

func (*Gate) start(cmd *exec.Cmd) error { return cmd.Start() }
