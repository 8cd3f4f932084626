package stage

import (
	"bytes"
	"context"
	"io"
	"net/netip"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// copyOf returns which copy of its process an instance is: 1 or 2.
func copyOf(number int) int {
	if number == trace.SecondInstance {
		return 2
	}
	return 1
}

// addInstances gives each process an instance, and a second one to the process that faults hit.
func (s *Stage) addInstances() {
	parts := slices.Collect(slices.Chunk(s.config.Members, 1))
	if s.config.Together {
		parts = [][]spec.Member{s.config.Members}
	}
	for i, members := range parts {
		s.copies = append(s.copies, []*Instance{newInstance(trace.InstanceOf(i), members)})
	}
	target := max(0, slices.IndexFunc(s.Processes(), func(in *Instance) bool { return in.Name == s.config.Target }))
	s.Reader, s.Target, s.Second = s.copies[0][0], s.copies[target][0], newInstance(trace.SecondInstance, parts[target])
	s.copies[target] = append(s.copies[target], s.Second)
	s.Instances = slices.SortedFunc(slices.Values(slices.Concat(s.copies...)), func(a, b *Instance) int { return a.Number - b.Number })
}

func newInstance(number int, members []spec.Member) *Instance {
	in := &Instance{Number: number, members: members}
	if len(members) == 1 {
		in.Name = members[0].Name
	}
	return in
}

// Processes returns the first instance of each process.
func (s *Stage) Processes() (all []*Instance) {
	for _, copies := range s.copies {
		all = append(all, copies[0])
	}
	return all
}

// IsReplaced reports whether the second instance of a process has been started, and works in place of the first if that is down.
func (s *Stage) IsReplaced(in *Instance) bool {
	return in == s.Target && s.Second.State() != lifecycle.Down
}

// A labelWriter begins each line with the name of a process.
type labelWriter struct {
	to    io.Writer
	label string

	mu     sync.Mutex
	inLine bool
}

func (w *labelWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var out []byte
	for line := range bytes.Lines(p) {
		if !w.inLine {
			out = append(out, w.label...)
		}
		out, w.inLine = append(out, line...), line[len(line)-1] != '\n'
	}
	_, err := w.to.Write(out)
	return len(p), err
}

// A processSet is several processes that start and end as one. It has exited once any of them has.
type processSet struct {
	all    []Process
	exited chan struct{}
	first  Process // to exit; it is set before exited is closed
}

// startAll starts the commands of one instance.
func startAll(m Machine, commands []process.Command) (Process, error) {
	if len(commands) == 1 {
		return m.Start(commands[0])
	}
	j := &processSet{exited: make(chan struct{})}
	var once sync.Once
	for _, c := range commands {
		p, err := m.Start(c)
		if err != nil {
			j.Kill()
			return nil, err
		}
		j.all = append(j.all, p)
		go func() {
			<-p.Exited()
			once.Do(func() {
				j.first = p
				close(j.exited)
			})
		}()
	}
	return j, nil
}

func (j *processSet) Exited() <-chan struct{} { return j.exited }

func (j *processSet) ExitCode() (int, bool) {
	select {
	case <-j.exited:
		return j.first.ExitCode()
	default:
		return 0, false
	}
}

// each acts on all processes at the same time, so that none reacts to the end of another.
func (j *processSet) each(act func(Process)) {
	var wg sync.WaitGroup
	for _, p := range j.all {
		wg.Go(func() { act(p) })
	}
	wg.Wait()
}

func (j *processSet) Kill()   { j.each(Process.Kill) }
func (j *processSet) Pause()  { j.each(Process.Pause) }
func (j *processSet) Resume() { j.each(Process.Resume) }

func (j *processSet) Terminate(ctx context.Context) bool {
	j.each(func(p Process) { p.Terminate(ctx) })
	return ctx.Err() == nil
}

func (j *processSet) Usage() (sum process.Usage, known bool) {
	for _, p := range j.all {
		u, ok := p.Usage()
		sum, known = sum.Plus(u), known || ok
	}
	return sum, known
}

func (j *processSet) Peers() (all []netip.AddrPort) {
	for _, p := range j.all {
		all = append(all, p.Peers()...)
	}
	return all
}

// partsOf returns the processes of a processSet, or else the process itself.
func partsOf(p Process) []Process {
	if j, ok := p.(*processSet); ok {
		return j.all
	}
	return []Process{p}
}
