package sweep

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// faults is the table of all faults, in the order of a report. Each is in a file fault_*.go.
var faults = []*Fault{
	killFault,
	fatalFault,
	disconnectFault,
	outageFault,
	loseFault,
	crashFault,
	moveFault,
	rebalanceFault,
	sigtermFault,
	backlogFault,
	disturbFault,
	abortedFault,
	pauseFault,
	handoverFault,
	sideBySideFault,
	overtakenFault,
	aheadFault,
	aloneFault,
	tombstoneFault,
	garbageFault,
	deadLetterFault,
	gapsFault,
	cutFault,
	unavailableFault,
	responseFault,
	twiceFault,
}

// A Fault is one kind of thing that goes wrong.
type Fault struct {
	Name   string
	Moment string // what happens, in words; {} stands for the request or the call, such as: after a Produce
	Tried  string // for the list of what was tried; faults with the same text share an entry, and {} stands for their number of requests

	Trouble Trouble // see Bug

	// Needs is what a process must have to get any cell.
	Needs Need
	// AtRequest is how the fault meets an application. It is nil if the fault needs the offsets of an input.
	AtRequest *AtRequest

	// Cells returns the cells of a process in a service, and what does not apply to it. It is nil if the fault needs a request.
	Cells  func(*Load) ([]Trial, []Untried)
	Script func(*player)
	// Cause returns the cause of a finding, if the recording shows one that is special to this fault. It may be nil.
	Cause func(*evidence) *cause

	Goal         pace.Goal
	EndsAtCommit bool // the outputs cannot show that the run is over
	TwoInstances bool
	Slow         bool // its cells start first

	// Compare returns the differences that count. If it is nil, all do.
	Compare func(*Baseline, compare.Run) []compare.Finding
	// Gentle reports whether a cell must not surprise a user whose sweep passes without it: what allows or skips a kill covers it, in front of
	// a real cluster it runs only on request, and it is not reached if it cannot be set up. It may be nil.
	Gentle func(Cell) bool
	// Breaks has the outcomes that break a gentle cell. If it is nil, all may.
	Breaks []Outcome
	// OnRequest reports whether the cells run only if a pattern names the fault. It may be nil.
	OnRequest func(*Load) bool
	// Follows reports whether the run of another cell calls for the cells of this fault. Only then do they run, after all others, unless a
	// pattern names the fault. It may be nil.
	Follows func(*Recording, *Baseline) bool
	// Judge returns the problems of a run in place of the comparison. It may be nil.
	Judge func(*Recording, *Baseline) []Problem
}

// A Need is what a fault needs in a process.
type Need uint8

// The needs.
const (
	needsInput Need = iota // it reads the input of a service, or a record of a request
	needsWrite             // any process that writes or calls
	needsKey               // it makes the first write of a request with an idempotency key
)

// has reports whether the process of a load meets a need.
func (l *Load) has(n Need) bool {
	switch r := l.request; {
	case n == needsWrite:
		return true
	case n == needsKey:
		return r != nil && r.HasKey && r.First != nil && r.firstWriter().Instance == l.share.Instance
	case r != nil:
		return len(l.share.Inputs) > 0
	}
	return l.share.Instance <= stage.ReaderNumber
}

// An AtRequest is the part of a Fault that differs if requests are the input.
type AtRequest struct {
	Moment, Tried string // if they are "", those of the fault
	Cells         func(*Load) ([]Trial, []Untried)
	// Before is called in place of setting the trap, and AtTrap when the application has come to it. They may be nil.
	Before, AtTrap func(*requester)
}

// cells returns the cells of one process.
func (f *Fault) cells(l *Load) ([]Trial, []Untried) {
	switch {
	case !l.has(f.Needs):
	case l.request == nil && f.Cells != nil:
		return f.Cells(l)
	case l.request != nil && f.AtRequest != nil:
		return f.AtRequest.Cells(l)
	}
	return nil, nil
}

func always(Cell) bool { return true }

// damage are the outcomes in which records are lost or doubled.
var damage = []Outcome{Lost, HalfDone, Unexpected, Duplicated, WrongValue, Reordered}

// kind returns the fault of a cell of a service or an application.
func (c Cell) kind() *Fault {
	return faults[slices.IndexFunc(faults, func(f *Fault) bool { return f.Name == c.Fault })]
}

// texts returns Fault.Moment and Fault.Tried for a cell.
func (c Cell) texts() (moment, tried string) {
	f := c.kind()
	if c.Request != "" {
		return cmp.Or(f.AtRequest.Moment, f.Moment), cmp.Or(f.AtRequest.Tried, f.Tried)
	}
	return f.Moment, f.Tried
}

func (f *Fault) isGentle(c Cell) bool { return f.Gentle != nil && f.Gentle(c) }

// soften keeps the problems of a gentle cell from breaking it, unless they are among Breaks. A bad record may add to a count.
func (f *Fault) soften(problems []Problem) {
	for i, p := range problems {
		if f.Breaks != nil && !slices.Contains(f.Breaks, p.Outcome) || f.Goal == pace.PastBadRecord && p.Direction == direction(true) {
			problems[i].Breaks = false
		}
	}
}

func (f *Fault) differences(b *Baseline, outputs compare.Run) []compare.Finding {
	if f.Compare != nil {
		return f.Compare(b, outputs)
	}
	return b.Reference.Compare(outputs)
}

// scripted returns a cell whose fault the script causes itself.
func scripted(api, phase, fault string) []Trial {
	return []Trial{{Cell: newCell(api, phase, fault, first, "")}}
}

func untried(what, why, flag string) []Untried { return []Untried{{What: what, Why: why, Flag: flag}} }

// A target is the requests of one API that a fault may hit.
type target struct {
	api, conditions string
	requests        int
}

// trial returns the cell in which an action hits one of the requests.
func (t target) trial(phase, fault string, action stage.Action, at position) Trial {
	point := stage.Point{Phase: phase, Requests: t.api + t.conditions + at.condition()}
	return Trial{Cell: newCell(t.api, phase, fault, at.name, point.Rule(action)), point: point, action: action}
}

// trials returns the cells for the first, the middle and the last request. The broker starts with their rules, unless the script has to feed
// a prelude first.
func (l *Load) trials(t target, phase, fault string, action stage.Action) (all []Trial) {
	for _, at := range positions(t.requests) {
		trial := t.trial(phase, fault, action, at)
		trial.atLaunch = l.Prelude == 0 || at.nth > 1 || t.api == "produce" || t.api == "fetch"
		all = append(all, trial)
	}
	return all
}

func (l *Load) produces() target {
	return target{"produce", topicCondition(l.Outputs) + " attempt=1", l.Produces}
}

func (l *Load) acknowledgements() target { return target{"share_acknowledge", "", l.Acknowledges} }

func (l *Load) commits() []target {
	return []target{{"offset_commit", "", l.Commits}, {"txn_offset_commit", "", l.TxnCommits}, {"end_txn", "", l.TxnEnds}, l.acknowledgements()}
}

// maxOwnCells is the number of output topics that get cells of their own.
const maxOwnCells = 10

// inEachTopic returns a cell for the first Produce of each output topic, if there are several. A program may wait for the result in
// one topic, and not in another.
func (l *Load) inEachTopic(fault string, action stage.Action) (all []Trial) {
	for _, topic := range l.Outputs[:min(len(l.Outputs), maxOwnCells)] {
		if len(l.Outputs) > 1 {
			t := target{"produce", topicCondition([]string{topic}) + " attempt=1", 1}.trial(before, fault, action, position{firstIn + topic, 1})
			t.atLaunch = true
			all = append(all, t)
		}
	}
	return all
}

// topicCondition returns the condition of a fault rule for topics. It is "" if the rule would become too long.
func topicCondition(topics []string) string {
	list := strings.ReplaceAll(strings.Join(topics, ","), stage.PlaceholderRun, "*")
	if list == "" || len(list) > fault.MaxRuleLength/2 {
		return ""
	}
	return " topic=" + list
}

// requestNames are the APIs of cells in words.
var requestNames = map[string]string{
	"produce": "a Produce", "init_producer_id": "an InitProducerId", "fetch": "a Fetch",
	"offset_commit": "an OffsetCommit", "txn_offset_commit": "a TxnOffsetCommit", "end_txn": "an EndTxn", "share_acknowledge": "an acknowledgement",
}

// moment says in words what happens in a cell. call is the statement or request at a dependency, or "".
func (c Cell) moment(call string) string {
	moment, ok := endedMoments[c.Fault]
	if !ok || c.Request != "" {
		moment, _ = c.texts()
	}
	if strings.Contains(moment, theProcess) {
		moment = strings.ReplaceAll(moment, theProcess, nameOf(c.Process))
	} else if c.Process != "" {
		moment = c.Process + ": " + moment
	}
	if call != "" {
		return strings.ReplaceAll(moment, "{}", c.Phase+" "+quote(call))
	}
	return strings.ReplaceAll(moment, "{}", c.Phase+" "+requestNames[c.API])
}
