package services

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A proc is a process whose threads are goroutines. Only one runs at a time, so the service needs no locks. They take turns when they wait.
type proc struct {
	world *world
	env   map[string]string
	out   io.Writer

	turn   chan struct{} // has a value while a thread runs
	slot   slot          // of that thread
	exited chan struct{}
	onTerm func() // is called in a thread
	looked sync.Once
	cpu    atomic.Int64 // nanoseconds

	mu     sync.Mutex
	code   int
	paused chan struct{} // is closed by Resume; nil unless the process is paused
	conns  map[net.Conn]bool
}

// start starts the first thread.
func (p *proc) start(main func()) {
	p.spawn(func() {
		if p.world.prelude != nil {
			p.world.prelude(p)
		}
		main()
	})
}

// spawn starts a thread.
func (p *proc) spawn(run func()) {
	mine := p.world.turns.take()
	p.world.threads.Go(func() {
		defer p.world.turns.release(mine)
		p.takeTurn(mine)
		run()
		<-p.turn
	})
}

// takeTurn waits for a slot in which the process is not paused. It ends the thread if the process is dead.
func (p *proc) takeTurn(mine slot) {
	simtest.Pause(p.world.turns.untilNext(mine))
	for p.awaitResume() {
		simtest.Pause(p.world.turns.untilNext(mine))
	}
	select {
	case p.turn <- struct{}{}:
	case <-p.exited:
	}
	if _, isDead := p.ExitCode(); isDead {
		runtime.Goexit()
	}
	p.slot = mine
}

// awaitResume waits while the process is paused, and reports whether it has been resumed.
func (p *proc) awaitResume() bool {
	p.mu.Lock()
	paused := p.paused
	p.mu.Unlock()
	if paused == nil {
		return false
	}
	select {
	case <-paused:
		return true
	case <-p.exited:
		return false
	}
}

// block lets the other threads run during a call that waits.
func (p *proc) block(wait func()) {
	mine := p.slot
	<-p.turn
	wait()
	p.takeTurn(mine)
}

func (p *proc) sleep(d time.Duration) {
	d = p.world.turns.lengthOf(d, p.slot)
	p.block(func() {
		select {
		case <-time.After(d):
		case <-p.exited:
		}
	})
}

// A signal wakes the threads that wait for a condition.
type signal struct{ changed chan struct{} }

func (s *signal) notify() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

func (p *proc) waitUntil(s *signal, done func() bool) {
	for !done() {
		if s.changed == nil {
			s.changed = make(chan struct{})
		}
		changed := s.changed
		p.block(func() {
			select {
			case <-changed:
			case <-p.exited:
			}
		})
	}
}

// hang never returns.
func (p *proc) hang() { p.block(func() { <-p.exited }) }

// logf names the run in each line, because a report has only the end of the output. See ledgersOf.
func (p *proc) logf(format string, args ...any) {
	fmt.Fprintf(p.out, "run %s: %s\n", p.world.name, fmt.Sprintf(format, args...))
}

// exit ends the process from one of its threads.
func (p *proc) exit(code int) {
	p.die(code)
	runtime.Goexit()
}

func (p *proc) die(code int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return
	}
	p.code = code
	close(p.exited)
	for c := range p.conns {
		c.Close()
	}
	p.conns = nil
}

// own closes a connection when the process dies.
func (p *proc) own(c net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		c.Close()
	} else {
		p.conns[c] = true
	}
}

// The exit codes after signals.
const (
	killed     = 137
	terminated = 143
)

func (p *proc) Exited() <-chan struct{} { return p.exited }
func (p *proc) Kill()                   { p.die(killed) }

func (p *proc) Usage() (process.Usage, bool) {
	cpu := time.Duration(p.cpu.Load())
	return process.Usage{CPU: cpu}, cpu > 0 || p.slowLook() > 0
}

func (p *proc) Peers() []netip.AddrPort {
	if p.slowLook() > 0 {
		p.looked.Do(func() { <-time.After(p.slowLook()) })
	}
	return p.world.peers
}

func (p *proc) slowLook() time.Duration {
	if p.world.design == nil {
		return 0
	}
	return p.world.design.SlowLook
}

func (p *proc) ExitCode() (int, bool) {
	select {
	case <-p.exited:
		return p.code, true
	default:
		return 0, false
	}
}

func (p *proc) Pause() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused == nil {
		p.paused = make(chan struct{})
	}
}

func (p *proc) Resume() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused != nil {
		close(p.paused)
		p.paused = nil
	}
}

func (p *proc) isPaused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.paused != nil && p.conns != nil
}

func (p *proc) Terminate(ctx context.Context) bool {
	defer p.Kill()
	p.Resume()
	p.spawn(p.onTerm)
	select {
	case <-p.exited:
		return true
	case <-ctx.Done():
		return false
	}
}
