package story

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A Role is what a step is to a record.
type Role uint8

// The roles.
const (
	Delivery   Role = iota + 1
	Request         // a call or a write that belongs to the record
	Commit          // the first one past the record
	Attempt         // a commit past the record that has failed, or the end of its transaction
	Process         // a start, a stop or a pause
	OtherFault      // a fault at something that is not the record's
	Unknown         // a call or a write that may be the record's
	Exchange        // an HTTP request to the application, or its response
)

// A Step is an act on the path of a record.
type Step struct {
	*trace.Act
	Role   Role
	Others int // records that it also belongs to

	ToSink  bool    // it writes to the output that the story is about
	Took    bool    // a write has had its effect, also in the end of its transaction
	Settled float64 // when the program could know that

	mayBeToSink bool // an Unknown step has written to that output
	isMeanwhile bool // see SetAsideMeanwhile
	isOfAnother bool // the call or write of an OtherFault is known to belong to another record
}

// Failed reports whether the program has got an error for a step, or no response.
func (s *Step) Failed() bool { return s.Error != "" || s.Response == trace.NotDelivered }

// A Path is the steps of one record, in the order in which they have ended.
type Path struct {
	Steps []Step

	record Record
	state  *trace.State
}

// Follow returns the path of a record. isSink reports whether a write goes to the output that the story is about.
func (r *Run) Follow(record Record, isSink func(*trace.Act) bool) *Path {
	p := &Path{record: record, state: r.state}
	commit, hasCommit := r.state.CommitPast(record.Partition, record.Offset)
	holders, isCommitted := make(map[int]bool), false
	hasOnlyIt := make(map[int]bool) // by life
	for i := range r.acts {
		a := &r.acts[i]
		s := Step{Act: a}
		got, isPast := a.Ranges[record.Partition], a.Offsets[record.Partition] > record.Offset
		o, others := r.ownerOf(i, record, holders[a.Life])
		if a.Kind == trace.Fetched {
			hasOnlyIt[a.Life] = record.CameAlone && recordsIn(a) == 1 && got == trace.Range{First: record.Offset, End: record.Offset + 1}
		} else if isRequest(a) && hasOnlyIt[a.Life] {
			o, others = thisRecord, 0
		}
		switch {
		case isChatter(a):
			continue
		case a.Kind == trace.Fetched && got.First <= record.Offset && record.Offset < got.End:
			s.Role, s.Others, holders[a.Life] = Delivery, recordsIn(a)-1, true
		case a.Kind == trace.Committed && isPast && hasCommit && !isCommitted && a.Seconds == commit.Seconds && a.Txn != trace.Inside:
			s.Role, isCommitted = Commit, true
		case a.Kind == trace.Committed && (isPast && !isCommitted && (s.Failed() || a.Fault != "") || o == thisRecord && a.Txn != trace.Inside):
			s.Role = Attempt
		case isRequest(a) && o == thisRecord:
			s.Role, s.Others = Request, others
			s.ToSink, s.Took, s.Settled = a.Writes && isSink(a), a.Writes && r.facts[i].applied, r.facts[i].settled
		case r.isOfProcess(a):
			s.Role = Process
		case a.Fault != "":
			s.Role, s.isOfAnother = OtherFault, isRequest(a) && o == anotherRecord
		case isRequest(a) && o == unknown && holders[a.Life] && !isCommitted:
			s.Role, s.mayBeToSink = Unknown, a.Writes && r.facts[i].applied && isSink(a)
		default:
			continue
		}
		p.Steps = append(p.Steps, s)
	}
	return p
}

func recordsIn(fetch *trace.Act) (n int) {
	for _, r := range fetch.Ranges {
		n += int(r.End - r.First)
	}
	return n
}

// isOfProcess reports whether an act is a stop, a pause or a start, apart from those with which a run begins.
func (r *Run) isOfProcess(a *trace.Act) bool {
	if a.Kind == trace.Started {
		return a.Instance == 2 || a.Life > 0 && slices.ContainsFunc(r.state.Lives[:a.Life], func(l trace.Life) bool { return l.Instance == a.Instance })
	}
	return slices.Contains([]trace.Kind{trace.Killed, trace.Stopped, trace.Exited, trace.Paused, trace.Resumed, trace.Disturbed}, a.Kind)
}

// Find returns the first step that matches, or nil. A nil path has no steps.
func (p *Path) Find(matches func(*Step) bool) *Step {
	for i := 0; p != nil && i < len(p.Steps); i++ {
		if matches(&p.Steps[i]) {
			return &p.Steps[i]
		}
	}
	return nil
}

// Written returns how many writes to the sink have had their effect.
func (p *Path) Written() (n int) {
	for _, s := range p.Steps {
		if s.ToSink && s.Took {
			n++
		}
	}
	return n
}

// MayHaveWritten reports whether a write to the sink may be that of the record. A call that lacks its id is no proof that it made no call.
func (p *Path) MayHaveWritten() bool {
	return p.Find(func(s *Step) bool { return s.mayBeToSink }) != nil
}

// Commit returns the first commit past the record, or nil.
func (p *Path) Commit() *Step { return p.Find(func(s *Step) bool { return s.Role == Commit }) }

// CommitsEarly reports whether the process that has committed the record had not finished its write to the sink by then. A write that has
// failed before the commit is another mistake. One that a call for the record follows is that of a relay, which an outbox has made safe.
func (p *Path) CommitsEarly() bool {
	commit := p.Commit()
	if commit == nil || p.Find(func(s *Step) bool { return s.Role == Request && s.Failed() && s.Ended <= commit.Seconds }) != nil {
		return false
	}
	late := p.Find(func(s *Step) bool {
		return s.ToSink && s.Life == commit.Life && s.Settled > commit.Seconds && s.Settled != commit.Ended
	})
	if late == nil || p.Find(func(s *Step) bool {
		return s.ToSink && s.Took && (s.Settled <= commit.Seconds || s.Settled == commit.Ended)
	}) != nil {
		return false
	}
	isCall := func(s *Step) bool { return s.Role == Request && s.Kind == trace.Called && s.Writes }
	isStored := p.Find(func(s *Step) bool { return isCall(s) && s.Took && s.Settled <= commit.Seconds }) != nil
	return !isStored || p.Find(func(s *Step) bool { return isCall(s) && s.Seconds >= late.Ended }) == nil
}

// ByResumed returns the last write to the sink of an instance that has gone on after a pause, or nil.
func (p *Path) ByResumed() (last *Step) {
	resumed := p.Find(func(s *Step) bool { return s.Kind == trace.Resumed })
	for i := 0; resumed != nil && i < len(p.Steps); i++ {
		if s := &p.Steps[i]; s.ToSink && s.Took && s.Life == resumed.Life && s.Settled >= resumed.Ended {
			last = s
		}
	}
	return last
}
