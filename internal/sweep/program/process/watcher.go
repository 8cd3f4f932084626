//go:build unix

package process

import (
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// The watcher is a script, because this executable may be a user's test, which cannot be run a second time.
//
//go:embed watcher.sh
var watcherScript string

// A watcher kills processes if this process dies first. It is nil on a system without a shell, and then does nothing.
type watcher struct {
	cmd       *exec.Cmd
	pipe      io.Writer // the system closes it when this process dies
	releasing sync.Once
}

// watch starts a watcher for the processes that have an entry such as NAME=value in their environment.
func watch(entry string) *watcher {
	cmd := exec.Command("/bin/sh", "-c", watcherScript, "fencepost-watcher", entry)
	cmd.Dir, cmd.Env = "/", []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // so that it outlives a signal to our process group
	pipe, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return nil
	}
	return &watcher{cmd: cmd, pipe: pipe}
}

// add lets the watcher also kill the session and the process group of a leader.
func (w *watcher) add(leader int) {
	if w != nil {
		fmt.Fprintln(w.pipe, leader)
	}
}

// release ends the watcher, which then kills nothing.
func (w *watcher) release() {
	if w == nil {
		return
	}
	w.releasing.Do(func() {
		w.cmd.Process.Kill() // it may have ended
		w.cmd.Wait()         // it was killed
	})
}
