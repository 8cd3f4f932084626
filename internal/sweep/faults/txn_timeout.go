package faults

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

const (
	faultTxnTimeout = "transaction-timeout"
	txnTimeoutTried = "a transaction that times out"
)

// txnTimeoutFault holds a request that commits a transaction, and lets that transaction time out. The producer is fenced as after a
// takeover, but the consumer keeps its partitions and its position.
// A program that stores its position before it commits, as in a two-phase commit, cannot get the aborted records back.
// It needs a long transaction.timeout.ms.
var txnTimeoutFault = &Fault{
	Name: faultTxnTimeout, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a transaction timed out {}", Tried: txnTimeoutTried,
	Applies: func(profile *trial.Profile) bool { return profile.TxnEnds > 0 },
	Cells:   txnTimeoutCells, Script: playTxnTimeout, Cause: causeOfTxnTimeout,
	Lenient: always, Wrong: damage, MayGiveUp: true,
}

// txnTimeoutCells has a cell for each of the two requests, because they get different errors. In version 2 of transactions, Java's
// producer throws ProducerFencedException only at the TxnOffsetCommit.
func txnTimeoutCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	if profile.TxnEnds == 0 {
		return nil, nil
	}
	if profile.Upstream { // after an admin's abort, an EndTxn gets another error than after a timeout
		return nil, trial.NotTried(txnTimeoutTried, "the cluster is a real one", "")
	}
	for _, t := range []trial.Target{trial.NewTarget("txn_offset_commit", "", profile.TxnCommits), trial.NewTarget("end_txn", "", profile.TxnEnds)} {
		if t.Requests > 0 {
			all = append(all, t.Trial(cell.Before, faultTxnTimeout, trial.Hold, cell.FirstRequest))
		}
	}
	return all, nil
}

func playTxnTimeout(p *play.Player) {
	p.KeepsLastRecord = p.Base.Profile.TxnCommits > 0 // see playAbortingRule
	p.Begin()
	p.Spring()
	if p.Failed() {
		return
	}
	id, ok := p.Stage.Kafka.ExpireHeldTransaction()
	if ok {
		noteTimeout(p, id)
	} else {
		p.Abandon("no transaction was open at that request")
	}
	p.Trap.Release()
	p.Reach()
	p.Finish()
}

// noteTimeout adds the act that ends the transaction. Without it, the next commit with that id would seem to commit the aborted writes.
func noteTimeout(p *play.Player, id string) {
	event := trace.Event{
		Kind: trace.Disturbed, Fault: faultTxnTimeout, Instance: p.Stage.Target.Number,
		Text: "transaction " + phrase.Quote(id) + " times out: it is aborted, and its producer is fenced",
	}
	p.Stage.Kafka.Trace.NoteAct(time.Now(), trace.Act{Event: event, Conn: id, Txn: trace.Aborts})
}

func causeOfTxnTimeout(e *cause.Evidence) *cause.Cause {
	if !e.IsLoss() || !readsOnAfterTimeout(e) {
		return nil
	}
	return &cause.Cause{
		Text: e.Missing() + ", and committed by a later transaction without being read again", Mistake: cause.IgnoresFencing, Mark: "after the timeout",
		Advice: "a fenced producer does not mean that the partitions have moved: seek back to the committed offsets, or exit",
	}
}

// readsOnAfterTimeout reports whether one process has fetched the record once, and has committed it in a transaction after the timeout.
func readsOnAfterTimeout(e *cause.Evidence) bool {
	if e.Commit == nil || e.Reread || !slices.Contains(e.GotBy, e.Commit.Life) {
		return false
	}
	isPlainCommit := func(a trace.Act) bool { return a.Kind == trace.Committed && a.Txn == "" && a.Life == e.Commit.Life }
	if slices.ContainsFunc(e.Rec.Acts, isPlainCommit) {
		return false // for example, auto-commit passes the record while the program exits
	}
	return slices.ContainsFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Fault == faultTxnTimeout && a.Seconds < e.Commit.Seconds })
}
