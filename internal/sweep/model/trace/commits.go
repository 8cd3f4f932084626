package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A reader is a group in one partition.
type reader struct {
	group     string
	partition Partition
}

// commitWaits follows how long the records of a partition wait for their commit.
type commitWaits struct {
	first  time.Time            // when the first record was delivered
	groups map[string]time.Time // when the oldest record without a commit was; zero if there is none
}

// maxReaders is the number of groups that a Trace follows in one partition.
const maxReaders = 100

// CountGroups sets the groups whose commits make Input.Committed. If groupsOf returns none for a partition, the furthest group does.
// Without this call, all groups count that have committed there.
func (t *Trace) CountGroups(groupsOf func(Partition) []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.groupsOf = groupsOf
}

// committedByAllLocked returns Input.Committed.
func (t *Trace) committedByAllLocked(tp Partition, groups map[string]int64) int64 {
	var offsets []int64
	if t.groupsOf == nil {
		offsets = slices.DeleteFunc(slices.Collect(maps.Values(groups)), func(offset int64) bool { return offset == 0 })
	} else {
		for _, group := range t.groupsOf(tp) {
			offsets = append(offsets, groups[group])
		}
	}
	if len(offsets) == 0 {
		return slices.Max(slices.Collect(maps.Values(groups)))
	}
	return slices.Min(offsets)
}

// awaitCommitLocked records that records were delivered.
func (t *Trace) awaitCommitLocked(tp Partition) {
	w := t.waits[tp]
	if w.groups == nil {
		w = commitWaits{time.Now(), map[string]time.Time{}}
		put(t.waits, tp, w)
	}
	for group, since := range w.groups {
		w.groups[group] = cmp.Or(since, time.Now())
	}
}

// askedLocked records the partitions whose offsets a member of a group asks for, because it is going to read them.
func (t *Trace) askedLocked(req *kmsg.OffsetFetchRequest) {
	asked := map[string]any{req.Group: req}
	if len(req.Groups) > 0 {
		clear(asked)
	}
	for i := range req.Groups {
		asked[req.Groups[i].Group] = &req.Groups[i]
	}
	for group, topics := range asked {
		t.countJoinLocked(group)
		for tp := range wire.Partitions(topics) {
			if _, isKnown := t.state.Inputs[Partition(tp)].Groups[group]; !isKnown && t.state.Groups[group] {
				t.setOffsetLocked(reader{group, Partition(tp)}, 0)
			}
		}
	}
}

func (t *Trace) setOffsetLocked(r reader, offset int64) {
	in := t.state.Inputs[r.partition]
	if _, isKnown := in.Groups[r.group]; !isKnown && len(in.Groups) == maxReaders {
		return
	}
	groups := map[string]int64{}
	maps.Copy(groups, in.Groups)
	groups[r.group] = offset
	in.Groups, in.Committed = groups, t.committedByAllLocked(r.partition, groups)
	put(t.state.Inputs, r.partition, in)
}

// offsetsOfLocked returns the offsets of a request that the broker has stored, and its event.
func (t *Trace) offsetsOfLocked(x *exchange) (stored map[reader]int64, e Event) {
	var texts []string
	stored, e.Kind = map[reader]int64{}, Committed
	for _, c := range wire.Commits(x.req.Body, x.reply.Result, x.reply.Response) {
		texts = append(texts, fmt.Sprintf("%s at %d", c.TopicPartition, c.Offset))
		x.commits(Partition(c.TopicPartition), c.Offset)
		if c.Stored {
			stored[reader{c.Group, Partition(c.TopicPartition)}] = c.Offset
		}
		t.keepFateLocked(x, c)
		e.setError(c.ErrorCode)
	}
	slices.Sort(texts)
	e.Text = kmsg.NameForKey(x.req.Body.Key()) + " " + list(texts)
	return stored, e
}

func (t *Trace) committedLocked(x *exchange) Event {
	stored, e := t.offsetsOfLocked(x)
	advanced := t.commitLocked(x, stored)
	if !advanced && x.reply.Result != nil && e.Error == "" && len(x.reply.Fired) == 0 {
		return Event{} // some clients commit the same offsets again and again
	}
	return e
}

// commitLocked reports whether any offset is new.
func (t *Trace) commitLocked(x *exchange, offsets map[reader]int64) (advanced bool) {
	for r, offset := range offsets {
		x.commits(r.partition, offset)
		before := t.state.Inputs[r.partition]
		if offset < before.Groups[r.group] {
			t.state.Rewinds = add(t.state.Rewinds, Commit{r.partition, offset, r.group, x.life, t.events.seconds(x.arrived)})
		}
		if offset <= before.Groups[r.group] {
			continue
		}
		advanced = true
		t.measureLagLocked(r, x.arrived, !before.WasDelivered(offset))
		t.setOffsetLocked(r, offset)
		if now := t.state.Inputs[r.partition].Committed; now > before.Committed {
			t.state.Commits = add(t.state.Commits, Commit{r.partition, now, r.group, x.life, t.events.seconds(x.arrived)})
		}
		t.touchLocked(r.partition.Topic)
	}
	return advanced
}

// measureLagLocked follows State.CommitLag. isAll says that the commit covers all records that were delivered.
func (t *Trace) measureLagLocked(r reader, at time.Time, isAll bool) {
	w := t.waits[r.partition]
	since, isKnown := w.groups[r.group]
	if !isKnown {
		since = w.first
	}
	if since.IsZero() {
		return
	}
	t.state.CommitLag = max(t.state.CommitLag, at.Sub(since))
	if isAll {
		since = time.Time{}
	}
	put(w.groups, r.group, since)
}

func (t *Trace) committedInTxnLocked(x *exchange, req *kmsg.TxnOffsetCommitRequest) Event {
	stored, e := t.offsetsOfLocked(x)
	x.act.Conn, x.act.Txn = req.TransactionalID, Inside
	if x.reply.Result == nil {
		return e
	}
	t.setTxnLocked(x.life, req.TransactionalID, true)
	if earlier := t.pending[req.TransactionalID]; earlier != nil {
		maps.Copy(earlier, stored)
	} else {
		put(t.pending, req.TransactionalID, stored)
	}
	return e
}

func (t *Trace) endedTxnLocked(x *exchange, req *kmsg.EndTxnRequest) Event {
	e := Event{Kind: Committed, Text: "EndTxn abort"}
	x.act.Conn, x.act.Txn = req.TransactionalID, Aborts
	if req.Commit {
		e.Text, x.act.Txn = "EndTxn commit", Commits
	}
	if resp, ok := x.reply.Response.(*kmsg.EndTxnResponse); ok {
		e.setError(resp.ErrorCode)
	}
	if resp, ok := x.reply.Result.(*kmsg.EndTxnResponse); ok && resp.ErrorCode == 0 {
		x.act.Applied = true
		if req.Commit {
			t.commitLocked(x, t.pending[req.TransactionalID])
		}
		t.setTxnLocked(x.life, req.TransactionalID, false)
	}
	return e
}

// txnOfCommit returns the transactional id of a TxnOffsetCommit or an EndTxn, and "" for any other request.
func txnOfCommit(req *wire.Request) string {
	switch body := req.Body.(type) {
	case *kmsg.TxnOffsetCommitRequest:
		return body.TransactionalID
	case *kmsg.EndTxnRequest:
		return body.TransactionalID
	}
	return ""
}

// OldestTxnCommit returns the transactional id of the TxnOffsetCommit or EndTxn that has been in flight for the longest time, or "".
func (t *Trace) OldestTxnCommit() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.txnCommits) == 0 {
		return ""
	}
	return txnOfCommit(t.txnCommits[0].req)
}

func (t *Trace) setTxnLocked(life int, id string, open bool) {
	if !open {
		delete(t.pending, id)
	}
	if _, known := t.state.Transactions[id]; !known {
		t.state.Active = time.Now()
	}
	put(t.state.Transactions, id, Transaction{open, life})
}
