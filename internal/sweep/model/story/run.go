// Package story follows one input record through the acts of a run, and sets its steps beside those of a run without faults.
//
// It is pure, and knows no cells. An act belongs to a record only by evidence: a word of the record, a transaction, or because no other
// record was at work.
package story

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A Run has the acts of a run, and what they are to each other.
type Run struct {
	acts  []trace.Act
	state *trace.State
	facts []facts // of each act
}

type facts struct {
	owners  []int   // the input records whose words the act carries, or else its transaction
	ids     []int   // the same by ids that several records have, see trace.Carries
	shared  bool    // the owners are those of the transaction
	alone   *Record // the only record that was delivered and not committed when the act began; its Input is unknown
	applied bool    // it has had its effect, also in the end of its transaction
	settled float64 // when the program could know that: the end of the act, or of its transaction
}

// A Record is an input record in a run.
type Record struct {
	Input     int
	Partition trace.Partition
	Offset    int64
	Run       string   // the name of the run, which those of its topics may have
	Siblings  []Record // all records with its id in their order, if it shares that
	CameAlone bool     // the program had no other work, so all that a process does until its next fetch is for this record
}

// NewRun prepares the acts of a run for Follow and Between. It returns nil if the trace is empty or truncated.
func NewRun(acts []trace.Act, state *trace.State) *Run {
	if len(acts) == 0 || len(acts) >= trace.MaxActs {
		return nil
	}
	r := &Run{acts: acts, state: state, facts: make([]facts, len(acts))}
	for i, a := range acts {
		r.facts[i] = facts{owners: a.Inputs, ids: a.Shared, applied: HasEffect(&a), settled: a.Ended}
	}
	r.joinTransactions()
	r.findAlone()
	return r
}

// Acts returns all acts of the run. The caller must not change them.
func (r *Run) Acts() []trace.Act { return r.acts }

// Changes returns the writes to a sink that have had their effect.
func (r *Run) Changes(isSink func(*trace.Act) bool) (all []*trace.Act) {
	for i := range r.acts {
		if a := &r.acts[i]; a.Writes && r.facts[i].applied && isSink(a) {
			all = append(all, a)
		}
	}
	return all
}

// HasEffect reports whether the server has applied an act. A statement that reports 0 rows has no effect. A later rollback is not considered.
func HasEffect(a *trace.Act) bool { return a.Applied && a.ChangedRows() > 0 }

func isRequest(a *trace.Act) bool { return a.Kind == trace.Called || a.Kind == trace.Written }

// isChatter reports whether an act is a driver's own call that has met no fault and no error. No path has it.
func isChatter(a *trace.Act) bool { return a.Chatter && a.Fault == "" && a.Error == "" }

// joinTransactions groups the acts by SQL or Kafka transaction, and calls join for each group. A transaction that never ends is not committed.
func (r *Run) joinTransactions() {
	type connection struct {
		dependency, conn string
		life             int
	}
	open := make(map[connection][]int)
	for i, a := range r.acts {
		if a.Txn == "" {
			continue
		}
		c := connection{a.Dependency, a.Conn, a.Life}
		open[c] = append(open[c], i)
		isRetried := a.Kind == trace.Committed && !a.Applied // a client repeats an EndTxn that fails
		if (a.Txn == trace.Commits || a.Txn == trace.Aborts) && !isRetried {
			r.join(open[c], a.Txn == trace.Commits && a.Applied)
			delete(open, c)
		}
	}
	for _, members := range open {
		r.join(members, false)
	}
}

// join updates the facts of the acts of one transaction. An act that names no record, such as the COMMIT, gets the records of the others.
// A write takes effect only with the commit.
func (r *Run) join(members []int, isCommitted bool) {
	var owners, ids []int
	for _, i := range members {
		owners = append(owners, r.acts[i].Inputs...)
		ids = append(ids, r.acts[i].Shared...)
	}
	slices.Sort(owners)
	owners = slices.Compact(owners)
	last := members[len(members)-1]
	for _, i := range members {
		f := &r.facts[i]
		if len(f.owners) == 0 {
			f.owners, f.shared = owners, true
		}
		if len(f.ids) == 0 {
			f.ids = ids
		}
		if isCommitted {
			f.settled = r.acts[last].Ended
		} else {
			f.applied = false
		}
	}
}

// findAlone sets facts.alone for each call or Produce that began while only one record was fetched and not committed.
// Such an act belongs to that record, even without the record's id.
func (r *Run) findAlone() {
	var requests []int
	for i := range r.acts {
		if isRequest(&r.acts[i]) {
			requests = append(requests, i)
		}
	}
	slices.SortStableFunc(requests, func(a, b int) int { return cmp.Compare(r.acts[a].Seconds, r.acts[b].Seconds) })

	pending := make(map[trace.Partition]trace.Range) // fetched and not committed
	acts, commits := r.acts, r.state.Commits         // not yet counted in pending
	for _, i := range requests {
		began := r.acts[i].Seconds
		// A fetch moves the end of the pending range.
		for ; len(acts) > 0 && acts[0].Ended <= began; acts = acts[1:] {
			for p, got := range acts[0].Ranges {
				if earlier, ok := pending[p]; ok {
					got = trace.Range{First: earlier.First, End: max(earlier.End, got.End)}
				}
				pending[p] = got
			}
		}
		// A commit moves its start.
		for ; len(commits) > 0 && commits[0].Seconds <= began; commits = commits[1:] {
			c := commits[0]
			pending[c.Partition] = trace.Range{First: c.Offset, End: pending[c.Partition].End}
		}
		r.facts[i].alone = onlyRecord(pending)
	}
}

// onlyRecord returns the record in the ranges if there is exactly one, or nil.
func onlyRecord(pending map[trace.Partition]trace.Range) (only *Record) {
	for p, offsets := range pending {
		n := offsets.End - offsets.First
		if n <= 0 {
			continue
		}
		if n > 1 || only != nil {
			return nil
		}
		only = &Record{Partition: p, Offset: offsets.First}
	}
	return only
}

// An owner says which record an act belongs to.
type owner uint8

const (
	unknown owner = iota
	thisRecord
	anotherRecord
)

// ownerOf returns whether act i belongs to a record, and to how many other records as well. It tries the strongest evidence first.
// hasFetched says that the process of the act has got the record.
func (r *Run) ownerOf(i int, record Record, hasFetched bool) (o owner, others int) {
	f := &r.facts[i]
	hasOnlySharedID := len(f.owners) == 0 && len(f.ids) > 0
	if hasOnlySharedID && len(record.Siblings) > 0 {
		if o := r.ownerAmongSiblings(i, record); o != unknown {
			return o, 0
		}
	}
	// The act or its transaction has the ids of records. But in a transaction for a whole batch,
	// an UPDATE of a balance may have no id and the amount of one record, which is more exact.
	byNumber := r.recordsByNumber(i)
	isNumberMoreExact := f.shared && len(byNumber) == 1
	if len(f.owners) > 0 && !isNumberMoreExact {
		if slices.Contains(f.owners, record.Input) {
			return thisRecord, len(f.owners) - 1
		}
		return anotherRecord, 0
	}
	if f.alone != nil && !r.mayBeCopy(f.alone, record) { // only one record was in flight
		return thisRecordIf(f.alone.Partition == record.Partition && f.alone.Offset == record.Offset), 0
	}
	switch {
	case len(byNumber) != 1:
		return unknown, 0
	case byNumber[0] != record.Input:
		return anotherRecord, 0
	case !hasFetched: // so the act has the record's number by chance
		return unknown, 0
	}
	return thisRecord, 0
}

// mayBeCopy reports whether other may stand for a record, because the program has written its topic, as between two of its steps.
func (r *Run) mayBeCopy(other *Record, record Record) bool {
	_, isWritten := r.state.Topics[other.Partition.Topic]
	return isWritten && other.Partition.Topic != record.Partition.Topic
}

// recordsByNumber returns the input records of which act i carries a number, such as an amount. If ids name the act's owners, only those count.
func (r *Run) recordsByNumber(i int) (records []int) {
	owners := r.facts[i].owners
	for _, record := range r.acts[i].Numbers {
		if len(owners) == 0 || slices.Contains(owners, record) {
			records = append(records, record)
		}
	}
	return records
}

func thisRecordIf(isThis bool) owner {
	if isThis {
		return thisRecord
	}
	return anotherRecord
}
