// Package process runs a program together with all processes that it starts, so that they can be killed at once.
// None of them outlives this process, however it ends.
//
// It knows nothing of Kafka.
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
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

	// Tag is an entry such as NAME=value that Start adds to the environment, or "". All processes that have it are killed
	// if this process dies before it calls EndTagged.
	Tag string

	Gate *Gate // decides its connections and its changes of files; may be nil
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
	setCommandLine(cmd)
	return cmd
}

// Usage is what a program and its children have used.
type Usage struct {
	CPU    time.Duration
	Memory int64 // in bytes
}

// Plus returns the usage of two programs together.
func (u Usage) Plus(o Usage) Usage { return Usage{u.CPU + o.CPU, u.Memory + o.Memory} }

func (u Usage) max(o Usage) Usage { return Usage{max(u.CPU, o.CPU), max(u.Memory, o.Memory)} }

// A Group is a program that was started without standard input, and the processes that it starts. Its methods are
// safe for concurrent use.
type Group struct {
	tree    tree
	sockets sockets
	exited  chan struct{}
	code    int   // valid after exited
	usage   Usage // valid after exited

	pipes       []*os.File // from the program's output
	copying     sync.WaitGroup
	killing     sync.Once
	terminating sync.Once
	ended       context.Context // done once Kill has returned
	end         context.CancelFunc
}

// Start starts the program. The caller has to call Kill in the end, also if the program has exited. The error is a *StartError.
func (c Command) Start() (*Group, error) {
	cmd, g := c.cmd(), &Group{exited: make(chan struct{})}
	if c.Tag != "" {
		cmd.Env = append(cmd.Env, c.Tag)
		watchTag(c.Tag)
	}
	// The pipes are not those of exec.Cmd, because its Wait would also wait for the children of the program.
	stdout, err := g.pipeTo(c.Stdout)
	stderr := stdout
	if err == nil && c.Stderr != c.Stdout {
		stderr, err = g.pipeTo(c.Stderr)
	}
	if err == nil {
		cmd.Stdout, cmd.Stderr = stdout, stderr
		err = g.tree.start(cmd, c.Gate)
	}
	stdout.Close()
	stderr.Close()
	if err != nil {
		g.endOutput()
		return nil, &StartError{c.Args[0], err}
	}
	g.ended, g.end = context.WithCancel(context.Background())
	go g.wait(cmd)
	return g, nil
}

// forgetInterval is how often a group whose program has exited is checked for children. It is far shorter than the time
// until a system uses a pid again.
const forgetInterval = 100 * time.Millisecond

func (g *Group) wait(cmd *exec.Cmd) {
	cmd.Wait() // the state has the exit code
	forgetChild(cmd.Process.Pid)
	g.code, g.usage = exitCodeOf(cmd.ProcessState), usageOf(cmd.ProcessState)
	close(g.exited)
	poll(g.ended, forgetInterval, g.tree.forgetIfEmpty)
}

// poll reports whether done returns true before ctx ends.
func poll(ctx context.Context, interval time.Duration, done func() bool) bool {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (g *Group) pipeTo(to io.Writer) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	g.pipes = append(g.pipes, r)
	g.copying.Go(func() { io.Copy(to, r) }) // it ends with the program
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
		g.tree.kill()
		<-g.exited
		g.endOutput()
		g.end()
	})
}

// Pause stops the program and its children with SIGSTOP, and returns when they have stopped.
func (g *Group) Pause() { g.tree.pause() }

// Resume lets a paused group continue. Otherwise it does nothing.
func (g *Group) Resume() { g.tree.resume() }

const (
	// pollInterval is how often processes are looked for that still run after SIGTERM.
	pollInterval = 20 * time.Millisecond
	// forwardTimeout is how long the program has to end its children itself. A shell may not pass SIGTERM on.
	forwardTimeout = 2 * time.Second
)

// Terminate resumes the group, and sends SIGTERM to the program, as a deployment does. Its children get the signal once
// it has exited, or after forwardTimeout. Terminate kills what still runs when ctx ends, and reports whether all ended
// by themselves.
func (g *Group) Terminate(ctx context.Context) bool {
	defer g.Kill()
	g.terminating.Do(func() {
		g.Resume()
		g.tree.terminateLeader()
		select {
		case <-g.exited:
			g.tree.terminateRest(true)
		case <-time.After(forwardTimeout):
			g.tree.terminateRest(false)
		case <-ctx.Done():
		}
	})
	select {
	case <-g.exited:
	case <-ctx.Done():
		return false
	}
	return poll(ctx, pollInterval, func() bool { return !g.tree.alive() })
}

// Usage returns the most that was used so far, and reports whether that is known. Only Linux knows it while the program runs.
// Other Unix systems then return a lower bound: its growth shows work, but a program may be at work without that.
func (g *Group) Usage() (u Usage, known bool) {
	u, known = g.tree.usage()
	if _, exited := g.ExitCode(); exited {
		return u.max(g.usage), true
	}
	return u, known
}

// Peers returns the sorted remote addresses of the TCP connections that the program and its children had opened, or were
// trying to open, at this call or an earlier one. It leaves out connections that they accepted, and those among
// themselves. Only Linux knows them.
func (g *Group) Peers() []netip.AddrPort { return g.sockets.peers(&g.tree) }

// Listens returns on how many TCP ports the group has listened, at this call or an earlier one of it or of Peers. Only Linux knows them.
func (g *Group) Listens() int { return g.sockets.listens(&g.tree) }

// LocalAddresses returns the own address of each TCP socket that the group has open. Only Linux knows them.
func (g *Group) LocalAddresses() []netip.AddrPort { return localAddresses(&g.tree) }

// Connections returns the open connections of the program and its children: the local port of each to one of some TCP addresses, and
// the server's path of each unix socket. Only Linux knows them.
func (g *Group) Connections(remote []netip.AddrPort) (ports []uint16, paths []string) {
	return connections(&g.tree, remote)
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
