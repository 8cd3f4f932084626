package process

import (
	"os"
	"os/signal"
	"syscall"
)

// RunAttached runs the program as a shell does, and returns its exit code: it has this process's standard input and
// terminal, and gets its signals. The error is a *StartError.
func (c Command) RunAttached() (int, error) {
	cmd := c.cmd()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, c.Stdout, c.Stderr
	signals := make(chan os.Signal, len(forwardedSignals))
	signal.Notify(signals, forwardedSignals...)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return 0, &StartError{c.Args[0], err}
	}
	done := make(chan struct{})
	defer close(done)
	go forwardSignals(signals, cmd.Process, done)
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return 0, &StartError{c.Args[0], err}
	}
	return exitCodeOf(cmd.ProcessState), nil
}

func forwardSignals(signals <-chan os.Signal, to *os.Process, done <-chan struct{}) {
	for {
		select {
		case s := <-signals:
			if s == syscall.SIGINT && inForeground() {
				continue // the terminal sends Ctrl-C to the program, too
			}
			to.Signal(s) // it may have ended
		case <-done:
			return
		}
	}
}
