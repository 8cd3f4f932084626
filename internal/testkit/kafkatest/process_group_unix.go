//go:build unix

package kafkatest

import (
	"os/exec"
	"syscall"
)

// KillWithChildren makes the end of a command's context kill the processes that the command has started, too.
func KillWithChildren(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
