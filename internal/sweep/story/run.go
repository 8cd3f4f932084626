// Package story follows one input record through the acts of a run, and sets its steps beside those of a run without faults.
//
// It is pure, and knows no cells. An act belongs to a record only by evidence: a word of the record, a transaction, or because no other
// record was at work.
package story

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A Run has the acts of a run, and what they are to each other.
type Run struct {
	acts  []trace.Act
	state *trace.State
	facts []facts // of each act
}

type facts struct {
	owners  []int   // by the words of the act, or else of its transaction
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
	Siblings  []Record // all records with its id in their order, if it shares that
	CameAlone bool     // the program had no other work, so all that a process does until its next fetch is for this record
}

// NewRun returns nil if the acts of a run are not all there.
func NewRun(acts []trace.Act, state *trace.State) *Run {
	if len(acts) == 0 || len(acts) >= trace.MaxActs {
		return nil
	}
	r := &Run{acts: acts, state: state, facts: make([]facts, len(acts))}
	for i, a := range acts {
		r.facts[i] = facts{owners: a.Inputs, ids: a.Shared, applied: a.Applied && (a.Rows == nil || *a.Rows > 0), settled: a.Ended}
	}
	r.joinTransactions()
	r.findAlone()
	return r
}

func isRequest(a *trace.Act) bool { return a.Kind == trace.Called || a.Kind == trace.Written }

// isChatter reports whether an act is a driver's own call that has met no fault and no error. No path has it.
func isChatter(a *trace.Act) bool { return a.Chatter && a.Fault == "" && a.Error == "" }

// joinTransactions lets the acts of a transaction share their records and their fate.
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

func (r *Run) join(members []int, isCommitted bool) {
	var owners, ids []int
	for _, i := range members {
		owners, ids = append(owners, r.acts[i].Inputs...), append(ids, r.acts[i].Shared...)
	}
	slices.Sort(owners)
	owners = slices.Compact(owners)
	for _, i := range members {
		f := &r.facts[i]
		if len(f.owners) == 0 {
			f.owners, f.shared = owners, true
		}
		if len(f.ids) == 0 {
			f.ids = ids
		}
		if f.applied = f.applied && isCommitted; isCommitted {
			f.settled = r.acts[members[len(members)-1]].Ended
		}
	}
}

// findAlone finds the acts that began while only one record was delivered and not committed.
func (r *Run) findAlone() {
	var requests []int
	for i := range r.acts {
		if isRequest(&r.acts[i]) {
			requests = append(requests, i)
		}
	}
	slices.SortStableFunc(requests, func(a, b int) int { return cmp.Compare(r.acts[a].Seconds, r.acts[b].Seconds) })
	pending, next, commits := make(map[trace.Partition]trace.Range), 0, r.state.Commits
	for _, i := range requests {
		began := r.acts[i].Seconds
		for ; next < len(r.acts) && r.acts[next].Ended <= began; next++ {
			for p, got := range r.acts[next].Ranges {
				earlier, isKnown := pending[p]
				if isKnown {
					got = trace.Range{First: earlier.First, End: max(earlier.End, got.End)}
				}
				pending[p] = got
			}
		}
		for ; len(commits) > 0 && commits[0].Seconds <= began; commits = commits[1:] {
			pending[commits[0].Partition] = trace.Range{First: commits[0].Offset, End: pending[commits[0].Partition].End}
		}
		r.facts[i].alone = onlyRecord(pending)
	}
}

func onlyRecord(pending map[trace.Partition]trace.Range) (only *Record) {
	for p, offsets := range pending {
		switch n := offsets.End - offsets.First; {
		case n > 1 || n == 1 && only != nil:
			return nil
		case n == 1:
			only = &Record{Partition: p, Offset: offsets.First}
		}
	}
	return only
}

// An owner is whose an act is.
type owner uint8

const (
	unknown owner = iota
	thisRecord
	anotherRecord
)

// ownerOf also returns how many other records the act belongs to. isHeld says that the process of the act has got the record.
func (r *Run) ownerOf(i int, record Record, isHeld bool) (o owner, others int) {
	a, f := &r.acts[i], &r.facts[i]
	if len(record.Siblings) > 0 && len(f.owners) == 0 && len(f.ids) > 0 {
		if o := r.ownerAmongSiblings(i, record); o != unknown {
			return o, 0
		}
	}
	isOneOf := func(n int) bool { return len(f.owners) == 0 || slices.Contains(f.owners, n) }
	owners := f.owners
	switch numbers := slices.DeleteFunc(slices.Clone(a.Numbers), func(n int) bool { return !isOneOf(n) }); {
	case len(owners) > 0 && !(f.shared && len(numbers) == 1):
	case f.alone != nil && f.alone.Partition == record.Partition && f.alone.Offset == record.Offset:
		return thisRecord, 0
	case f.alone != nil:
		return anotherRecord, 0
	case len(numbers) == 1 && (isHeld || numbers[0] != record.Input):
		owners = numbers
	default:
		return unknown, 0
	}
	if slices.Contains(owners, record.Input) {
		return thisRecord, len(owners) - 1
	}
	return anotherRecord, 0
}
