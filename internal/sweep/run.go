package sweep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A run is one run of the program, with a broker and a directory of its own. One goroutine uses it.
type run struct {
	*sweep
	ctx    context.Context
	cancel context.CancelFunc
	name   string
	cell   Cell // the zero value without faults
	broker Broker
	*Internals

	dir            string
	port           int
	env            []string
	placeholders   *strings.Replacer
	output         process.Tail
	stdout, stderr io.Writer        // of all commands
	helpers        []*process.Group // of Setup and Disturb, whose children live until the run ends

	// err ends the run. Once it is set, all methods that wait return at once.
	err error

	deadline    time.Time
	own         pace          // as measured in this run
	lastActive  time.Time     // see view.active
	disturbed   bool          // a fault without a rule has happened
	hung        bool          // a program that ends has not ended in time
	stalled     time.Duration // how long the program had been silent when it was started again; 0 if it was not
	waited      time.Duration // for the transactions of a dead process
	interrupted int           // shutdowns that a fault has hit

	supervisor
	feeder
	observer
}

// newRun starts a broker, and runs Setup. The caller has to close the run, also if its err is set.
func (s *sweep) newRun(ctx context.Context, cell Cell, start func(Launch) (Broker, error)) *run {
	r := &run{sweep: s, cell: cell, name: NewRunName()}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.stdout, r.stderr = &r.output, &r.output
	l := Launch{Run: r.name}
	if !r.hasPrelude() {
		l.Rule = cell.Rule
	}
	if process.ErrCannotSupervise == nil {
		l.Kill = r.killByRule
	}
	if r.broker, r.err = start(l); r.err != nil {
		r.broker = nil
		return r
	}
	r.Internals, r.env = r.broker.internals(), Env(r.broker, r.name)
	if s.Managed() || s.decides() || !r.Criteria().Identity.Empty() { // then the outputs are read back
		r.DisableCompaction(errCompaction)
	}
	r.placeholders = strings.NewReplacer()
	if s.Managed() {
		r.fail(r.prepare())
	}
	return r
}

// fail ends the run with an error, unless it is nil or the run has one.
func (r *run) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *run) prepare() (err error) {
	if r.dir, err = os.MkdirTemp("", "fencepost-"); err != nil {
		return err
	}
	if r.port, err = ports.take(); err != nil {
		return err
	}
	port := strconv.Itoa(r.port)
	r.env = append(r.env, "FENCEPOST_DIR="+r.dir, "FENCEPOST_PORT="+port)
	r.placeholders = strings.NewReplacer(placeholderDir, r.dir, placeholderPort, port, placeholderBrokers, r.broker.Bootstrap(), placeholderRun, r.name)
	return r.createInputTopics()
}

func (r *run) command(args []string) process.Command {
	c := process.Command{Args: slices.Clone(args), Dir: r.Dir, Env: r.env, Stdout: r.stdout, Stderr: r.stderr}
	for i, arg := range args {
		c.Args[i] = r.placeholders.Replace(arg)
	}
	return c
}

// startHelper starts a command line. It returns nil if the run has failed.
func (r *run) startHelper(line string) *process.Group {
	if r.err != nil {
		return nil
	}
	g, err := r.command(process.Shell(line)).Start()
	if r.fail(err); err == nil {
		r.helpers = append(r.helpers, g)
	}
	return g
}

// checkHelper fails the run unless the command line of a flag has succeeded.
func (r *run) checkHelper(flag string, g *process.Group) {
	if r.err != nil {
		return
	}
	if code, exited := g.ExitCode(); !exited || code != 0 {
		g.Kill()
		if !exited {
			r.fail(r.withOutput("%s did not end within --timeout %s", flag, r.timeout()))
		}
		r.fail(r.withOutput("%s ended with exit code %d", flag, code))
	}
}

// setUp runs Setup, and leaves its children running.
func (r *run) setUp() {
	if r.Setup == "" || len(r.helpers) > 0 {
		return
	}
	g := r.startHelper(r.Setup)
	if g == nil {
		return
	}
	select {
	case <-g.Exited():
	case <-time.After(r.timeout()):
	case <-r.ctx.Done():
		r.fail(r.ctx.Err())
	}
	r.checkHelper("--setup", g)
}

// shownLines is how many lines of a program's output an error or a finding has.
const shownLines = 10

// lastLines returns the end of a program's output, safe for a terminal.
func lastLines(output string) string {
	lines := strings.Split(strings.TrimRight(output, "\r\n"), "\n")
	return text.PrintableLines(strings.Join(lines[max(0, len(lines)-shownLines):], "\n"))
}

// withOutput returns an error that ends with the output of the commands.
func (r *run) withOutput(format string, args ...any) error {
	message := fmt.Sprintf(format, args...)
	if output := lastLines(r.output.String()); output != "" {
		message += ":\n" + indent(output)
	}
	return errors.New(message)
}

func indent(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }

func (r *run) note(kind trace.Kind, fault, format string, args ...any) {
	r.Trace.Note(trace.Event{Kind: kind, Fault: fault, Text: fmt.Sprintf(format, args...)})
}

// helperGrace is how long a server that Setup has started may take to shut down.
const helperGrace = 2 * time.Second

// close ends all processes of the run, and removes its directory.
func (r *run) close() {
	r.cancel()
	if g := r.current(); g != nil {
		g.Kill()
	}
	for _, g := range r.helpers {
		ctx, cancel := context.WithTimeout(context.Background(), helperGrace)
		g.Terminate(ctx)
		cancel()
	}
	if r.broker != nil {
		r.broker.Close()
	}
	ports.release(r.port)
	if r.dir != "" && os.RemoveAll(r.dir) != nil {
		filepath.WalkDir(r.dir, func(path string, d fs.DirEntry, _ error) error { //nolint:errcheck // RemoveAll tries anyway
			if d != nil && d.IsDir() {
				os.Chmod(path, 0o700) //nolint:errcheck // the same
			}
			return nil
		})
		os.RemoveAll(r.dir) //nolint:errcheck // it is in the system's temporary directory
	}
}

// A portPool has the values of {port} that are in use.
type portPool struct {
	mu    sync.Mutex
	taken map[int]bool
	next  int
}

var ports = portPool{taken: make(map[int]bool), next: os.Getpid() * 64}

// The values of {port} are below the ports that systems choose for connections. Otherwise another run could get the port
// while the program is down.
const (
	firstPort = 15000
	portCount = 15000
)

func (p *portPool) take() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range portCount {
		p.next++
		port := firstPort + p.next%portCount
		if p.taken[port] {
			continue
		}
		if l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err == nil {
			l.Close()
			p.taken[port] = true
			return port, nil
		}
	}
	return 0, errors.New("there is no free port for {port}")
}

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.taken, port)
}
