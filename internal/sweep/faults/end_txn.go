package faults

import (
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
)

// With the faults of this file a transaction is committed, and the program does not learn that.

var (
	// Kafka reports any exception of the append to its transaction log with this code, and does not take the append back.
	endTxnErrorFault      = unknownCommitFault("error", "error UNKNOWN_SERVER_ERROR", "an EndTxn worked, and returned an error")
	endTxnDisconnectFault = unknownCommitFault(cell.Disconnect, "disconnect", "the response to an EndTxn was lost")
)

func unknownCommitFault(name string, action cell.Action, moment string) *Fault {
	return &Fault{
		Name: name, Class: cell.ClassFailure, Needs: cell.NeedsWrite, Moment: moment, Tried: "a commit that works and seems to fail",
		Owns: func(c cell.Cell) bool { return c.API == "end_txn" }, Applies: func(profile *cell.Profile) bool { return profile.TxnEnds > 0 },
		Script: playRule, Cause: causeOfUnknownCommit, Lenient: always, Breaks: damage,
		Cells: func(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
			return profile.Trials(cell.NewTarget("end_txn", "", profile.TxnEnds), cell.After, name, action), nil
		},
		AtRequest: &AtRequest{Cells: func(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
			if profile.TxnEnds == 0 {
				return nil, nil
			}
			return []cell.Trial{profile.Request.Trial(profile.Request.Route, cell.NewHit(cell.After, name, action, ""), cell.Point{Requests: "end_txn"})}, nil
		}},
	}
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
