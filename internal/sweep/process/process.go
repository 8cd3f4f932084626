// Package process runs a program together with all processes that it starts, so that they can be killed at once.
//
// It knows nothing of Kafka.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"sync"
	"time"
)

// Exit codes that a shell uses for a program that cannot be started or was killed.
const (
	ExitNotExecutable = 126
	ExitNotFound      = 127
	exitSignalled     = 128 // plus the number of the signal
)

// A Command is a program to run.
type Command struct {
	Args           []string
	Dir            string    // "" for the current directory
	Env            []string  // added to the environment of this process
	Stdout, Stderr io.Writer // may be the same
}

// A StartError reports that a program cannot be started.
type StartError struct {
	Program string
	Err     error
}

func (e *StartError) Error() string { return fmt.Sprintf("cannot run %s: %v", e.Program, e.Err) }

func (e *StartError) Unwrap() error { return e.Err }

// ExitCode returns the exit code of a shell in this case.
func (e *StartError) ExitCode() int {
	if errors.Is(e.Err, exec.ErrNotFound) || errors.Is(e.Err, fs.ErrNotExist) {
		return ExitNotFound
	}
	return ExitNotExecutable
}

func (c Command) cmd() *exec.Cmd {
	cmd := exec.Command(c.Args[0], c.Args[1:]...)
	cmd.Dir = c.Dir
	cmd.Env = append(cmd.Environ(), c.Env...)
	return cmd
}

// Usage is what a program and its children have used.
type Usage struct {
	CPU    time.Duration
	Memory int64 // in bytes
}

// A Group is a program that was started without standard input, and the processes that it starts. Its methods are
// safe for concurrent use.
type Group struct {
	leader *os.Process
	exited chan struct{}
	code   int   // valid after exited
	usage  Usage // valid after exited

	pipes   []*os.File // from the program's output
	copying sync.WaitGroup
	killing sync.Once
}

// Start starts the program. The caller has to call Kill in the end, also if the program has exited. The error is a *StartError.
func (c Command) Start() (*Group, error) {
	cmd, g := c.cmd(), &Group{exited: make(chan struct{})}
	isolate(cmd)
	// The pipes are not those of exec.Cmd, because its Wait would also wait for the children of the program.
	stdout, err := g.pipeTo(c.Stdout)
	stderr := stdout
	if err == nil && c.Stderr != c.Stdout {
		stderr, err = g.pipeTo(c.Stderr)
	}
	if err == nil {
		cmd.Stdout, cmd.Stderr = stdout, stderr
		err = cmd.Start()
	}
	stdout.Close()
	stderr.Close()
	if err != nil {
		g.endOutput()
		return nil, &StartError{c.Args[0], err}
	}
	g.leader = cmd.Process
	go func() {
		cmd.Wait() //nolint:errcheck // the state has the exit code
		g.code, g.usage = exitCodeOf(cmd.ProcessState), usageOf(cmd.ProcessState)
		close(g.exited)
	}()
	return g, nil
}

func (g *Group) pipeTo(to io.Writer) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	g.pipes = append(g.pipes, r)
	g.copying.Go(func() { io.Copy(to, r) }) //nolint:errcheck // it ends with the program
	return w, nil
}

// outputTimeout is how long Kill waits for the end of the output, which a process that escaped may keep open.
const outputTimeout = time.Second

func (g *Group) endOutput() {
	closeAll := func() {
		for _, p := range g.pipes {
			p.Close()
		}
	}
	timer := time.AfterFunc(outputTimeout, closeAll)
	g.copying.Wait()
	timer.Stop()
	closeAll()
}

// Exited is closed when the program has exited. Its children may still run.
func (g *Group) Exited() <-chan struct{} { return g.exited }

// ExitCode returns the exit code as a shell does, and reports whether the program has exited.
func (g *Group) ExitCode() (code int, exited bool) {
	select {
	case <-g.exited:
		return g.code, true
	default:
		return 0, false
	}
}

// Kill kills the program and its children, and returns when they are dead and their output is complete.
func (g *Group) Kill() {
	g.killing.Do(func() {
		killAll(g.leader)
		<-g.exited
		g.endOutput()
	})
}

// pollInterval is how often Terminate looks for children that still run.
const pollInterval = 20 * time.Millisecond

// Terminate sends SIGTERM to the program and its children, and kills those that still run when ctx ends. It reports
// whether all ended by themselves.
func (g *Group) Terminate(ctx context.Context) bool {
	defer g.Kill()
	terminateAll(g.leader)
	select {
	case <-g.exited:
	case <-ctx.Done():
		return false
	}
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for anyAlive(g.leader) { // a shell exits at once, and its child shuts down
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// Usage returns what was used so far, and reports whether that is known. Only Linux knows it while the program runs.
func (g *Group) Usage() (u Usage, known bool) {
	if _, exited := g.ExitCode(); exited {
		return g.usage, true
	}
	return usageNow(g.leader)
}

// Run runs the program until it exits or ctx ends, then kills its children, and returns its exit code.
func (c Command) Run(ctx context.Context) (int, error) {
	g, err := c.Start()
	if err != nil {
		return 0, err
	}
	select {
	case <-g.exited:
	case <-ctx.Done():
	}
	g.Kill()
	return g.code, nil
}
