// Package faults has the table of all faults. The file of a fault has its cells, its script, and the causes that are special to it.
package faults

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// table is the table of all faults, in the order of a report.
var table = []*Fault{
	orderFault,
	killFault,
	fatalFault,
	deadProducerFault,
	disconnectFault,
	metadataFault,
	outageFault,
	onePartitionFault,
	partitionErrorFault,
	fetchDisconnectFault,
	endTxnErrorFault,
	endTxnDisconnectFault,
	rejectedCommitFault,
	txnTimeoutFault,
	loseFault,
	crashFault,
	moveFault,
	moveCoordinatorFault,
	moveInputFault,
	rebalanceFault,
	sigtermFault,
	backlogFault,
	loadingFault,
	disturbFault,
	abortedFault,
	pauseFault,
	handoverFault,
	joinFault,
	sideBySideFault,
	overtakenFault,
	outputLagFault,
	aheadFault,
	aloneFault,
	tombstoneFault,
	garbageFault,
	emptyObjectFault,
	unstorableFault,
	hugeNumbersFault,
	deadLetterFault,
	gapsFault,
	lagFault,
	resentFault,
	cutFault,
	unavailableFault,
	responseFault,
	callOutageFault,
	outageSigtermFault,
	deadlockFault,
	midPollFault,
	retryTopicFault,
	lateRetryFault,
	twiceFault,
	swapFault,
	slowCommitFault,
	lostUpdateFault,
	relayLagFault,
	consumerLagFault,
	replayFault,
}

// A Fault is one kind of thing that goes wrong.
type Fault struct {
	Name   string
	Moment string // what happens, in words; {} stands for the request or the call, such as: after a Produce
	Verb   string // joins the process and a Moment that has no subject, as "was" does for: killed {}
	Tried  string // for the list of what was tried; faults with the same text share an entry, and {} stands for their number of requests

	// Untried is the same for the list of what was not tried, if it differs.
	Untried string
	// Owns reports whether a cell with the name is one of this fault, if another fault has that name, too.
	Owns func(cell.Cell) bool

	Class cell.FaultClass // see Bug

	// Applies reports whether a process does what the fault is about. If it is nil, each consumer does. Such a process gets a cell, or else
	// the report lists the fault as not tried.
	Applies func(*trial.Profile) bool
	// Needs is what a process must have to get any cell.
	Needs trial.Need
	// AtRequest is how the fault meets an application. It is nil if the fault needs the offsets of an input.
	AtRequest *AtRequest

	// Cells returns the cells of a process in a service, and what does not apply to it. It is nil if the fault needs a request.
	Cells  func(*trial.Profile) ([]trial.Trial, []trial.Untried)
	Script func(*play.Player)
	// Cause returns the cause of a finding, if the recording shows one that is special to this fault. It may be nil.
	Cause func(*cause.Evidence) *cause.Cause

	Aim          shortfall.Aim // the zero value if the outputs must be the same as without faults
	TwoInstances bool
	// NeedsPartitions says that it shows nothing with one partition, or much less. See baseline.ChosenPartitions.Two.
	NeedsPartitions bool
	Slow            bool // its cells start first
	HasOwnPace      bool // its script may change the outputs by how it feeds the input, and so obeys Trial.WithoutFault

	// Unproven says why a correct program may have any damage in its cells, or is "". Such damage leaves a sweep undecided.
	Unproven string

	// Lenient reports whether a cell must not surprise a user whose sweep passes without it: what allows or skips a kill covers it, in front of
	// a real cluster it runs only on request, and it is not reached if it cannot be set up. It may be nil.
	Lenient func(cell.Cell) bool
	// Parts returns the plainer cells that fail a program in the same way as a lenient one. What allows or skips one of them covers that cell, too,
	// and so does a bug that an earlier report has after its class of fault. It may be nil.
	Parts func(cell.Cell) []cell.Cell
	// Wrong has the outcomes that are wrong in a lenient cell. If it is nil, all may be.
	Wrong []cell.Outcome
	// MayGiveUp says that a correct program may give the record up, as when the fault outlasts its retries. So a --forbid for what passes there has to name the cell.
	MayGiveUp bool
	// TestsRetries says that a cell finds the mistakes of a program that has learned to retry, such as retrying a bad record for ever.
	TestsRetries bool
	// OnRequest reports whether the cells run only if a pattern or --forbid names the fault. It may be nil.
	OnRequest func(*trial.Profile) bool
	// WhyRequest returns why a program needs those cells more than others do, or "". It may be nil.
	WhyRequest func(*baseline.Baseline) string
	// Follows reports whether the run of another cell calls for the cells of this fault. Only then do they run, after all others, unless a
	// pattern names the fault. Of its cells at a dependency, the first runs whose call that run has hit. It may be nil.
	Follows func(*recording.Recording, *baseline.Baseline) bool
	// Judge returns the problems of a run in place of the comparison. It may be nil.
	Judge func(*recording.Recording, *baseline.Baseline) []judge.Problem
	// Notes returns the notes of a run that Judge decides about. It may be nil.
	Notes func(*recording.Recording, *baseline.Baseline) []note.Note
	// CopiedIDs returns the values that the bad record has from an input record, and that may be ids, each with its field. It may be nil.
	CopiedIDs func(*baseline.Baseline) map[string]string
}

// An AtRequest is the part of a Fault that differs if requests are the input.
type AtRequest struct {
	Moment, Tried  string // if they are "", those of the fault
	Cells          func(*trial.Profile) ([]trial.Trial, []trial.Untried)
	Before, AtTrap func(*play.RequestPlayer) // see play.Requests
	Script         func(*play.Player)        // takes the place of those two, if it is set
}

func (a *AtRequest) script() func(*play.Player) {
	if a.Script != nil {
		return a.Script
	}
	return play.Requests(a.Before, a.AtTrap)
}

// cells returns the cells of one process.
func (f *Fault) cells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	switch {
	case !profile.Has(f.Needs):
		return nil, nil
	case profile.Request == nil && f.Cells != nil:
		return f.Cells(profile)
	case profile.Request != nil && f.AtRequest != nil:
		return f.AtRequest.Cells(profile)
	}
	return nil, nil
}

func always(cell.Cell) bool { return true }

// damage are the outcomes in which work is lost, repeated or wrong.
var damage = []cell.Outcome{cell.Lost, cell.HalfDone, cell.Unexpected, cell.Duplicated, cell.WrongValue, cell.Reordered}

// endedFaults are those that only programs which end meet.
var endedFaults = []*Fault{
	{Name: cell.Drop, Class: cell.ClassFailure, Verb: "met", Moment: "a drop {}", Tried: failedWrites, Slow: true},
	{Name: cell.Retriable, Class: cell.ClassFailure, Verb: "met", Moment: "a retriable error {}", Tried: failedWrites},
	{Name: cell.Delay, Class: cell.ClassFailure, Verb: "met", Moment: "a delay {}", Tried: "slow responses"},
	{
		Name: cell.LongOutage, Class: cell.ClassFailure, Verb: "met", Moment: "a long outage {}", Tried: "an outage until the client gives up",
		Slow: true, MayGiveUp: true,
	},
	{
		Name: cell.OnePartitionFatal, Class: cell.ClassFailure, Moment: "one partition of a Produce got a fatal error, and the others were stored", Tried: failedWrites,
		MayGiveUp: true,
	},
}

// All returns the faults of every kind of program.
func All() []*Fault { return slices.Concat(table, endedFaults) }

// Of returns the fault of a cell. Two faults may share a name, such as the outage of a partition and of a dependency. Then Owns decides.
// An earlier report may have an unknown fault, which counts as a failure.
func Of(c cell.Cell) *Fault {
	var general *Fault
	for _, f := range All() {
		if f.Name != c.Fault {
			continue
		}
		if f.Owns == nil {
			general = f
		} else if f.Owns(c) {
			return f
		}
	}
	return cmp.Or(general, &Fault{Name: c.Fault, Class: cell.ClassFailure})
}

// ScriptOf returns how a cell is played.
func ScriptOf(b *baseline.Baseline, c cell.Cell) *play.Script {
	if b.Program == spec.Ends {
		return play.EndsWithFault
	}
	f := Of(c)
	script := &play.Script{Aim: f.Aim, Play: f.Script, TwoInstances: f.TwoInstances}
	if isInApplication(c) {
		script.Play = f.AtRequest.script()
	}
	return script
}

// RulesOf returns how a cell is judged.
func RulesOf(b *baseline.Baseline, c cell.Cell) *judge.Rules {
	f := Of(c)
	rules := &judge.Rules{Moment: MomentOf(c, CallOf(&b.Profile, c)), Class: f.Class, MayGiveUp: f.MayGiveUp}
	if b.Program.KeepsRunning() { // for a program that ends, ended.Judge has the rules
		rules.Aim, rules.Cause, rules.Judge, rules.Notes, rules.CopiedIDs = f.Aim, f.Cause, f.Judge, f.Notes, f.CopiedIDs
		rules.IsLenient, rules.Wrong = f.IsLenient(c), f.Wrong
	}
	if isOfFurtherKind(c) && rules.Wrong == nil {
		rules.Wrong = damage
	}
	if b.Profile.IsAtTopicEnd(c) {
		rules.Wrong = append(slices.Clip(damage), cell.Hung)
	}
	return rules
}

// TextsOf returns Fault.Moment and Fault.Tried for a cell.
func TextsOf(c cell.Cell) (moment, tried string) {
	f := Of(c)
	if isInApplication(c) {
		return cmp.Or(f.AtRequest.Moment, f.Moment), cmp.Or(f.AtRequest.Tried, f.Tried)
	}
	return f.Moment, f.Tried
}

// IsLenient reports whether a cell of the fault is lenient, see Fault.Lenient.
func (f *Fault) IsLenient(c cell.Cell) bool {
	if isOfFurtherKind(c) {
		return true
	}
	return f.Lenient != nil && f.Lenient(c)
}

// DependsOnTiming reports whether the fault of a cell meets a service wherever that happens to be after a Fetch.
// Other cells wait for a particular call or request.
func DependsOnTiming(c cell.Cell) bool { return c.API == "fetch" && !isInApplication(c) }

// IsWrittenByUser reports whether the user has supplied the fault of a cell, as a command or a response.
func IsWrittenByUser(c cell.Cell) bool { return c.Fault == faultDisturb || c.Fault == faultResponse }

// isOfFurtherKind reports whether a cell was added for one kind of record or request, as DATABASE_URL/before/cut/2@events-9 is.
func isOfFurtherKind(c cell.Cell) bool { return c.Kind != "" }

// isInApplication reports whether a cell is at an HTTP request.
func isInApplication(c cell.Cell) bool { return c.Request != "" }

// requestNames are the APIs of cells in words.
var requestNames = map[string]string{
	"produce": "a Produce", "init_producer_id": "an InitProducerId", "fetch": "a Fetch",
	"offset_commit": "an OffsetCommit", "txn_offset_commit": "a TxnOffsetCommit", "end_txn": "an EndTxn", "share_acknowledge": "an acknowledgement",
}

// MomentOf says in words what happens in a cell. call is the statement or request at a dependency, or "".
func MomentOf(c cell.Cell, call string) string {
	moment, _ := TextsOf(c)
	return fillIn(moment, c, targetOf(c, call))
}

// ClauseOf returns the text of MomentOf as a clause that can follow "when", such as "the program was killed after a Produce".
func ClauseOf(c cell.Cell, call string) string { return clauseAt(c, targetOf(c, story.Brief(call))) }

// BriefClauseOf is ClauseOf with the name of the dependency in place of the call's text.
func BriefClauseOf(c cell.Cell, call string) string {
	if call == "" {
		return ClauseOf(c, call)
	}
	return clauseAt(c, "a call to "+c.API)
}

// targetOf names the call that a cell hits, or else its request to Kafka.
func targetOf(c cell.Cell, call string) string {
	if call == "" {
		return requestNames[c.API]
	}
	return phrase.Quote(call)
}

func clauseAt(c cell.Cell, target string) string {
	moment, _ := TextsOf(c)
	if f := Of(c); f.Verb != "" && moment == f.Moment {
		moment = trial.TheProcess + " " + f.Verb + " " + moment
	}
	if c.Process != "" && !strings.Contains(moment, trial.TheProcess) {
		moment += " (in " + trial.TheProcess + ")"
	}
	return fillIn(moment, c, target)
}

// fillIn puts the name of a cell's process into the text of a moment, and replaces {} with words such as "after a Produce".
func fillIn(moment string, c cell.Cell, target string) string {
	if strings.Contains(moment, trial.TheProcess) {
		moment = strings.ReplaceAll(moment, trial.TheProcess, phrase.NameOf(c.Process))
	} else if c.Process != "" {
		moment = c.Process + ": " + moment
	}
	return strings.ReplaceAll(moment, "{}", c.Phase+" "+target)
}
