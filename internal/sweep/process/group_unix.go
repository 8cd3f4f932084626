//go:build unix && !linux

package process

import (
	"os"
	"os/exec"
	"syscall"
)

func isolate(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

func killAll(leader *os.Process) { signalGroup(leader, syscall.SIGKILL) }

func terminateAll(leader *os.Process) { signalGroup(leader, syscall.SIGTERM) }

func anyAlive(leader *os.Process) bool { return signalGroup(leader, 0) }

func usageNow(*os.Process) (Usage, bool) { return Usage{}, false }
