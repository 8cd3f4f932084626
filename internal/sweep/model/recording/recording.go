// Package recording has what has happened in one run, as plain data that can be saved.
package recording

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Recording is what has happened in one run. It is plain data, and says nothing about what was right.
type Recording struct {
	Cell    cell.Cell // the zero value without faults
	Name    string
	Began   int64 // in seconds since 1970
	Seconds float64

	Ending   Ending
	Detail   string `json:",omitempty"` // what the run was waiting for, or why the fault was not reached
	Error    string `json:",omitempty"` // of the sweep itself
	Reached  bool   // the fault has happened
	ExitCode int    // of the last exit by the program itself
	Restarts int
	Failures int    // exits in a row without any work, before the last
	Crashing string `json:",omitempty"` // the process that has made those, if it has a name

	IsMachineError bool `json:",omitempty"` // Error can't be the program's reaction to the cell

	Stalled            time.Duration `json:",omitempty"` // how long the program had been silent when the sweep ended it for that
	Silence            time.Duration `json:",omitempty"` // the same before its last stop
	Terminated         bool          `json:",omitempty"` // that stop was SIGTERM, and no exit of its own
	Killed             bool          `json:",omitempty"` // because it had committed a record after its write had failed
	IsSpared           bool          `json:",omitempty"` // the cell has had no reason for its kill, and has only delayed a request
	HasStoppedFetching bool          `json:",omitempty"` // the consumer has sent no Fetch in the second half of its stall
	Hidden             bool          `json:",omitempty"` // the run has not come to its end, and an open transaction hides outputs
	Waited             time.Duration `json:",omitempty"` // for the transactions of a dead process
	Aborted            bool          `json:",omitempty"` // the sweep has aborted such a transaction without being asked to

	KilledAfter time.Duration `json:",omitempty"` // the SIGTERM that is the fault of the cell, because the process had not ended
	Failing     *trace.Streak `json:",omitempty"` // the error that the program kept getting when the sweep ended it

	Absence   *Absence              `json:",omitempty"` // of a member that has not taken part in a rebalance
	Rechecked bool                  `json:",omitempty"` // the sweep has restarted the program in the end, because its work was not committed
	Unsaved   *trace.RejectedCommit `json:",omitempty"` // the last commit then, if it was rejected
	Overdue   []string              `json:",omitempty"` // a sentence for each wait of the script that has run out

	OutlastedOutage bool `json:",omitempty"` // the program was still trying when the outage of a dependency ended

	BadRecord string `json:",omitempty"` // its value in words, unless cell.BadRecords says all
	Accepted  bool   `json:",omitempty"` // the program has taken that record for a good one, see play.Player.TryAlone
	BehindBad *int   `json:",omitempty"` // an input record that follows it in its partition

	Expiries []Expiry `json:",omitempty"` // of the leases of dead or stalled processes

	LeftOut []int      `json:",omitempty"` // see trial.Trial
	Pair    trial.Pair `json:",omitzero"`  // the same

	InputEnd   int `json:",omitempty"` // see trial.Trial
	ShorterEnd int `json:",omitempty"` // the InputEnd with which damage would stay that the run had on its way; 0 if it had none

	// NextFileAt is when the first input file after the fault was opened, as in the timeline. It is 0 if none had to wait until then.
	NextFileAt float64 `json:",omitempty"`
	// StuckBefore is the first record of that file, if the program had not got past a failure even after Trial.FileDelay. Otherwise it is 0.
	StuckBefore int `json:",omitempty"`

	Aimed       lists.Position `json:",omitempty"` // the input record that the fault was aimed at
	MissedInput bool           `json:",omitempty"` // the fault has hit only records that the program writes without input

	Lives       []lifecycle.Life // of all instances
	Trace       trace.State
	Events      []trace.Event
	Acts        []trace.Act      `json:",omitempty"`
	FailedCalls []FailedCall     `json:",omitempty"`
	Fed         []trace.Location // of each input record
	Chosen      []string         `json:",omitempty"` // the topics that have spec.Spec.Partitions
	FedAt       []float64        `json:",omitempty"` // when each was written, as in the timeline
	Refused     []string         `json:",omitempty"` // a sentence for each server that --confine has refused; the judge gets only those that are new in a cell
	Outputs     compare.Run
	Unnamed     Unnamed `json:",omitzero"`

	Late *Late `json:",omitempty"` // nil unless the run has outputs that may only have come late

	// Paced has the outputs of a run without faults whose input came slowly, see play.PaceControl. Mostly there is no such run.
	Paced compare.Run `json:",omitempty"`

	// HeldBack is how many records have waited for a full batch in a run without faults, see play.BatchControl. Mostly there is no such run.
	HeldBack int `json:",omitempty"`

	Purpose      trial.Purpose `json:",omitempty"`
	Requests     *RequestRun   `json:",omitempty"` // with --requests
	DeadLetter   *DeadLetter   `json:",omitempty"` // in the cell dead-letter
	BeforeResume compare.Run   `json:",omitempty"` // the outputs in the cell pause, if there are effects
	Resent       *Resent       `json:",omitempty"` // in the cell resent
	Retry        Retry         `json:",omitzero"`  // in the cell retry-topic

	Output      string    // the end of what the program printed
	FirstOutput string    `json:",omitempty"` // the same of its first process
	Printed     []Printed `json:"-"`          // by each process
	Log         logs.Log  `json:",omitzero"`  // of all processes, from their first start
	Teardown    string    `json:",omitempty"` // its error

	Expired  []string `json:",omitempty"` // the topics that have got records older than their retention.ms
	Bypasses []string `json:",omitempty"` // what has reached the user's databases so far, see checkDatabases

	SharedKey *dependency.SharedKey `json:",omitempty"`

	HitClient, HitSoftware string `json:",omitempty"` // of the request that the fault has hit

	// These are set for a program that ends.
	SentAgain      bool `json:",omitempty"` // see fault.Reaction
	AwaitsRefresh  bool `json:",omitempty"` // see fault.Reaction
	NoProduce      bool `json:",omitempty"` // it has failed, and no Produce request has arrived
	AwaitsResponse bool `json:",omitempty"` // at the time limit, a connection with a dropped response was still open

	Outlasted *fault.Retrying `json:",omitempty"` // nil unless a client has outlasted the fault long-outage

	Verdict *verdict.Report `json:"-"`          // of a program that ends
	Unfired []string        `json:",omitempty"` // why the rules have not fired
	Survey  *Survey         `json:",omitempty"` // of a run without faults

	Writes []trial.Point `json:",omitempty"` // each kind of call that has written
}

// Late has the outputs of a run without faults that has waited as long as a cell has taken.
type Late struct {
	Wait    time.Duration // after its last input
	Outputs compare.Run
}

// A Lease is a time that a dead process has written to rows which wait for a relay.
type Lease struct {
	Sink, Column string
	Time, Past   string // the value, and the one with which the lease has run out
	Opaque       string // the statement that may have set the time, if the sweep does not understand it; the time then stays
}

// An Expiry says that the sweep has moved the times of a column into the past, or why it could not.
type Expiry struct {
	Column string // see compare.FieldName
	Key    string `json:",omitempty"` // of Redis, which the sweep has deleted in place of that
	Error  string `json:",omitempty"`
}

// A FailedCall is a call that a fault has hit.
type FailedCall struct {
	Dependency string
	Text       string
	Fault      dependency.Action
	Delivered  bool    // the server has got it
	Seconds    float64 // as in the timeline
}

// Printed is the end of the output of one process.
type Printed struct{ Process, Output string }

// A DeadLetter is a bad record whose write is made to fail.
type DeadLetter struct {
	trace.Location        // in the input
	Sink           string // that the program writes such records to
}

// A Resent is an input record that is sent again, with the outputs at each step.
type Resent struct {
	Record int
	Copies []trace.Location

	Before       compare.Run // the first copy
	AfterCopy    compare.Run // and after the stop that follows it; nil if the run has ended before
	AfterRestart compare.Run // and before any second copy; nil without that restart
}

// A Retry is the second call for a record, which has come by way of a topic and was held.
type Retry struct {
	Topic  string // with {run} for the name of the run
	Killed bool   // because a commit in that topic had passed the record
}

// An Ending is why a run has ended.
type Ending string

// The endings.
const (
	Completed Ending = ""          // the result is whole, or waiting longer does not help
	Exited    Ending = "exited"    // the program has ended by itself
	Crashing  Ending = "crashing"  // it exits again and again
	TimedOut  Ending = "timed out" // see Options.Timeout
	Stuck     Ending = "stuck"     // it does not get past a record
	Abandoned Ending = "abandoned" // the fault cannot be reached
)

// A Survey is what only the runs without faults measure.
type Survey struct {
	Seed     uint64
	Workload ended.Workload
	Criteria verdict.Criteria `json:",omitzero"`
	Counted  []string         `json:",omitempty"` // see ended.CountedTopics
	Ordered  bool
	Attached bool // the program is a test
	HasFiles bool `json:",omitempty"` // in {dir}

	Habits map[string]pace.Habits `json:",omitempty"` // by process, from the first run of an application

	Background *compare.Background `json:"-"` // only from a run without input
	Partitions map[string]int      `json:"-"` // by topic, only from play.FirstStart

	Pace    pace.Pace
	Usage   process.Usage
	Settled bool // the program has committed all input before it was stopped
	Replays bool `json:",omitempty"` // it has no group, and its next process began at the first record

	Early         compare.Run                 `json:",omitempty"` // the outputs before there was any input
	Tables        map[string][]compare.Column `json:",omitempty"`
	WrittenTables []string                    `json:",omitempty"` // those of Tables that it writes to
	Written       []string                    // the topics of Outputs, sorted
	Skipped       []string                    `json:",omitempty"` // other topics that the program writes

	HasTopics    bool     `json:",omitempty"` // the user has declared some
	Unserved     []string `json:",omitempty"`
	Unknown      []string `json:",omitempty"` // topics that it has asked for, and that do not exist
	Empty        []string `json:",omitempty"` // declared topics without input or output
	Unused       []string `json:",omitempty"` // topics without a record that are read, declared or asked for, whatever their names
	ExpiringKeys []string `json:",omitempty"` // the tables of the keys of Redis that have a time to live
	Unreadable   []string `json:",omitempty"` // the sinks of the tables on which the URL's user has no privilege
	OtherServers []string `json:",omitempty"` // other addresses that it connects to

	Calls []trial.Calls `json:",omitempty"`

	Alone     map[int][]trace.Act `json:",omitempty"` // the acts that followed each record of a kind, when it was fed alone
	LacksActs bool                `json:",omitempty"` // that run has forgotten some to make room
	Snapshots []Snapshot          `json:",omitempty"` // only with play.Setting.KeepsSnapshots
}

// A Snapshot is the outputs after the first records of the input.
type Snapshot struct {
	Records int
	Outputs compare.Run
}

// Life returns the life with an index of trace.State.Lives.
func (r *Recording) Life(index int) lifecycle.Life {
	for _, l := range r.Lives {
		if l.Index == index {
			return l
		}
	}
	return lifecycle.Life{Index: index}
}

// GotError reports whether a request or a call of the program has failed.
func (r *Recording) GotError() bool {
	return len(r.FailedCalls)+len(r.Trace.Failures) > 0 || slices.ContainsFunc(r.Events, func(e trace.Event) bool { return e.Error != "" })
}

// HasDeliveredFailure reports whether a call has reached its server and has failed, so that it may have had its effect.
func (r *Recording) HasDeliveredFailure() bool {
	return slices.ContainsFunc(r.FailedCalls, func(call FailedCall) bool { return call.Delivered })
}

// AddedFault returns what the sweep has added to the fault of a cell, as the end of the sentence about its moment, or "".
func (r *Recording) AddedFault() string {
	if r.KilledAfter == 0 {
		return ""
	}
	return ", and the sweep killed it " + r.KilledAfter.String() + " later"
}

// Happened returns the cell that describes the run, which may have less than its plan.
func (r *Recording) Happened() cell.Cell {
	if r.IsSpared {
		return r.Cell.WithFault(r.Cell.API, r.Cell.Phase, cell.Delay)
	}
	return r.Cell
}

// StartOfFault returns the time in the timeline of the first fault, or 0 if there is none.
func (r *Recording) StartOfFault() (seconds float64) {
	if i := slices.IndexFunc(r.Events, func(e trace.Event) bool { return e.Fault != "" }); i >= 0 {
		return r.Events[i].Seconds
	}
	return 0
}

// EndOfFault returns the time in the timeline at which the program has last met a fault.
func (r *Recording) EndOfFault() (seconds float64) {
	for _, a := range r.Acts {
		if a.Fault != "" || a.Kind == trace.Disturbed {
			seconds = max(seconds, a.Ended)
		}
	}
	return seconds
}

// LastStop returns the time in the timeline at which the sweep has last stopped a process, or else the end of the run.
func (r *Recording) LastStop() (seconds float64) {
	for _, a := range slices.Backward(r.Acts) {
		if a.Kind == trace.Stopped {
			return a.Seconds
		}
	}
	return r.Seconds
}

// SinceFirstInput returns how long after the first input record a time in the timeline is.
func (r *Recording) SinceFirstInput(seconds float64) time.Duration {
	if len(r.FedAt) > 0 {
		seconds -= slices.Min(r.FedAt)
	}
	return time.Duration(seconds * float64(time.Second))
}
