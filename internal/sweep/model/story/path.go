package story

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A Role is what a step is to a record.
type Role uint8

// The roles.
const (
	Delivery   Role = iota + 1
	Request         // a call or a write that belongs to the record
	Commit          // the first commit past the record
	Attempt         // a commit past the record that has failed, or the end of its transaction
	Process         // a start, a stop or a pause
	OtherFault      // a fault or an error at something that is not the record's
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

	plainTopic string // of a Produce, without the name of the run

	fetchedFrom string // see NameTopics

	mayBeToSink bool // an Unknown step has written to that output
	isMeanwhile bool // see SetAsideMeanwhile
	isOfAnother bool // the call or write of an OtherFault is known to belong to another record
}

// Failed reports whether the program has got an error for a step, or no response.
func (s *Step) Failed() bool { return s.Error != "" || s.Response == trace.NotDelivered }

// IsFailedRequest reports whether the step is a call or a Produce for the record, and has failed.
func (s *Step) IsFailedRequest() bool { return s.Role == Request && s.Failed() }

// FailedAtSink reports whether the step is a write to the sink that has failed.
func (s *Step) FailedAtSink() bool { return s.ToSink && s.Failed() }

// ChangedSink reports whether the step is a write to the sink that has taken effect.
func (s *Step) ChangedSink() bool { return s.ToSink && s.Took }

func (s *Step) isDisturbed() bool { return s.Fault != "" || s.Failed() }

// setEffect fills in where a call or a Produce writes, whether it took effect, and when the program knew.
func (s *Step) setEffect(f *facts, isSink func(*trace.Act) bool) {
	s.ToSink = s.Writes && isSink(s.Act)
	s.Took = s.Writes && f.applied
	s.Settled = f.settled
}

// A Path is the steps of one record, in the order in which they have ended.
type Path struct {
	Steps []Step

	record Record
	state  *trace.State
	acts   []trace.Act // of the whole run
	end    float64     // of the record's commit, or of the HTTP request

	isOfRequest bool
}

// namesOnlyOthers reports whether an act has the words of other records, and none of this one.
func (p *Path) namesOnlyOthers(a *trace.Act) bool {
	return !p.isOfRequest && len(a.Inputs) > 0 && !slices.Contains(a.Inputs, p.record.Input)
}

// Follow returns the path of a record. isSink reports whether a write goes to the output that the story is about.
func (r *Run) Follow(record Record, isSink func(*trace.Act) bool) *Path {
	f := follower{Run: r, record: record, isSink: isSink, hasRecord: map[int]bool{}, hasOnlyRecord: map[int]bool{}, mayHaveCopy: map[int]bool{}}
	f.commit, f.hasCommit = r.state.CommitPast(record.Partition, record.Offset)
	path := &Path{record: record, state: r.state, acts: r.acts, end: r.commitTime(record)}
	for i := range r.acts {
		act := &r.acts[i]
		if act.Kind == trace.Fetched {
			f.hasOnlyRecord[act.Life] = record.CameAlone && recordsIn(act) == 1 && delivers(act, record)
			f.mayHaveCopy[act.Life] = f.mayHaveCopy[act.Life] || f.fetchesWhereSent(act)
		}
		step, ok := f.stepAt(i)
		if !ok {
			continue
		}
		switch step.Role {
		case Delivery:
			f.hasRecord[act.Life] = true
		case Commit:
			f.isCommitted = true
		case Request:
			if act.Kind == trace.Written && step.Took {
				f.sentTo = append(f.sentTo, act.Topic)
			}
		}
		path.Steps = append(path.Steps, step)
	}
	return path
}

// A follower is the state of Follow while it goes through the acts of a run.
type follower struct {
	*Run
	record    Record
	isSink    func(*trace.Act) bool
	commit    trace.Commit // the first commit past the record, if hasCommit
	hasCommit bool

	isCommitted   bool         // the path has reached that commit
	hasRecord     map[int]bool // by life: it has fetched the record
	hasOnlyRecord map[int]bool // by life: its latest fetch had only the record, and it had no other work

	sentTo      []string     // the topics to which the program has written the record
	mayHaveCopy map[int]bool // by life: it has fetched from one of them since
}

func (f *follower) fetchesWhereSent(fetch *trace.Act) bool {
	for p := range fetch.Ranges {
		if slices.Contains(f.sentTo, p.Topic) {
			return true
		}
	}
	return false
}

// stepAt returns act i as a step of the record. ok is false if the path omits the act.
func (f *follower) stepAt(i int) (step Step, ok bool) {
	act := &f.acts[i]
	if isChatter(act) {
		return Step{}, false
	}
	owner, others := f.ownerOf(i, f.record, f.hasRecord[act.Life])
	if isRequest(act) && f.hasOnlyRecord[act.Life] {
		owner, others = thisRecord, 0
	}
	step = Step{Act: act, plainTopic: act.Topic}
	if f.record.Run != "" {
		step.plainTopic = naming.PlainName(act.Topic, f.record.Run)
	}
	isInFlight := f.hasRecord[act.Life] && !f.isCommitted || f.mayHaveCopy[act.Life]
	switch {
	case delivers(act, f.record):
		step.Role, step.Others = Delivery, recordsIn(act)-1
	case f.isFirstCommit(act):
		step.Role = Commit
	case f.triesToCommit(act) && step.isDisturbed():
		step.Role = Attempt
	case act.Kind == trace.Committed && owner == thisRecord && act.Txn != trace.Inside: // such as the abort of the record's transaction
		step.Role = Attempt
	case isRequest(act) && owner == thisRecord:
		step.Role, step.Others = Request, others
		step.setEffect(&f.facts[i], f.isSink)
	case f.isOfProcess(act):
		step.Role = Process
	case act.Fault != "":
		step.Role = OtherFault
		step.isOfAnother = isRequest(act) && owner == anotherRecord
	case isRequest(act) && owner == unknown && isInFlight:
		step.Role = Unknown
		step.mayBeToSink = act.Writes && f.facts[i].applied && f.isSink(act)
	default:
		return Step{}, false
	}
	return step, true
}

// triesToCommit reports whether an act commits an offset past the record, while the record is still uncommitted.
func (f *follower) triesToCommit(act *trace.Act) bool {
	return act.Kind == trace.Committed && !f.isCommitted && act.Offsets[f.record.Partition] > f.record.Offset
}

// isFirstCommit reports whether an act is the first successful commit past the record.
func (f *follower) isFirstCommit(act *trace.Act) bool {
	if act.Txn == trace.Inside {
		return false // the offset counts only at the end of the transaction
	}
	return f.hasCommit && f.triesToCommit(act) && act.Seconds == f.commit.Seconds
}

// delivers reports whether an act is a fetch that has returned the record.
func delivers(act *trace.Act, record Record) bool {
	got := act.Ranges[record.Partition]
	return act.Kind == trace.Fetched && got.First <= record.Offset && record.Offset < got.End
}

func recordsIn(fetch *trace.Act) (n int) {
	for _, r := range fetch.Ranges {
		n += int(r.End - r.First)
	}
	return n
}

// isOfProcess reports whether an act stops, pauses or starts a process. The starts with which every run begins do not count.
func (r *Run) isOfProcess(a *trace.Act) bool {
	switch a.Kind {
	case trace.Started:
		return a.Instance == trace.SecondInstance || hasRunBefore(r.state, a)
	case trace.Killed, trace.Stopped, trace.Exited, trace.Paused, trace.Resumed, trace.Disturbed:
		return true
	}
	return false
}

// hasRunBefore reports whether the instance of an act has had an earlier life, that is, whether it was restarted.
func hasRunBefore(state *trace.State, a *trace.Act) bool {
	return a.Life > 0 && slices.ContainsFunc(state.Lives[:a.Life], func(l trace.Life) bool { return l.Instance == a.Instance })
}

// Find returns the first step that matches, or nil. A nil path has no steps.
func (p *Path) Find(matches func(*Step) bool) *Step {
	if p == nil {
		return nil
	}
	for i := range p.Steps {
		if matches(&p.Steps[i]) {
			return &p.Steps[i]
		}
	}
	return nil
}

// Has reports whether any step matches. A nil path has no steps.
func (p *Path) Has(matches func(*Step) bool) bool { return p.Find(matches) != nil }

// Written returns how many writes to the sink have had their effect.
func (p *Path) Written() (n int) {
	for _, s := range p.Steps {
		if s.ChangedSink() {
			n++
		}
	}
	return n
}

// ChangedRows returns how many rows those writes have changed.
func (p *Path) ChangedRows() (n int) {
	for _, s := range p.Steps {
		if s.ChangedSink() {
			n += s.ChangedRows()
		}
	}
	return n
}

// MayHaveWritten reports whether the sink has got a write that may be for the record, although the write lacks the record's id.
func (p *Path) MayHaveWritten() bool {
	return p.Has(func(s *Step) bool { return s.mayBeToSink })
}

// Commit returns the first commit past the record, or nil.
func (p *Path) Commit() *Step { return p.Find(func(s *Step) bool { return s.Role == Commit }) }

// CommitsEarly reports whether a process has committed the record's offset before its write to the sink was acknowledged.
func (p *Path) CommitsEarly() bool {
	commit := p.Commit()
	if commit == nil {
		return false
	}
	if p.Has(func(s *Step) bool { return s.IsFailedRequest() && s.Ended <= commit.Seconds }) {
		return false // to commit past a failure is another mistake
	}
	isInTime := func(write *Step) bool {
		inSameTransaction := write.Settled == commit.Ended
		return write.Settled <= commit.Seconds || inSameTransaction
	}
	if p.Has(func(s *Step) bool { return s.ChangedSink() && isInTime(s) }) {
		return false
	}
	late := p.Find(func(s *Step) bool { return s.ToSink && s.Life == commit.Life && !isInTime(s) })
	return late != nil && !p.isSentFromOutbox(late, commit)
}

// WrittenBeforeCommit returns the other input records whose write to the sink has ended before the record's commit.
func (p *Path) WrittenBeforeCommit() (inputs []int) {
	commit, own := p.Commit(), p.Find(func(s *Step) bool { return s.ToSink })
	if commit == nil || own == nil {
		return nil
	}
	for i := range p.acts {
		a := &p.acts[i]
		if isAlike := a.Shape == own.Shape && a.Topic == own.Topic; isAlike && a.Ended <= commit.Seconds && p.namesOnlyOthers(a) {
			inputs = append(inputs, a.Inputs...)
		}
	}
	return inputs
}

// isSentFromOutbox reports whether a send after the commit looks like the work of a relay, which is safe:
// the program inserts a row into an outbox, commits the offset, sends the row, and marks it as sent.
func (p *Path) isSentFromOutbox(send, commit *Step) bool {
	isWritingCall := func(s *Step) bool { return s.Role == Request && s.Kind == trace.Called && s.Writes }
	isStoredBefore := p.Has(func(s *Step) bool { return isWritingCall(s) && s.Took && s.Settled <= commit.Seconds })
	isMarkedAfter := p.Has(func(s *Step) bool { return isWritingCall(s) && s.Seconds >= send.Ended })
	return isStoredBefore && isMarkedAfter
}

// ByResumed returns the last write to the sink of an instance that has gone on after a pause, or nil.
func (p *Path) ByResumed() (last *Step) {
	resumed := p.Find(func(s *Step) bool { return s.Kind == trace.Resumed })
	if resumed == nil {
		return nil
	}
	for i := range p.Steps {
		s := &p.Steps[i]
		if s.ChangedSink() && s.Life == resumed.Life && s.Settled >= resumed.Ended {
			last = s
		}
	}
	return last
}
