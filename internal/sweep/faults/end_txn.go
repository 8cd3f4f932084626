package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// With the faults of this file, the commit of a transaction fails or seems to.

const (
	faultError         = "error"
	unknownCommitTried = "a commit that works and seems to fail"
)

// unknownError is what Kafka returns after an unexpected exception.
const unknownError trial.Action = "error UNKNOWN_SERVER_ERROR"

var (
	// Kafka reports any exception of the append to its transaction log with this code, and does not take the append back.
	endTxnErrorFault = endTxnFault(cell.After, unknownError, Fault{
		Name: faultError, Moment: "an EndTxn worked, and returned an error", Tried: unknownCommitTried, Script: playRule, Cause: causeOfUnknownCommit,
	})
	endTxnDisconnectFault = endTxnFault(cell.After, "disconnect", Fault{
		Name: cell.Disconnect, Moment: "the response to an EndTxn was lost", Tried: unknownCommitTried, Script: playRule, Cause: causeOfUnknownCommit,
	})
	// The same code may mean that nothing is committed, as has been reported for Redpanda. A program then aborts, as after a rejected batch, or exits.
	rejectedCommitFault = endTxnFault(cell.Before, unknownError, Fault{
		Name: faultError, Moment: "an EndTxn was rejected", Tried: "a commit that is rejected", Script: playAbortingRule, Cause: causeOfRejectedCommit, MayGiveUp: true,
		Parts: func(c cell.Cell) []cell.Cell {
			return []cell.Cell{c.WithFault(c.API, cell.After, faultError), c.WithFault("produce", cell.Before, cell.Fatal), c.WithFault(c.API, c.Phase, cell.Kill)}
		},
	})
)

// endTxnFault completes a fault that hits an EndTxn.
func endTxnFault(phase string, action trial.Action, f Fault) *Fault {
	f.Class, f.Needs, f.Lenient, f.Wrong = cell.ClassFailure, trial.NeedsWrite, always, damage
	f.Owns = func(c cell.Cell) bool { return c.API == "end_txn" && c.Phase == phase }
	f.Applies = func(profile *trial.Profile) bool { return profile.TxnEnds > 0 }
	f.Cells = func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		return profile.Trials(trial.NewTarget("end_txn", "", profile.TxnEnds), phase, f.Name, action), nil
	}
	f.AtRequest = &AtRequest{Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if profile.TxnEnds == 0 {
			return nil, nil
		}
		return []trial.Trial{profile.Request.Trial(profile.Request.Route, trial.NewHit(phase, f.Name, action, ""), trial.Point{Requests: "end_txn"})}, nil
	}}
	return &f
}

// afterRejectedCommit is the advice for any damage in the topics of the transaction. For example, franz-go 1.21.4 sends the records again without an abort.
const afterRejectedCommit = "after a commit that fails, exit, or abort the transaction and seek back to the committed offsets. " +
	"If the program does that, or leaves it to its Kafka client, the client may be at fault: try its newest version"

func causeOfRejectedCommit(e *cause.Evidence) *cause.Cause {
	if e.Base.Profile.TxnCommits == 0 || !e.IsInTopic() {
		return nil // the offsets or the output are no part of the transaction
	}
	c := &cause.Cause{Advice: afterRejectedCommit, Reach: cause.AtThisFault}
	switch {
	case e.IsLoss() && e.Commit != nil && e.Rec.Restarts == 0: // after an exit, state in memory may explain the loss
		c.Text, c.Mistake = e.Missing()+", and committed after an EndTxn had been rejected", cause.CommitsPastFailure
	case e.IsRepeat():
		c.Text, c.Mistake = e.Again()+" after an EndTxn had been rejected", cause.RepeatsWork
	default:
		return nil
	}
	return c
}

func causeOfUnknownCommit(e *cause.Evidence) *cause.Cause {
	if !e.IsRepeat() || e.Base.Profile.TxnCommits == 0 || !e.IsInTopic() {
		return nil
	}
	return &cause.Cause{
		Text: e.Again() + ", because the program repeated a transaction whose commit had worked", Mistake: cause.RepeatsWork, Reach: cause.AtThisFault,
		Advice: "a commit that fails may have worked: retry the commit itself or exit, and go on from the group's committed offsets, not from a position in memory" + e.OrAllow(),
	}
}
