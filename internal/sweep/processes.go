package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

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
