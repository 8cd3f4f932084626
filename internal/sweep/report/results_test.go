package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// results returns the results of the golden files.
func results() map[string]*result.Result {
	interrupted := passing()
	interrupted.Interrupted, interrupted.Planned, interrupted.NotRun = true, 4, []string{"produce/after/kill/first", "fetch/after/handover/first"}
	return map[string]*result.Result{
		"green": passing(), "zombie": zombie(), "unknown": unknownCause(), "interrupted": interrupted, "undecided": undecidedCell(), "application": application(),
		"failed": {Command: []string{"billing"}, Error: "the program fails without faults:\n  no table ledger"},
		"shard":  {Command: []string{"python3", "a b.py"}, Seed: 42, Seconds: 0.5, Workload: ended.Workload{Produces: 3}},
	}
}

func cellResult(name string, outcome cell.Outcome) result.CellResult {
	parts := strings.Split(name, "/")
	return result.CellResult{Cell: cell.Cell{API: parts[0], Phase: parts[1], Fault: parts[2], Position: parts[3]}, Outcome: outcome, Seconds: 1.5}
}

func passing() *result.Result {
	return &result.Result{
		Command: []string{"billing"}, Seed: 42, Seconds: 14.2, Service: true, Input: 12, InputTopics: []string{"orders"},
		Compared: []compare.Sink{
			{Name: compare.TableSink.Named("ledger"), Method: compare.ByWords, Values: []string{"amount"}},
			{Name: "invoices", Method: compare.ByWords},
			{Name: compare.TableSink.Named("accounts"), Method: compare.ByWords, Values: []string{"balance"}},
		},
		Tried:    []string{"kills of the program at 3 of its requests to Kafka", "a second instance", "bad input", "4 calls to DATABASE_URL"},
		NotTried: []trial.Untried{{What: "brokers that crash", Flag: "--brokers 3", IsUsual: true}, {What: "order", Flag: "--ordered", IsUsual: true}},
		Notes:    []note.Note{{Name: "blocked", Text: "a record that is not JSON blocks its partition"}},
		Cells:    []result.CellResult{cellResult("fetch/after/kill/first", cell.ExactlyOnce), cellResult("produce/before/kill/first", cell.ExactlyOnce)},
	}
}

// breakCell adds a cell with a problem, and its finding.
func breakCell(r *result.Result, name string, found judge.Problem, events ...trace.Event) *result.CellResult {
	p := result.Problem{Problem: found, Breaks: true}
	c := cellResult(name, p.Outcome)
	for i := range events {
		events[i].Seconds = 0.5 + float64(i)/10
	}
	c.Breaks, c.Problems, c.Report, c.Events = true, []result.Problem{p}, string(p.Outcome)+"  "+p.Text, events
	r.Broken++
	r.Cells = append(r.Cells, c)
	r.Findings = append(r.Findings, result.Finding{Problem: p, Cells: []string{name}, Moments: []string{"at " + c.Fault}, Repeat: "fencepost sweep --only " + name})
	return &r.Cells[len(r.Cells)-1]
}

func undecidedCell() *result.Result {
	r := passing()
	c := breakCell(r, "produce/before/fatal/first", judge.Problem{
		Outcome: cell.Undecided, Text: `orders "o-01" (line 1): not in "invoices", but records still wait in table "outbox"`, Advice: "find out why nothing takes them",
	})
	c.Breaks, c.Problems[0].Breaks, r.Findings[0].Breaks, r.Broken, r.Undecided = false, false, false, 0, 1
	r.WithoutFaults, r.InOrder = []string{`1 output for each record in "invoices"`}, true
	return r
}

func request(instance int, kind trace.Kind, text string) trace.Event {
	e := trace.Event{Instance: instance, Kind: kind, Text: text, Request: trace.Delivered, Response: trace.Delivered}
	if kind == trace.Called {
		e.Dependency = "DATABASE_URL"
	}
	return e
}

const insert = "INSERT INTO ledger VALUES ($1)"

func zombie() *result.Result {
	r := passing()
	late, cut := request(1, trace.Called, insert), request(2, trace.Called, "COMMIT")
	late.Mark, cut.Request, cut.Response = "a second time", trace.NotDelivered, ""
	c := breakCell(r, "DATABASE_URL/before/pause/2", judge.Problem{
		Outcome: "wrong value", Text: `accounts.balance of "c-2" is 97006, and 98503 without faults`,
		Because: "instance 1 ran INSERT after instance 2 had", Advice: "add a unique constraint",
	},
		trace.Event{Kind: trace.Fed, Text: "6 records arrive"},
		request(1, trace.Fetched, "Fetch orders 0..5"), request(1, trace.Called, "SELECT 1 FROM ledger"),
		trace.Event{Instance: 1, Kind: trace.Paused, Text: "SIGSTOP", Fault: "pause"},
		trace.Event{Instance: 2, Kind: trace.Started, Text: "starts"},
		request(2, trace.Joined, "joins group billing"), request(2, trace.Fetched, "Fetch orders 0..5"),
		request(2, trace.Called, insert), request(2, trace.Called, insert), cut, request(2, trace.Written, "Produce 6 records to invoices"),
		request(2, trace.Committed, "commits orders at 6"), request(2, trace.Request, "LeaveGroup"),
		trace.Event{Instance: 1, Kind: trace.Resumed, Text: "SIGCONT"}, late, request(1, trace.Called, "COMMIT"))
	c.Call, c.BrokeAgain, c.Output = insert, new(true), "billed o-02\n"
	r.Findings[0].Log = &logs.Quote{Lines: []string{"billed o-02"}, Entries: []logs.Entry{{Text: "billed o-02"}}}
	for name, note := range []string{"the second instance could not start: use {instance} in its port", "the group has one partition"} {
		for position := range 2 - name {
			c := cellResult(fmt.Sprintf("fetch/after/handover/%d", 2*name+position+1), cell.NotReached)
			c.Note = note
			r.Cells = append(r.Cells, c)
		}
	}
	return r
}

func unknownCause() *result.Result {
	r := passing()
	r.AtLeastOnce, r.FailedFast, r.NotRun, r.NotCompared, r.CouldNotRun = true, true, []string{"produce/after/kill/last"}, []string{"a-changelog", "b-changelog"}, 1
	r.Compared = []compare.Sink{
		{Name: compare.Effects, Method: compare.ByCount}, {Name: compare.CallsSink.Named("POST /charges"), Method: compare.ByIdentity},
		{Name: "totals", Method: compare.ByLast, Ordered: 3}, {Name: compare.TableSink.Named("sums"), Method: compare.ByValues}, {Name: "starts", Method: compare.NotAtAll},
	}
	r.NotTried = []trial.Untried{{What: "a handover", Why: "orders has one partition", Flag: "--topic orders:2"}}
	r.Service, r.Notes[0].Forbidden = false, true
	var events []trace.Event
	for i := range 40 {
		events = append(events, request(1, trace.Committed, fmt.Sprint("commits orders at ", i)))
	}
	events[1].Mark, events[15].Fault, events[15].Response = "too early", "kill after offset_commit", trace.NotDelivered
	breakCell(r, "offset_commit/after/kill/first", judge.Problem{Outcome: cell.Lost, Text: `orders "o-01"`, Advice: "commit later"}, slices.Clone(events)...)
	breakCell(r, "offset_commit/after/kill/last", judge.Problem{Outcome: "reordered", Text: `totals "c-1"`}, events...)
	breakCell(r, "fetch/after/disturb/first", judge.Problem{Outcome: cell.CouldNotRun, Text: "--disturb ended with exit code 1"})
	return r
}

// everywhere returns a result with a text in all fields that a program or its user can choose.
func everywhere(s string) *result.Result {
	r := &result.Result{
		Command: []string{s}, Input: 1, InputTopics: []string{s}, Compared: []compare.Sink{{Name: s}}, NotCompared: []string{s}, Error: s, NotRun: []string{s},
		Tried: []string{s}, NotTried: []trial.Untried{{What: s, Why: s, Flag: s}}, Notes: []note.Note{{Name: s, Text: s, Forbidden: true}},
	}
	e := trace.Event{Instance: 2, Text: s, Request: trace.Delivered, Error: s, Fault: s, Dependency: s, Mark: s}
	quote := &logs.Quote{Lines: []string{s}, Entries: []logs.Entry{{Process: s, Text: s}}}
	c := breakCell(r, s+"/a/"+s+"/b", judge.Problem{Outcome: cell.Lost, Text: s, Because: s, Advice: s, Log: quote}, e)
	c.Call, c.Note, c.Output = s, s, s
	return r
}

// application has a request that is half done, in a cell without a story.
func application() *result.Result {
	r := &result.Result{Command: []string{"api=./api", "worker=./worker"}, Processes: []string{"api", "worker"}, Seed: 42, Service: true, Requests: 3}
	r.Compared = []compare.Sink{{Name: compare.TableSink.Named("orders"), Method: compare.ByRows, Values: []string{"ref"}}, {Name: "orders", Method: compare.ByRows}}
	in := func(process string, e trace.Event) trace.Event {
		e.Process = process
		return e
	}
	c := breakCell(r, "produce/before/kill/POST-orders", judge.Problem{Outcome: cell.HalfDone, Text: `POST /orders (line 9) got no response. It is in table "orders", and not in topic "orders"`},
		in("worker", request(3, trace.Fetched, "Fetch orders-0 offset 0")), trace.Event{Kind: trace.Requested, Text: "POST /orders"},
		in("api", request(1, trace.Called, "COMMIT")), in("api", trace.Event{Instance: 1, Kind: trace.Killed, Text: "the program is killed", Fault: "kill"}),
		trace.Event{Kind: trace.Responded, Text: "no response"})
	c.Process = "api"
	r.Findings[0].Cells[0] = c.Name()
	return r
}
