//go:build !unix

package kafkatest

import "os/exec"

// KillWithChildren does nothing without process groups: the end of the context kills only the command.
func KillWithChildren(*exec.Cmd) {}
