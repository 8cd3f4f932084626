package services

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A swept is a sweep of a design, with the truth about each of its runs.
type swept struct {
	*sweep.Result
	design *design
	worlds sync.Map // by the name of the run
}

// sweepDesign runs the real sweep in virtual time. change may be nil.
func sweepDesign(t *testing.T, d *design, change func(*sweep.Options)) *swept {
	t.Helper()
	s := &swept{design: d}
	o := sweep.Options{Program: d.program(t), Parallel: 64}
	if d.RunsTwice {
		o.Instances, o.Forbid = 2, []string{"doubled"}
	}
	o.Start = func(l stage.Launch) (sweep.Broker, error) {
		w, err := newWorld(d, l)
		if err != nil {
			return nil, err
		}
		s.worlds.Store(l.Run, w)
		return w, nil
	}
	if change != nil {
		change(&o)
	}
	synctest.Test(t, func(*testing.T) {
		s.Result, _ = sweep.Run(context.Background(), o) // the result has the error
		simtest.Pause(time.Minute)                       // for the timers of the proxies
	})
	return s
}

// program returns the flags that the manual asks for.
func (d *design) program(t *testing.T) sweep.Program {
	p := sweep.Program{Command: []string{"billing"}, Inputs: []string{writeInput(t, ordersTopic, d.orders())}}
	if d.Joins {
		var rows []map[string]string
		for _, name := range customers {
			rows = append(rows, map[string]string{"id": name})
		}
		p.Inputs = append([]string{writeInput(t, customersTopic, rows)}, p.Inputs...)
	}
	switch d.Sink {
	case toTopic:
	case toFile:
		p.Effects = "cat ledger"
	default:
		p.Dependencies = []string{storeVariable + "=stub"}
	}
	if d.Sink == toAPI {
		p.Calls = []string{postCharge}
	}
	if d.HasResponse {
		p.Responses = []string{writeInput(t, storeVariable, []map[string]bool{{"errors": true}})}
	}
	if d.hasOutbox() {
		p.Promises = []string{invoicesTopic + "=at-least-once"}
	}
	return p
}

func writeInput[T any](t *testing.T, topic string, values []T) (flag string) {
	var lines strings.Builder
	for _, v := range values {
		json.NewEncoder(&lines).Encode(v)
	}
	path := filepath.Join(t.TempDir(), topic+".jsonl")
	if err := os.WriteFile(path, []byte(lines.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return topic + "=" + path
}

// truth returns the ledger of the run that a cell reports.
func (s *swept) truth(c *sweep.CellResult) *ledger {
	var run string
	fmt.Sscanf(c.Output, "run %s", &run)
	if w, ok := s.worlds.Load(run); ok {
		return &w.(*world).ledger
	}
	return &ledger{} // the service has not started
}

func (s *swept) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s\nflaws: %q\n", s.design, s.design.flaws())
	report.Write(&text, s.Result, report.Text, false)
	for i := range s.Cells {
		fmt.Fprintf(&text, "%-40s %5.0f s  %-13s %+v\n", s.Cells[i].Name(), s.Cells[i].Seconds, s.Cells[i].Outcome, *s.truth(&s.Cells[i]))
	}
	return text.String()
}

func skipIfShort(t *testing.T) {
	if t.Helper(); testing.Short() {
		t.Skip("runs many sweeps")
	}
}
