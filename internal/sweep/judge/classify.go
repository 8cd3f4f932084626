package judge

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file decides which differences in the outputs of a service are proven. A missing record is not, as long as it may still come.

// A classified has the differences of a run, sorted by whether they are proven.
type classified struct {
	findings []compare.Finding // that are proven
	doubts   []Problem         // that are undecided
	isBehind bool              // some record is missing that the program has still to handle
	waitsIn  string            // the transit sink in which records of a blocked program wait, or ""

	mayAwaitBatch bool // the run is stuck, but the program is past its bad record
	leavesBatch   bool // the last records wait for a full batch, as a control shows

	outputs compare.Run // that were compared
	isWhole bool        // the program has handled the usual input to its end, so the outputs should be as without faults
}

// lacksRecord reports whether some record is lost, or may be.
func (c *classified) lacksRecord() bool {
	return len(c.doubts) > 0 || compare.Has(c.findings, compare.Lost)
}

// classify sorts the differences of a run. A duplicate and a proven loss count however the run has ended.
func classify(short *shortfall.Shortfall, r *recording.Recording, goal pace.Goal) (c classified) {
	c.isBehind = short.IsBlocked
	for _, f := range short.Findings {
		switch {
		case short.MayHeal(f):
			c.addByFate(short, f, r, goal)
		case r.Ending == recording.Completed || f.Kind == compare.Duplicated:
			c.findings = append(c.findings, f)
		}
	}
	return c
}

// addByFate splits a finding that more work of the program could make go away. The fate of each record decides whether its difference
// is proven, is undecided, or is work that the program has not come to.
func (c *classified) addByFate(short *shortfall.Shortfall, f compare.Finding, r *recording.Recording, goal pace.Goal) {
	hasBadRecord := goal == pace.PastBadRecord
	isBlocked := hasBadRecord && r.Ending == recording.Stuck
	hasStoppedEarly := r.Ending != recording.Completed || hasBadRecord && !short.IsSettled()
	tooEarly := firstTooEarly(short, r)
	usuallyLeavesBatch := len(short.Base.Tail) > 0

	proven := compare.Finding{Kind: f.Kind, Sink: f.Sink}
	var doubts []doubt // in the order in which they come up
	inDoubt := make(map[doubt]*compare.Finding)
	differences := f.Differences()
	for i, fate := range short.FatesOf(f) {
		d := doubtAbout(short, fate, f, r, goal)
		if d == nil && differences[i].IsPartial && fate.IsUncommitted() && !hasStoppedEarly {
			d = &uncommittedPart
		}
		switch {
		case fate == shortfall.InBatch && usuallyLeavesBatch: // the last records wait for a full batch without faults, too
			continue
		case d == &unfilledBatch && leavesUsualBatch(short, r):
			c.leavesBatch = true
		case f.Kind == compare.Waiting && isBlocked: // the blocked process may also be the relay that would send the record
			c.waitsIn = f.Holder.Sink
		case d != nil:
			c.mayAwaitBatch = c.mayAwaitBatch || d == &shiftedBatch
			if inDoubt[*d] == nil {
				doubts = append(doubts, *d)
				inDoubt[*d] = &compare.Finding{Sink: f.Sink}
			}
			inDoubt[*d].Add(differences[i])
		case fate.IsUncommitted() && hasStoppedEarly, differences[i].Input >= tooEarly:
			c.isBehind = true
		default:
			proven.Add(differences[i])
		}
	}
	if proven.Records > 0 {
		c.findings = append(c.findings, proven)
	}
	for _, d := range doubts {
		c.doubts = append(c.doubts, undecided(short.Base, inDoubt[d], d))
	}
}

// firstTooEarly returns the first input record that should have waited for an uncommitted record of an earlier file, in a run that has not
// come to its end. For example, a payment cannot be stored while its order is blocked. It returns the number of records if there is none.
func firstTooEarly(short *shortfall.Shortfall, r *recording.Recording) int {
	in := short.Base.Spec.Input
	if r.Ending == recording.Completed || !in.FeedsInOrder() {
		return in.Len()
	}
	for input := range short.Fed {
		if !short.IsCommitted(input) && short.Base.UsuallyCommits(input) { // the table of a join is never committed
			return in.EndOfFile(input)
		}
	}
	return in.Len()
}

// A doubt is why a missing record is not called lost, and what would decide it.
type doubt struct {
	Why, Advice   string
	waitsIn       string // see Problem
	isBehindBlock bool   // the same
	awaitsInput   bool   // the same
}

// The doubts that are the same in every run.
var (
	SilentGroup     = doubt{Why: "but a group that reads it never commits, so it may still be waiting", Advice: "let each group commit its offsets"}
	unfilledBatch   = doubt{Why: "and not committed, also after a restart", Advice: "if the program writes only full batches, let it write the rest after some time", awaitsInput: true}
	shiftedBatch    = doubt{Why: "and not committed, but the program has committed past the bad record", Advice: unfilledBatch.Advice, isBehindBlock: true}
	uncommittedPart = doubt{Why: "but only in part, and the record is not committed", Advice: "let the program commit its offsets, so that a run shows when it is done with a record"}
	storedElsewhere = doubt{Why: "but stored elsewhere, and the program did not run to its end", Advice: "let the program get past what has stopped it, so that it can finish its work"}
)

// doubtAbout returns why a run cannot tell whether a missing record is lost, or nil.
func doubtAbout(short *shortfall.Shortfall, fate shortfall.Fate, f compare.Finding, r *recording.Recording, goal pace.Goal) *doubt {
	flags := short.Base.Spec
	if lease := stillLeased(r, flags.Wait); lease != nil && !fate.IsGone() {
		return &doubt{Why: "but " + lease.why, Advice: lease.advice}
	}
	isCompleted := r.Ending == recording.Completed
	switch fate {
	case shortfall.InTransit: // such as a row in an outbox, whose relay may only be slow
		if f.Kind == compare.Waiting {
			return waitsIn(f.Holder.Sink, flags.Wait)
		}
		return waitsIn(short.BehindIn, flags.Wait)
	case shortfall.InBatch: // such as the last 2 of 12 records, if the program writes batches of 5
		return doubtAboutBatch(short, r, f.Sink, goal)
	case shortfall.Unproven: // a second group never commits, so nothing shows how far it has come
		if !isCompleted || goal == pace.PastBadRecord {
			return &SilentGroup
		}
	}
	if isCompleted || fate.IsUncommitted() {
		return nil
	}
	// The program has passed the record, but the run has ended early.
	if r.Hidden {
		return openTransaction(flags.AbortTransactions)
	}
	if fate == shortfall.Stored {
		return &storedElsewhere
	}
	return nil
}

// doubtsAfterBadRecord returns a problem if the program has passed a bad record, and a row lacks an update. The bad record itself may explain that.
func doubtsAfterBadRecord(short *shortfall.Shortfall) []Problem {
	missing := short.MissingWork()
	if len(missing) == 0 {
		return nil
	}
	sink := missing[0].Sink
	return []Problem{{
		Outcome: cell.Undecided, Sink: phrase.UserName(sink), Advice: cause.DropsBatchAdvice,
		Text: phrase.SinkName(sink) + " differs: it may lack the work of a good record, or only store the bad record or the offsets that follow it",
	}}
}

// openTransaction returns the doubt about outputs that cannot be read yet. abortsTransactions says that the command has that flag.
func openTransaction(abortsTransactions bool) *doubt {
	d := &doubt{Why: "but an open transaction hides a part of the outputs", Advice: "raise --timeout above the transaction's timeout"}
	if !abortsTransactions {
		d.Advice = "use --abort-transactions, or " + d.Advice
	}
	return d
}

// waitsIn returns the doubt about records that are still in an outbox or a retry topic when the run ends.
func waitsIn(sink string, wait time.Duration) *doubt {
	return &doubt{
		Why:     "but records still wait in " + phrase.SinkName(sink) + ", through which they only pass without faults",
		Advice:  "find out why nothing takes them from " + phrase.SinkName(sink) + "; if that only takes longer, " + offerWait(wait),
		waitsIn: sink,
	}
}

func undecided(b *baseline.Baseline, f *compare.Finding, d doubt) Problem {
	cause := phrase.MissingIn(f.Sink) + ", " + d.Why
	return Problem{
		Outcome: cell.Undecided, Sink: phrase.UserName(f.Sink), Records: f.Records, Names: NamesOf(f), Cause: cause, Advice: d.Advice, waitsIn: d.waitsIn,
		Text: phrase.RecordsText(b.Spec.Input.Index, f) + ": " + cause, IsBehindBlock: d.isBehindBlock, awaitsInput: d.awaitsInput,
	}
}
