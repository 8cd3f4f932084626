package journal

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkUncommitted forgets transactions that were never committed if all of their records were written again, as after
// a crash. It reports whether there were any to check. An open transaction may still be committed, so it is checked only if the
// verdict is final.
func (j *Journal) checkUncommitted(ctx context.Context, final bool) (checked bool) {
	var open []*verdict.Transaction
	j.withLock(func() { open = j.tracker.Undecided(final) })
	for _, x := range open {
		j.checkTransaction(ctx, x, true)
	}
	return len(open) > 0
}

// deletionTime limits the delay of a DeleteTopics request: no search begins after it. Transactions that were not searched count as
// unreadable.
const deletionTime = time.Second

// checkBeforeDeletion checks the uncommitted transactions of topics while their records can still be read.
func (j *Journal) checkBeforeDeletion(ctx context.Context, r *kmsg.DeleteTopicsRequest) {
	deleted := func(topic string) bool {
		return slices.Contains(r.TopicNames, topic) ||
			slices.ContainsFunc(r.Topics, func(t kmsg.DeleteTopicsRequestTopic) bool { return t.Topic == nil || *t.Topic == topic }) // nil: by id
	}
	var open []*verdict.Transaction
	j.withLock(func() { open = j.tracker.BeforeDeletion(deleted) })
	began := time.Now()
	for _, x := range open {
		if time.Since(began) < deletionTime {
			j.checkTransaction(ctx, x, false)
		}
	}
}

// checkTransaction searches the log for the records of a transaction that was not committed. It forgets an open transaction only
// if mayForgetOpen is set, because the client may still commit it.
func (j *Journal) checkTransaction(ctx context.Context, x *verdict.Transaction, mayForgetOpen bool) {
	m := j.findMarker(ctx, x)
	if m.commit { // by a delayed EndTxn request, or just now by a client that still runs
		if mayForgetOpen || j.snapshot(x).Abandoned {
			j.endFromLog(ctx, x)
		}
		return
	}
	j.checkKeptInput(ctx, x)
	var again *verdict.Rewrites // nil if the log need not be searched
	id, reprocessed := j.Criteria().IdentityOf, false
	j.withLock(func() {
		x.TimedOut = m.found
		if m.found && x.WantsAbort() && !j.tracker.ConfirmAbort(x) {
			return
		}
		reprocessed = j.tracker.Reprocessed(x)
		given, maybeReprocessed := id, x.MaybeReprocessed
		id = func(topic string) verdict.Identity {
			id := given(topic)
			if (reprocessed || maybeReprocessed) && id == verdict.IdentityNone || reprocessed && id == verdict.IdentityValue {
				return verdict.IdentityKey // the values may differ
			}
			return id
		}
		again = j.tracker.NewRewrites(x, id)
	})
	if again == nil {
		return
	}
	topics := make(map[string]bool)
	removed, err := j.readTransaction(ctx, x, id, func(d verdict.Delivery, records verdict.Records) {
		topics[d.Topic] = true
		again.Add(d.Topic, records)
	})
	for topic := range topics {
		if err == nil {
			err = j.readCounted(topic, false).EachBatchOfAll(ctx, func(partition int32, b *kmsg.RecordBatch, raw []byte) error {
				again.Read(topic, partition, b, raw)
				return nil
			})
		}
	}
	rewritten := again.Complete() || reprocessed && !again.LacksFew()
	if err == nil && !rewritten {
		removed, err = j.readTransaction(ctx, x, id, func(d verdict.Delivery, records verdict.Records) { again.AddLost(d.Topic, records) })
	}
	if err != nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if removed != nil { // the search has seen only some of the records
		rewritten = reprocessed || !x.NeedsRecords()
	}
	if rewritten && (mayForgetOpen || m.found || x.Aborted) {
		j.tracker.Forget(x)
		return
	}
	x.SetLost(again)
	j.tracker.SetUnreadable(x, removed)
}

// checkRepeatedBy forgets a transaction whose commit failed if the next one has committed the same records. That is the usual case, and
// retention may remove both before a verdict is asked for.
func (j *Journal) checkRepeatedBy(ctx context.Context, failed, next *verdict.Transaction) {
	var again *verdict.Rewrites
	id := j.Criteria().IdentityOf
	j.withLock(func() { again = j.tracker.NewRewrites(failed, id) })
	if unreadable, _ := j.readTransaction(ctx, failed, id, func(d verdict.Delivery, records verdict.Records) { again.Add(d.Topic, records) }); unreadable != nil {
		return
	}
	j.readTransaction(ctx, next, id, func(d verdict.Delivery, records verdict.Records) { again.Remove(d.Topic, records) }) //nolint:errcheck // then it is not complete
	if again.Complete() {
		j.withLock(func() { j.tracker.Forget(failed) })
	}
}

// checkKeptInput compares keys to decide whether the program kept the input of a failed transaction in memory, see verdict.Overlap.
func (j *Journal) checkKeptInput(ctx context.Context, failed *verdict.Transaction) {
	var o *verdict.Overlap
	id := j.Criteria().IdentityOf
	if j.withLock(func() { o = failed.NewOverlap(id) }); o == nil {
		return
	}
	read := func(x *verdict.Transaction, add func(verdict.Records)) (unreadable []verdict.Range) {
		unreadable, _ = j.readTransaction(ctx, x, id, func(_ verdict.Delivery, records verdict.Records) { add(records) })
		return unreadable
	}
	if read(failed, o.AddFailed); o.Empty() {
		return
	}
	if o.Earlier != nil {
		read(o.Earlier, o.AddEarlier)
	}
	unreadable := read(o.Next, o.AddNext)
	j.withLock(func() { j.tracker.SetOverlap(failed, o, unreadable) })
}
