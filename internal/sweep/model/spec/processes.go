package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Member is one process of the program.
type Member struct {
	Name string // "" for a program that the user has given as one command
	Args []string
}

// maxProcesses is the limit of Program.Processes.
const maxProcesses = 32

var processName = text.Regexp(`^[A-Za-z][A-Za-z0-9_-]{0,63}$`)

// ProcessNames returns the names of Processes, in the user's order.
func (p *Program) ProcessNames() (names []string) {
	for _, spec := range p.Processes {
		name, _, _ := strings.Cut(spec, "=")
		names = append(names, name)
	}
	return names
}

func (p *Program) checkProcesses() error {
	switch {
	case len(p.Processes) > maxProcesses:
		return fmt.Errorf("%d processes: want at most %d", len(p.Processes), maxProcesses)
	case len(p.Processes) > 0 && len(p.Command) > 0:
		return errors.New("--process replaces the command: give that a name, too, as in --process api=./api")
	case len(p.Processes) > 1 && p.Signal != "" && p.Listen == "" && !strings.Contains(p.Signal, "{process}"):
		return errors.New("invalid --signal: with several processes, want a command with {process}, such as 'docker kill --signal {signal} {process}-{run}'")
	}
	names := p.ProcessNames()
	for i, spec := range p.Processes {
		name, line, _ := strings.Cut(spec, "=")
		switch {
		case !processName().MatchString(name) || strings.TrimSpace(line) == "":
			return fmt.Errorf("invalid --process %q: want NAME=COMMAND, such as worker=./worker, with a name of letters, digits, - and _", name)
		case slices.Contains(names[:i], name):
			return fmt.Errorf("--process %s is given twice", name)
		}
	}
	return nil
}

// readMembers returns the processes to run.
func (p *Program) readMembers() (all []Member) {
	for _, spec := range p.Processes {
		name, line, _ := strings.Cut(spec, "=")
		all = append(all, Member{Name: name, Args: process.Shell(line)})
	}
	if all == nil {
		return []Member{{Args: p.Command}}
	}
	return all
}

// LearnsReadiness reports whether the sweep learns when the program is ready, because the input does not show that.
func (s *Spec) LearnsReadiness() bool { return len(s.Members) > 1 || s.RequestFile != nil }

// InstanceNames returns the names of the processes that a fault can hit alone. With --listen the broker cannot tell them apart, so they are one.
func (s *Spec) InstanceNames() (names []string) {
	if s.Listen != "" && len(s.Members) > 1 {
		return []string{""}
	}
	for _, m := range s.Members {
		names = append(names, m.Name)
	}
	return names
}

func (s *Spec) ProcessCount() int { return len(s.InstanceNames()) }

// WithReaderFirst returns the program with the process that reads the input as its first one.
func (s Spec) WithReaderFirst() (*Spec, error) {
	if s.Input.Len() == 0 || s.Listen != "" {
		return &s, nil
	}
	i := slices.IndexFunc(s.Members, func(m Member) bool {
		return slices.ContainsFunc(s.Habits[m.Name].Topics, func(topic string) bool { return slices.Contains(s.Input.Topics, topic) })
	})
	if i < 0 {
		return nil, errors.New("no process reads the input; " + phrase.See("it-does-not-read-its-input"))
	}
	s.Members = slices.Concat(s.Members[i:i+1], s.Members[:i], s.Members[i+1:])
	return &s, nil
}
