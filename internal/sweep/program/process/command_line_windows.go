package process

import (
	"os/exec"
	"syscall"
)

func setCommandLine(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: windowsCommandLine(cmd.Args)}
}
