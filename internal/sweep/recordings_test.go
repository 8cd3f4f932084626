package sweep_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/google/go-cmp/cmp"
)

var (
	record = flag.Bool("record", false, "run the programs of integration/service again, and save their recordings")
	update = flag.Bool("update", false, "save the reports")
)

// A recordedSweep is a sweep of a program of integration/service. testdata/NAME.jsonl has its runs, and testdata/NAME.txt its report.
type recordedSweep struct {
	design, bug string
	as          string // the name of its files, if design and bug are not enough
	requests    string // the file of an application, in integration/testdata
	effects     bool
	last        string
	ordered     bool
	only        []string
	schema      string              // a file of integration/service with the tables of a service
	with        func(*spec.Program) // sets further flags; it may be nil
	// want has the outcome and the cause of each finding, or the name of each note.
	want []string
}

var recordedSweeps = []recordedSweep{
	{design: "ledger", bug: "commits-first", effects: true, only: []string{"offset_commit/*/kill", "ahead"}, want: []string{"lost: committed before the effect was stored"}},
	{design: "ledger", bug: "not-idempotent", effects: true, only: []string{"offset_commit/before/*"}, want: []string{
		"duplicated: the effect happened again, because the input was read again",
	}},
	{design: "ledger", bug: "latest", effects: true, only: []string{"backlog"}, want: []string{"lost: no effect, because the consumer began at a later offset"}},
	{design: "ledger", bug: "commits-its-offset", effects: true, only: []string{"tombstone"}, want: []string{"uncommitted", "blocked"}},
	{design: "relay", bug: "logs-errors", only: []string{"fatal"}, want: []string{`lost: not in "invoices", and committed after a write had failed`}},
	{design: "relay", bug: "no-idempotence", only: []string{"disconnect", "fatal"}, want: []string{`duplicated: written to "invoices" again after an error or a lost response`, "differs"}},
	{design: "timer", bug: "does-not-flush", only: []string{"overtaken", "fatal"}, want: []string{`lost: committed before "invoices" had the output`, "differs"}},
	{design: "position", bug: "stores-first", effects: true, only: []string{"kill"}, want: []string{"lost: no effect, because the consumer began at a later offset after the restart"}},
	{design: "totals", bug: "forgets", last: "totals", only: []string{"produce/before/kill"}, want: []string{`lost: smaller in "totals" after the program went on from its committed offsets`}},
	{design: "batch", bug: "skips-the-rest", effects: true, only: []string{"garbage"}, want: []string{"lost: no effect, and committed together with a bad record"}},
	{design: "forward", bug: "retries-later", ordered: true, only: []string{"fatal"}, want: []string{`reordered: out of order in "invoices", after a write had failed`}},
	{design: "txn", only: []string{"end_txn/before/*"}},

	{design: "api-forward", bug: "ignores-error", requests: "orders.http", only: []string{"fatal"}, want: []string{
		`lost: POST /orders got 202, but it is not in topic "orders"`,
	}},
	{design: "api", bug: "commits-first", requests: "orders.http", only: []string{"produce/before/kill"}, want: []string{
		`half done: POST /orders got no response. It is in table "orders", and not in topic "orders"`,
	}},
	{design: "api", bug: "commits-first", as: "api-cancels", requests: "orders-with-cancel.http", only: []string{"produce/before/kill/POST-orders-id-cancel"}, want: []string{
		`half done: POST /orders/{id}/cancel got no response. It is in table "orders", and not in topic "cancellations"`,
	}},
	{design: "api", bug: "commits-first", as: "api-pays", requests: "orders-with-login.http", only: []string{"produce/before/kill/POST-orders-id-pay"}, want: []string{
		`half done: POST /orders/{id}/pay got no response. It is in table "orders", and not in topic "payments"`,
	}},
	{design: "api", bug: "key-after", requests: "orders-with-key.http", only: []string{"DATABASE_URL/after/kill/POST-orders.1"}, want: []string{
		`duplicated: POST /orders got 201 after a retry, and it is more than once in table "orders"`, "repeated",
	}},
	{design: "api", requests: "orders.http", only: []string{"DATABASE_URL/before/cut/POST-orders.1", "produce/after/kill"}, want: []string{"repeated"}},
	{design: "api-worker", bug: "books-again", requests: "orders.http", only: []string{"relay:produce/after/kill"}, want: []string{
		`duplicated: POST /orders got 201, and it is more than once in table "ledger"`, "repeated",
	}},
	{design: "api-worker", bug: "marks-first", requests: "orders.http", only: []string{"worker:DATABASE_URL/after/kill/POST-orders.1"}, want: []string{
		`lost: POST /orders got 201, but it is not in table "ledger"`,
	}},
}

func (s *recordedSweep) name() string {
	if s.as != "" {
		return s.as
	}
	return strings.TrimSuffix(s.design+"-"+s.bug, "-")
}

// program describes the program, whose executable is service.
func (s *recordedSweep) program(service string) spec.Program {
	p := spec.Program{Command: []string{service, s.design, "{dir}", s.bug}}
	if s.design == "api-worker" {
		p.Command, p.Processes = nil, []string{"api=" + service + " api-alone {dir}", "relay=" + service + " api-relay {dir}", "worker=" + strings.Join(p.Command, " ")}
	}
	if s.requests != "" {
		p.Requests, p.Env = "../../integration/testdata/"+s.requests, []string{"PORT={port:web}"}
		return p
	}
	p.Service, p.Inputs = true, []string{"orders=testdata/orders.jsonl"}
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

// record runs the sweep, and saves the runs without faults and the first run of each cell.
func (s *recordedSweep) record(t *testing.T, service string) *result.Result {
	var mu sync.Mutex
	var all []*recording.Recording
	o := sweep.Options{Program: s.program(service), Selection: sweep.Selection{Only: s.only}}
	if s.design == "api" || s.design == "api-worker" {
		s.schema = "api.sql"
	}
	if s.schema != "" {
		schema, err := os.ReadFile("../../integration/service/" + s.schema)
		if err != nil {
			t.Fatal(err)
		}
		o.Dependencies = []string{"DATABASE_URL=" + servertest.StartPostgres(t).NewDatabase(t, string(schema))}
	}
	o.Recorded = func(r *recording.Recording) {
		mu.Lock()
		defer mu.Unlock()
		if r.Survey != nil && r.Survey.Habits != nil {
			all = nil // the first run of an application may be repeated, and the last one counts
		}
		if r.Survey != nil {
			r.Events = nil
		} else if r.Cell.Fault == cell.Replay || slices.ContainsFunc(all, func(other *recording.Recording) bool { return other.Cell == r.Cell }) {
			return
		}
		all = append(all, r)
	}
	o.Start = func(l stage.Launch) (play.Broker, error) {
		options := []fencepost.Option{fencepost.Seed(42), fencepost.CountWorkload(), fencepost.OnKill(l.Kill)}
		for _, address := range l.Listen {
			options = append(options, fencepost.Listen(address))
		}
		if l.Rule != "" {
			options = append(options, fencepost.Fault(l.Rule))
		}
		if s.ordered {
			options = append(options, fencepost.Ordered())
		}
		return fencepost.Run(options...)
	}
	swept, err := sweep.Run(context.Background(), o)
	if err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(all, func(a, b *recording.Recording) int { return strings.Compare(a.Cell.Name(), b.Cell.Name()) })
	var lines bytes.Buffer
	for _, r := range all {
		if err := json.NewEncoder(&lines).Encode(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile("testdata/"+s.name()+".jsonl", lines.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	return swept
}

func (s *recordedSweep) load(t *testing.T) (program *spec.Spec, all []*recording.Recording) {
	data, err := os.ReadFile("testdata/" + s.name() + ".jsonl")
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(data) {
		r := new(recording.Recording)
		if err := json.Unmarshal(line, r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	if process.ErrCannotSupervise != nil {
		t.Skip(process.ErrCannotSupervise)
	}
	if program, err = spec.New(s.program("service"), pace.Timers{}, 0, func(string) {}); err != nil {
		t.Fatal(err)
	}
	return program, all
}

func judge(t *testing.T, program *spec.Spec, all []*recording.Recording) *result.Result {
	t.Helper()
	n := slices.IndexFunc(all, func(r *recording.Recording) bool { return r.Survey == nil })
	var b *baseline.Baseline
	var err error
	if program.Requests != "" {
		b, err = sweep.CalibrateRequests(program, all[:n])
	} else {
		b, err = baseline.Calibrate(program, spec.Service, all[0], all[1])
	}
	if err != nil {
		t.Fatal(err)
	}
	return sweep.ResultOf(b, all[n:])
}

// summaryOf returns what recordedSweep.want has.
func summaryOf(r *result.Result) (lines []string) {
	for _, f := range r.Findings {
		lines = append(lines, string(f.Outcome)+": "+f.Cause)
	}
	for _, n := range r.Notes {
		lines = append(lines, n.Name)
	}
	return lines
}

func TestRecordings(t *testing.T) { checkSweeps(t, recordedSweeps) }

// checkSweeps judges saved sweeps. With -record it runs them first.
func checkSweeps(t *testing.T, sweeps []recordedSweep) {
	service := filepath.Join(t.TempDir(), "service")
	if *record {
		if out, err := exec.Command("go", "build", "-o", service, "../../integration/service").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	for _, s := range sweeps {
		t.Run(s.name(), func(t *testing.T) {
			if t.Parallel(); *record {
				if got := summaryOf(s.record(t, service)); !slices.Equal(got, s.want) {
					t.Errorf("the sweep itself has %q, want %q", got, s.want)
				}
			}
			program, all := s.load(t)
			r := judge(t, program, all)
			if diff := cmp.Diff(s.want, summaryOf(r)); diff != "" {
				t.Errorf("findings and notes (-want +got):\n%s", diff)
			}
			checkReport(t, "testdata/"+s.name()+".txt", r)
		})
	}
}

func checkReport(t *testing.T, golden string, r *result.Result) {
	var text bytes.Buffer
	r.Verbose = true
	if err := report.Write(&text, r, report.Text, report.Style{}); err != nil {
		t.Fatal(err)
	}
	if n := len(regexp.MustCompile(`(?m)^  to do( in \S+)?: \w`).FindAll(text.Bytes(), -1)); n != len(r.Findings) {
		t.Errorf("%d of %d findings have advice", n, len(r.Findings))
	}
	if *record || *update {
		if err := os.WriteFile(golden, text.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if diff := cmp.Diff(string(want), text.String()); diff != "" {
		t.Errorf("%s (-want +got; -update saves it): %v\n%s", golden, err, diff)
	}
}

// TestCauseNeedsEvidence takes out of a recording what shows its cause.
func TestCauseNeedsEvidence(t *testing.T) {
	for _, c := range []struct {
		sweep  recordedSweep
		remove func(*recording.Recording)
	}{
		{recordedSweep{design: "relay", bug: "logs-errors"}, func(r *recording.Recording) { r.Trace.Failures, r.Lives, r.Restarts = nil, nil, 0 }},
		{recordedSweep{design: "relay", bug: "no-idempotence"}, func(r *recording.Recording) { r.Trace.Failures, r.Events = nil, nil }},
		{recordedSweep{design: "ledger", bug: "commits-first", effects: true}, func(r *recording.Recording) { r.Lives, r.Restarts = nil, 0 }},
	} {
		program, all := c.sweep.load(t)
		for _, r := range all[2:] {
			c.remove(r)
		}
		r := judge(t, program, all)
		var text strings.Builder
		if err := report.Write(&text, r, report.Text, report.Style{}); err != nil {
			t.Fatal(err)
		}
		if r.Broken == 0 || strings.Contains(r.Findings[0].Cause, ",") || strings.Count(text.String(), "to do: the cause is unknown. Look at") != len(r.Findings) {
			t.Errorf("%s: want a broken cell without a cause:\n%s", c.sweep.name(), &text)
		}
	}
}

func TestTopicOfOneRun(t *testing.T) {
	program, all := (&recordedSweep{design: "relay", bug: "logs-errors"}).load(t)
	topic := all[1].Trace.Topics["invoices"]
	topic.Client = "left-over"
	all[1].Trace.Topics["audit"], all[1].Outputs["audit"] = topic, all[1].Outputs["invoices"]
	_, err := baseline.Calibrate(program, spec.Service, all[0], all[1])
	if want := `disagree about "audit": only one run has it, from the client "left-over"`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// TestPartialTransaction lets a recorded program commit a transaction after its write was rejected, and abort one.
func TestPartialTransaction(t *testing.T) {
	for end, want := range map[trace.TxnPart]string{trace.Commits: "check the result of each send before the commit", trace.Aborts: "seek back"} {
		program, all := (&recordedSweep{design: "relay", bug: "logs-errors"}).load(t)
		kill := slices.IndexFunc(all[2].Acts, func(a trace.Act) bool { return a.Kind == trace.Killed })
		ends := func(part trace.TxnPart) trace.Act {
			return trace.Act{Event: trace.Event{Kind: trace.Committed}, Txn: part, Applied: true}
		}
		all[2].Acts = slices.Insert(all[2].Acts, kill, ends(end), ends(trace.Commits))
		if advice := judge(t, program, all).Findings[0].Advice; !strings.Contains(advice, want) {
			t.Errorf("after %s: %q, want %q", end, advice, want)
		}
	}
}

func TestStallWithoutError(t *testing.T) {
	program, all := (&recordedSweep{design: "txn"}).load(t)
	all[2].Stalled = 10 * time.Second
	if f := judge(t, program, all[:3]).Findings[0]; f.Outcome != cell.Stalled || strings.Contains(f.Advice, "fatal error") {
		t.Errorf("%s: %s", f.Outcome, f.Advice)
	}
}

// TestRequestWithoutEffects has a request that fails and leaves nothing behind. Only the run that leaves it out shows that this is right.
func TestRequestWithoutEffects(t *testing.T) {
	for hasRun, want := range map[bool]cell.Outcome{true: cell.ExactlyOnce, false: cell.Lost} {
		program, all := (&recordedSweep{design: "api", requests: "orders.http"}).load(t)
		if !hasRun {
			all = slices.Delete(all, 3, 4)
		}
		if c := judge(t, program, all).Cells[0]; c.Fault != "cut" || c.Outcome != want {
			t.Errorf("%s is %s, want %s", c.Name(), c.Outcome, want)
		}
	}
}
