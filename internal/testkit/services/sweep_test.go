package services

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/causecheck"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A model is the design of a service or of an application.
type model interface {
	fmt.Stringer
	flaws() []flaw
	word(own string) string
	// mistakeIn returns what is wrong with the advice of a finding, or "".
	mistakeIn(*result.Finding) mistake
}

// A swept is a sweep of a model, with the truth about each of its cells.
type swept struct {
	*result.Result
	model   model
	ledgers []*ledger
	causes  causecheck.Report
}

// sweepModel runs the real sweep in virtual time. It fails the test if a cell has no ledger.
func sweepModel(t *testing.T, m model, o sweep.Options) *swept {
	t.Helper()
	o.Verbose = true
	s, start := &swept{model: m}, o.Start
	var runs sync.Map
	var started atomic.Uint64
	o.Start = func(l stage.Launch) (play.Broker, error) {
		b, err := start(l)
		if err == nil {
			w := b.(interface{ base() *world }).base()
			w.serial = started.Add(1)
			runs.Store(l.Run, w)
		}
		return b, err
	}
	recorded := &causecheck.Sweep{Flags: o.Program}
	addBefore := func(watch func(*recording.Recording)) func(*recording.Recording) {
		return func(r *recording.Recording) {
			recorded.Add(r)
			if watch != nil {
				watch(r)
			}
		}
	}
	o.Recorded, o.Experimented = addBefore(o.Recorded), addBefore(o.Experimented)
	synctest.Test(t, func(*testing.T) {
		s.Result, _ = sweep.Run(context.Background(), o) // the result has the error
		simtest.Pause(time.Minute)                       // for the timers of the proxies
	})
	s.causes = recorded.Check(s.Result)
	for _, line := range s.causes.False {
		t.Errorf("%s: %s", line, m)
	}
	var err error
	if s.ledgers, err = ledgersOf(s.Cells, &runs); err != nil {
		t.Fatalf("%v: %s", err, m)
	}
	return s
}

// base also returns the world of an appWorld.
func (w *world) base() *world { return w }

var runInOutput = regexp.MustCompile(`run (\w+):`)

// ledgersOf returns the ledger of the run that each cell reports. runs has the worlds by their names.
func ledgersOf(cells []result.CellResult, runs *sync.Map) ([]*ledger, error) {
	var all []*ledger
	for _, c := range cells {
		m := runInOutput.FindStringSubmatch(c.Output)
		if m == nil {
			return nil, fmt.Errorf("the output of %s names no run: %q", c.Name(), c.Output)
		}
		w, ok := runs.Load(m[1])
		if !ok || w.(*world).ledger == nil {
			return nil, fmt.Errorf("the run %s of %s has no ledger", m[1], c.Name())
		}
		all = append(all, w.(*world).ledger)
	}
	return all, nil
}

// sweepDesign sweeps a service. change may be nil.
func sweepDesign(t *testing.T, d *design, change func(*sweep.Options)) *swept {
	t.Helper()
	o := sweep.Options{Program: d.program(t), Parallel: 64}
	if d.RunsTwice {
		o.Instances, o.Forbid = 2, []string{"doubled"}
	}
	o.Start = func(l stage.Launch) (play.Broker, error) { return newWorld(d, l) }
	if change != nil {
		change(&o)
	}
	return sweepModel(t, d, o)
}

// onlyAmong is only for those of some patterns that match a cell of a design.
func onlyAmong(t *testing.T, d *design, patterns ...string) func(*sweep.Options) {
	listed := sweepDesign(t, d, func(o *sweep.Options) { o.List = true }).Listed
	return only(lists.Filter(patterns, func(pattern string) bool {
		return slices.ContainsFunc(listed, func(c result.ListedCell) bool { return c.Matches(pattern) })
	})...)
}

// program returns the flags that the manual asks for.
func (d *design) program(t *testing.T) spec.Program {
	p := spec.Program{Command: []string{"billing"}, Inputs: []string{writeInput(t, d.style, d.topic(ordersTopic), d.orders())}}
	if d.Handlers > 0 {
		p.Inputs = d.handlerInputs(t)
	}
	p.InOrder = d.AsksForOrder
	if d.Layout == itemLists {
		p.Inputs = []string{writeInput(t, d.style, d.topic(ordersTopic), d.lists)}
	}
	if d.Shape != "" || d.Keeps == keepsCache {
		p.InputKey = d.word("customer")
	}
	if d.Keeps == keepsCache {
		p.Last = []string{d.topic(invoicesTopic) + "=" + d.word("cents")}
	}
	if d.Shape != "" && !d.Versions { // a paused instance would overwrite newer rows
		p.Instances = 1
	}
	if d.Joins {
		var rows []map[string]string
		for _, name := range customers {
			rows = append(rows, map[string]string{"id": name})
		}
		p.Inputs = append([]string{writeInput(t, d.style, d.topic(customersTopic), rows)}, p.Inputs...)
	}
	if d.Sink == toFile {
		p.Effects = "cat ledger"
	}
	if d.hasTable() || d.Sink == toAPI || d.Audit || d.Rate > 0 || d.By == byState || d.Depends || d.Sink == toFile && d.Handlers > 1 {
		p.Dependencies = []string{storeVariable + "=stub"}
	}
	if d.Sink == toAPI {
		p.Calls = d.ownNames(postCharge)
	}
	if d.HasResponse {
		p.Responses = []string{writeInput(t, style{}, storeVariable, []map[string]bool{{"errors": true}})}
	}
	if d.hasOutbox() {
		p.Promises = []string{d.topic(invoicesTopic) + "=at-least-once"}
	}
	return p
}

func writeInput[T any](t *testing.T, s style, topic string, values []T) (flag string) {
	var lines strings.Builder
	for _, v := range values {
		fmt.Fprintf(&lines, "%s\n", s.encode(v))
	}
	path := filepath.Join(t.TempDir(), topic+".jsonl")
	if err := os.WriteFile(path, []byte(lines.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return topic + "=" + path
}

func (s *swept) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s\nflaws: %q\n", s.model, s.model.flaws())
	report.Write(&text, s.Result, report.Text, report.Style{})
	for i := range s.Cells {
		fmt.Fprintf(&text, "%-50s %5.0f s  %-13s %+v\n", s.Cells[i].Name(), s.Cells[i].Seconds, s.Cells[i].Outcome, *s.ledgers[i])
	}
	return text.String()
}
