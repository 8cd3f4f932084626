package commandtest

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// A Process is a program that a test has started. It is killed at the end of the test.
type Process struct {
	Cmd            *exec.Cmd
	Stdout, Stderr Output
	Ended          chan struct{}
}

// Start starts a program with additional environment variables and standard input.
func Start(t testing.TB, env []string, input string, name string, args ...string) *Process {
	t.Helper()
	p := &Process{Cmd: exec.Command(name, args...), Ended: make(chan struct{})}
	p.Cmd.Env = append(os.Environ(), env...)
	if input != "" { // else it is /dev/null, as in CI
		p.Cmd.Stdin = strings.NewReader(input)
	}
	p.Cmd.Stdout, p.Cmd.Stderr = &p.Stdout, &p.Stderr
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		p.Cmd.Wait()
		close(p.Ended)
	}()
	t.Cleanup(func() {
		p.Cmd.Process.Kill()
		<-p.Ended
		if t.Failed() {
			t.Logf("%s\nstandard output:\n%s\nstandard error:\n%s", p.Cmd, Shorten(p.Stdout.String()), Shorten(p.Stderr.String()))
		}
	})
	return p
}

// Wait waits for the end and returns the exit code, or the negative signal number.
func (p *Process) Wait(t testing.TB) int {
	t.Helper()
	select {
	case <-p.Ended:
	case <-Context(t).Done():
		t.Fatalf("%s is still running", p.Cmd)
	}
	if s := p.Cmd.ProcessState.Sys().(syscall.WaitStatus); s.Signaled() {
		return -int(s.Signal())
	}
	return p.Cmd.ProcessState.ExitCode()
}

// Signal sends a signal and waits for the end.
func (p *Process) Signal(t testing.TB, s syscall.Signal) int {
	t.Helper()
	if err := p.Cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
	return p.Wait(t)
}

// Find waits until the output matches a pattern, and returns the submatches.
func (p *Process) Find(t testing.TB, o *Output, pattern string) []string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	found := o.await(Context(t), p.Ended, re)
	if found == nil {
		t.Fatalf("%s never printed %q", p.Cmd, pattern)
	}
	return found
}

// Shorten leaves out the middle of a long text.
func Shorten(text string) string {
	const shown = 4000
	if len(text) > shown {
		return text[:shown/2] + "\n...\n" + text[len(text)-shown/2:]
	}
	return text
}

// An Output collects what a program prints.
type Output struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{} // closed at the next write; nil if nobody waits
}

func (o *Output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text.Write(b)
	if o.changed != nil {
		close(o.changed)
		o.changed = nil
	}
	return len(b), nil
}

func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// more returns the text so far, and a channel that is closed at the next write.
func (o *Output) more() (string, <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.changed == nil {
		o.changed = make(chan struct{})
	}
	return o.text.String(), o.changed
}

func (o *Output) await(ctx context.Context, ended <-chan struct{}, re *regexp.Regexp) []string {
	for {
		text, changed := o.more()
		if found := re.FindStringSubmatch(text); found != nil {
			return found
		}
		select {
		case <-changed:
		case <-ended:
			return re.FindStringSubmatch(o.String())
		case <-ctx.Done():
			return nil
		}
	}
}
