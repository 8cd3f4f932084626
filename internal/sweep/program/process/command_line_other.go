//go:build !windows

package process

import "os/exec"

func setCommandLine(*exec.Cmd) {}
