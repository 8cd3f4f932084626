package sweep_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/kafkatest"
	gocmp "github.com/google/go-cmp/cmp"
)

// This file loads saved sweeps and judges them.

var (
	record = flag.Bool("record", false, "run the programs of integration/service again, and save their recordings")
)

// A recordedSweep is a sweep of a program of integration/service. testdata/NAME.jsonl.gz has its runs, and testdata/NAME.txt its report.
type recordedSweep struct {
	design, bug string
	as          string   // the name of its files, if design and bug are not enough
	requests    string   // the file of an application, in integration/testdata
	input       string   // the file with the orders, if it is not testdata/orders.jsonl
	processes   []string // NAME=DESIGN or NAME=DESIGN BUG; then design and bug only name the files
	effects     bool
	last        string
	ordered     bool
	only        []string
	schema      string              // the files of integration/service with the tables, with spaces between them
	with        func(*spec.Program) // sets further flags; it may be nil
	broker      []kafkatest.Option  // such as --expect and --ignore, which the recordings keep; they do not keep --identity
	// want has the outcome, the mistake and the sink of each finding, and then the name of each note.
	want []string

	// A sweep with an outcome needs no want. Each of its cells has that outcome, unless others has another for the cell's name or fault.
	outcome cell.Outcome
	others  map[string]cell.Outcome

	bugs      mistakes // of the findings that break a cell, unless it is nil; "" for an unknown cause
	mentions  []string // the ids, names, flags and settings that the report of the sweep or of a cell has in any wording
	cellsMean string   // what the reports of the cells say beyond testdata/NAME.txt; if it is set, they are saved, too
}

type mistakes = []cause.Mistake

func (s *recordedSweep) name() string {
	return cmp.Or(s.as, strings.TrimSuffix(s.design+"-"+s.bug, "-"))
}

func (s *recordedSweep) file() string { return "testdata/" + s.name() + ".jsonl.gz" }

// schemaFiles returns nothing for a program without a database.
func (s *recordedSweep) schemaFiles() []string {
	if s.schema == "" && (s.design == "api" || s.design == "api-worker") {
		return []string{"api.sql"}
	}
	return strings.Fields(s.schema)
}

// program describes the program, whose executable is service. It uses the URL of the database only if it has a schema.
func (s *recordedSweep) program(service, database string) spec.Program {
	p := spec.Program{Command: []string{service, s.design, "{dir}", s.bug}}
	processes := s.processes
	if s.design == "api-worker" {
		processes = []string{"api=api-alone", "relay=api-relay", "worker=api-worker " + s.bug}
	}
	for _, line := range processes {
		name, line, _ := strings.Cut(line, "=")
		design, bug, _ := strings.Cut(line, " ")
		p.Command, p.Processes = nil, append(p.Processes, name+"="+service+" "+design+" {dir} "+bug)
	}
	if s.requests != "" {
		p.Requests, p.Env = "../../integration/testdata/"+s.requests, []string{"PORT={port:web}"}
	} else {
		p.Service, p.Inputs = true, []string{"orders=testdata/" + cmp.Or(s.input, "orders.jsonl")}
	}
	if len(s.schemaFiles()) > 0 {
		p.Dependencies = []string{"DATABASE_URL=" + database}
	}
	if s.effects {
		p.Effects = "cat {dir}/ledger*"
	}
	if s.last != "" {
		p.Last = []string{s.last}
	}
	if s.ordered {
		p.InputKey = "customer"
	}
	if s.with != nil {
		s.with(&p)
	}
	return p
}

// load returns the runs without faults in the order of the sweep, then those that explain, and then the runs of the cells by their names.
func (s *recordedSweep) load(t *testing.T) (program *spec.Spec, all []*recording.Recording) {
	t.Helper()
	if process.ErrCannotSupervise != nil {
		t.Skip(process.ErrCannotSupervise)
	}
	data, err := os.ReadFile(s.file())
	if err != nil {
		t.Fatal(err)
	}
	lines, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for decoder := json.NewDecoder(lines); decoder.More(); {
		r := new(recording.Recording)
		if err := decoder.Decode(r); err != nil {
			t.Fatal(err)
		}
		all = append(all, withLog(r))
	}
	if program, err = spec.New(s.program("service", "postgres://127.0.0.1/billing"), pace.Timers{}, 0, func(string) {}); err != nil {
		t.Fatal(err)
	}
	if program.Program.InOrder { // a sweep applies that flag after spec.New
		program = program.InOrder(spec.Order{IsGiven: true})
	}
	return program, all
}

// cellsOf returns the runs that have a fault.
func cellsOf(all []*recording.Recording) []*recording.Recording {
	return all[len(withoutFaults(all))+len(experimentsOf(all)):]
}

func experimentsOf(all []*recording.Recording) []*recording.Recording {
	return lists.Filter(all, func(r *recording.Recording) bool { return r.Purpose.IsExperiment() })
}

func withoutFaults(all []*recording.Recording) []*recording.Recording {
	if n := slices.IndexFunc(all, func(r *recording.Recording) bool { return r.Survey == nil }); n >= 0 {
		return all[:n]
	}
	return all
}

func calibrate(t *testing.T, program *spec.Spec, all []*recording.Recording) *baseline.Baseline {
	t.Helper()
	b, err := sweep.Calibrate(program, withoutFaults(all))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func judge(t *testing.T, program *spec.Spec, all []*recording.Recording) *result.Result {
	t.Helper()
	return sweep.ResultOf(calibrate(t, program, all), cellsOf(all), experimentsOf(all)...)
}

// summaryOf returns what recordedSweep.want has.
func summaryOf(r *result.Result) (lines []string) {
	for _, f := range r.Findings {
		lines = append(lines, strings.TrimSuffix(string(f.Outcome)+": "+string(f.Mistake), ": ")+" in "+f.Sink)
	}
	for _, n := range r.Notes {
		lines = append(lines, n.Name)
	}
	return lines
}

// checkSweeps judges saved sweeps. With -record it runs them first.
func checkSweeps(t *testing.T, sweeps []recordedSweep) {
	var r *recorder
	if *record {
		r = newRecorder(t, sweeps)
	}
	for _, s := range sweeps {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			if *record {
				s.checkOutcomes(t, "the sweep itself", r.record(t, &s))
			}
			program, all := s.load(t)
			got := judge(t, program, all)
			s.checkOutcomes(t, "the saved runs", got)
			s.checkReport(t, got)
			checkCauses(t, program, all, got)
			checkOwnWords(t, got)
			b := calibrate(t, program, all)
			sweep.CheckRepeats(t, b)
			checkRemedies(t, b, cellsOf(all))
		})
	}
}

func (s *recordedSweep) checkOutcomes(t *testing.T, source string, r *result.Result) {
	if s.outcome == "" {
		if diff := gocmp.Diff(s.want, summaryOf(r)); diff != "" {
			t.Errorf("%s: findings and notes (-want +got):\n%s", source, diff)
		}
		return
	}
	var bugs mistakes
	for _, f := range r.Findings {
		if f.Breaks {
			bugs = append(bugs, f.Mistake)
		}
	}
	if s.bugs != nil && !slices.Equal(bugs, s.bugs) {
		t.Errorf("%s: the bugs are %q, want %q", source, bugs, s.bugs)
	}
	if len(r.Cells) == 0 {
		t.Errorf("%s: no cell", source)
	}
	for _, c := range r.Cells {
		if want := cmp.Or(s.others[c.Name()], s.others[c.Fault], s.outcome); c.Outcome != want {
			t.Errorf("%s: %s is %s, want %s:\n%s", source, c.Name(), c.Outcome, want, c.Report)
		}
	}
}

func (s *recordedSweep) checkReport(t *testing.T, r *result.Result) {
	golden := "testdata/" + s.name() + ".txt"
	var text bytes.Buffer
	r.Verbose = true
	if err := report.Write(&text, r, report.Text, report.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, f := range r.Findings {
		if !strings.Contains(text.String(), f.Advice) {
			t.Errorf("the report lacks the advice %q", f.Advice)
		}
	}
	var ofCells []string
	for _, c := range r.Cells {
		ofCells = append(ofCells, c.Report)
	}
	said := strings.Join(ofCells, "\n")
	for _, data := range s.mentions {
		if !strings.Contains(text.String()+said, data) {
			t.Errorf("the report does not have %q", data)
		}
	}
	if s.cellsMean != "" {
		savedtext.Check(t, "means: "+s.cellsMean, said)
	}
	if *record || *savedtext.Update {
		if err := os.WriteFile(golden, text.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if diff := gocmp.Diff(string(want), text.String()); diff != "" {
		t.Errorf("%s (-want +got; -update saves it): %v\n%s", golden, err, diff)
	}
}
