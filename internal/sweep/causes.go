package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A cause is why a finding has come about. Its text names no number of records, because findings are grouped by it.
type cause struct {
	text    string
	because string // what the program did at a dependency
	advice  string // "" if the cause is unknown
	key     string // see Problem
	mark    string // of the commit in the timeline
	note    *Note  // that the finding becomes
}

// evidence is what a recording shows about a finding, mostly about its first record.
type evidence struct {
	rec     *Recording
	base    *Baseline
	finding *compare.Finding

	sink             compare.SinkKind
	isAggregate      bool
	allowsDuplicates bool

	input  *stage.Location // nil if no record is named
	gotBy  []int           // the lives that have got it
	commit *trace.Commit   // the first one past it, or nil
	reread bool            // it was delivered twice; without a record, any input was
}

func newEvidence(r *Recording, b *Baseline, f *compare.Finding) *evidence {
	kind, name := compare.SplitSink(f.Sink)
	e := &evidence{rec: r, base: b, finding: f, sink: kind, isAggregate: b.Spec.aggregates[name] != nil, allowsDuplicates: b.allowsDuplicates(f.Sink)}
	for _, at := range r.Fed {
		e.reread = e.reread || len(r.Trace.Inputs[at.Partition].Repeated) > 0
	}
	i := slices.IndexFunc(f.Subjects, func(s compare.Subject) bool {
		return s.Input != compare.NoInput && !s.Shared && r.Fed[s.Input].Offset >= 0
	})
	if i < 0 {
		return e
	}
	e.input = &r.Fed[f.Subjects[i].Input]
	in := r.Trace.Inputs[e.input.Partition]
	e.reread = in.WasRepeated(e.input.Offset)
	if commit, ok := r.Trace.CommitPast(e.input.Partition, e.input.Offset); ok {
		e.commit = &commit
	}
	for life := range r.Trace.Lives {
		if r.Trace.Lives[life].Got(e.input.Partition, e.input.Offset) {
			e.gotBy = append(e.gotBy, life)
		}
	}
	return e
}

// means reports whether the finding is of a kind, or is a wrong value that means the same.
func (e *evidence) means(kind compare.Kind) bool {
	return e.finding.Kind == kind || slices.ContainsFunc(e.finding.Subjects, func(s compare.Subject) bool { return s.Means == kind })
}

func (e *evidence) isLoss() bool { return e.means(compare.Lost) }

func (e *evidence) isRepeat() bool { return e.means(compare.Duplicated) && !e.isLoss() }

// mayBeRepeat reports whether work that is done twice can explain the finding.
func (e *evidence) mayBeRepeat() bool {
	return e.finding.Kind == compare.Duplicated || e.finding.Kind == compare.WrongValue && !e.isLoss()
}

// cause returns only what the recording shows.
func (e *evidence) cause(f *Fault) *cause {
	c := cmp.Or(e.partialTransaction(), e.neverHandled())
	if c == nil && f.Cause != nil && e.finding.Kind != compare.Moved {
		c = f.Cause(e)
	}
	switch {
	case c != nil:
	case e.finding.Kind == compare.Moved:
		return &cause{text: fmt.Sprintf("in %s instead of %s", sinkName(e.finding.MovedTo), sinkName(e.finding.Sink))}
	case e.isLoss():
		c = e.causeOfLoss()
	case e.isRepeat():
		c = e.causeOfRepeat()
	default:
		c = e.causeOfDifference()
	}
	c.because = strings.Join(slices.DeleteFunc([]string{e.atDependency(), e.offerIgnore()}, func(s string) bool { return s == "" }), "; ")
	return c
}

func (e *evidence) missing() string { return missingIn(e.finding.Sink) }

func (e *evidence) again() string {
	switch e.sink {
	case compare.EffectsSink:
		return "the effect happened again"
	case compare.CallsSink:
		return sinkName(e.finding.Sink) + " was accepted again"
	}
	return "written to " + sinkName(e.finding.Sink) + " again"
}

// orAllow returns the end of the advice for a duplicate.
func (e *evidence) orAllow() string {
	if len(e.base.Reference.Sinks()) > 1 && e.sink != compare.CallsSink {
		return "; if duplicates are allowed, use --expect at-least-once, or --expect " + userName(e.finding.Sink) + "=at-least-once"
	}
	return "; if duplicates are allowed, use --expect at-least-once"
}

const shareEarliest = "set the group config share.auto.offset.reset=earliest, here with --group-config, because a new share group otherwise begins at the end"

// partialTransaction returns the cause if the program has committed a transaction after one of its writes was rejected for good, or nil.
func (e *evidence) partialTransaction() *cause {
	isRejected := false
	for _, event := range e.rec.Events {
		switch {
		case event.Kind == trace.Written && event.Error != "" && e.rec.Cell.Fault == faultFatal:
			isRejected = true
		case event.Kind == trace.Started || event.Text == trace.AbortText:
			isRejected = false
		case event.Text == trace.CommitText && event.Error == "" && isRejected && e.sink == compare.TopicSink && e.finding.Kind != compare.Moved:
			return &cause{
				text: "the transaction was committed although one of its writes had failed", key: "partial",
				advice: "check the result of each send before the commit, and abort the transaction if one has failed",
			}
		}
	}
	return nil
}

// neverHandled returns the cause of a lost record that the program has rejected or has never got, or nil.
func (e *evidence) neverHandled() *cause {
	if !e.isLoss() || e.input == nil {
		return nil
	}
	t, offset := &e.rec.Trace, e.input.Offset
	in := t.Inputs[e.input.Partition]
	last, isRead := t.Current(1).Positions[e.input.Partition]
	isPassed := isRead && last.First > offset && e.rec.Restarts > 0
	switch {
	case in.WasRejected(offset):
		return &cause{
			text:   e.missing() + ", because the program rejected the input",
			advice: "reject only what can never be processed: a restart raises the delivery count of every record that was in memory",
		}
	case e.commit != nil && len(e.gotBy) > 0:
		return nil
	case isPassed && in.WasDelivered(offset) && len(t.Groups) == 0 && t.Requests[kmsg.OffsetFetch].Arrived == 0:
		return &cause{text: e.missing() + ", because the consumer began at a later offset after the restart", advice: "do not store the position before the work is done"}
	case !in.WasDelivered(offset) || isPassed:
		return e.skipped()
	}
	return nil
}

// beganLate reports whether the first process has not begun at the first input record.
func (e *evidence) beganLate() bool {
	in := e.rec.Trace.Inputs[e.rec.Fed[0].Partition]
	return !in.WasDelivered(e.rec.Fed[0].Offset)
}

func (e *evidence) skipped() *cause {
	c := &cause{
		text: e.missing() + ", because the consumer began at a later offset", key: "skipped",
		advice: "set auto.offset.reset=earliest, because a group without a committed offset otherwise begins at the end",
	}
	if e.rec.Trace.IsShareConsumer() {
		c.advice = shareEarliest
	}
	return c
}

// failedBefore reports whether the process that has committed the record knew of a failed write then. Without a commit, any process counts.
func (e *evidence) failedBefore() bool {
	if e.commit == nil {
		return slices.ContainsFunc(e.rec.Trace.Failures, func(f trace.Failure) bool { return f.Rejected })
	}
	return slices.ContainsFunc(e.rec.Trace.Failures, func(f trace.Failure) bool { return f.Life == e.commit.Life && f.Seconds <= e.commit.Seconds })
}

// wasSkippedLater reports whether a process has committed the record that an earlier one had got, too.
func (e *evidence) wasSkippedLater() bool {
	return e.commit != nil && slices.Contains(e.gotBy, e.commit.Life) && e.gotBy[0] != e.commit.Life && e.rec.life(e.gotBy[0]).End != ""
}

const retryOrExit = "retry the record or exit, and do not commit past it"

func (e *evidence) causeOfLoss() *cause {
	r := e.rec
	callFailed := len(r.FailedCalls) > 0
	switch {
	case e.commit != nil && e.wasSkippedLater():
		return &cause{
			text: e.missing() + ", although the input was read again after the restart", key: "marked", mark: "without the work",
			advice: "the program takes the record for done: mark work as done in the same database transaction as the work, and send outputs from an outbox",
		}
	case e.failedBefore() && e.sink == compare.TopicSink:
		return e.wentOn()
	case e.commit != nil && callFailed && r.FailedCalls[0].Seconds <= e.commit.Seconds:
		return &cause{text: e.missing() + ", and committed after a call had failed", key: "swallowed", mark: "after the failure", advice: retryOrExit}
	case e.commit != nil && (r.life(e.commit.Life).End != "" || callFailed || len(r.Trace.Failures) > 0):
		return e.committedEarly()
	case e.isAggregate && r.Restarts > 0 && len(r.Trace.Commits) > 0:
		return &cause{
			text:   "smaller in " + sinkName(e.finding.Sink) + " after the program went on from its committed offsets",
			advice: "keep no state only in memory: store it before the commit, or build it again from the start of the input",
		}
	case len(r.Fed) == 0 && r.Restarts > 0:
		return &cause{text: e.missing() + ", and not written after the restart", advice: "mark work as done only after the output is acknowledged"}
	}
	return &cause{text: e.missing()}
}

func (e *evidence) wentOn() *cause {
	c := &cause{
		text: e.missing() + ", and committed after a write had failed", key: "went on", mark: "after the failure",
		advice: "wait for the result of each send and do not commit past a failure; after an aborted transaction, seek back to the committed offsets",
	}
	if e.commit == nil {
		c.text, c.mark = e.missing()+", and not written again after a write had failed", ""
	}
	if e.rec.Trace.IsShareConsumer() {
		c.advice = "wait for the result of each send, and release the record if it fails"
	}
	return c
}

func (e *evidence) committedEarly() *cause {
	c, done := &cause{key: "early", mark: "too early"}, sinkName(e.finding.Sink)+" had the output"
	switch t := &e.rec.Trace; {
	case e.sink != compare.TopicSink:
		c.advice = "commit offsets only after the effect is stored. A crash then repeats the record: make the effect idempotent, or use --expect at-least-once"
		if e.sink == compare.EffectsSink {
			done = "the effect was stored"
		}
	case len(t.Transactions) > 0 && t.Requests[kmsg.TxnOffsetCommit].Arrived == 0:
		c.advice = "commit the offsets in the transaction that writes the output"
	default:
		c.advice = "commit offsets only after the output is acknowledged. A crash then repeats the output: write both in a transaction, or use --expect at-least-once"
	}
	if c.text = "committed before " + done; e.rec.Trace.IsShareConsumer() {
		c.text, c.advice = "acknowledged before "+done, "acknowledge a record only after its work is done, and make that idempotent, or use --expect at-least-once"
	}
	return c
}

func (e *evidence) causeOfRepeat() *cause {
	r, reread := e.rec, e.again()+", because the input was read again"
	idempotent := "make the effect idempotent, for example with a unique key, or store the offset in the same database transaction"
	if e.sink == compare.CallsSink {
		idempotent = "send an Idempotency-Key that is the same in each attempt, such as the id of the record"
	}
	c := &cause{text: reread}
	switch {
	case e.reread && r.Trace.IsShareConsumer():
		c.advice = "a share group cannot acknowledge in a transaction, so make the output idempotent"
	case e.reread && e.sink != compare.TopicSink:
		c.advice = idempotent
	case e.reread && slices.ContainsFunc(e.base.Survey.Skipped, func(topic string) bool { return strings.HasSuffix(topic, "-changelog") }):
		c.advice = "commit the offsets in the transaction that writes the output: in Kafka Streams, processing.guarantee=exactly_once_v2"
	case e.reread:
		c.advice = "commit the offsets in the transaction that writes the output"
	case r.Restarts > 0:
		c.text, c.advice = e.again()+" after a restart", "after a start, look at what is already written, or let readers drop repeated ids"
	case len(r.FailedCalls) > 0:
		c.text, c.advice = e.again()+" after a call had failed", "a call that fails may have had its effect: "+idempotent
	case len(r.Trace.Failures) > 0 && e.sink == compare.TopicSink:
		c.text, c.advice = e.again()+" after an error or a lost response", "turn on idempotence (enable.idempotence=true), and leave retries to the producer"
	case slices.ContainsFunc(r.Events, hasFailed):
		c.text, c.advice = e.again()+" after an error", "make the effect idempotent, and do not repeat the work because a later step failed"
	default:
		return &cause{text: e.again()}
	}
	c.advice += e.orAllow()
	return c
}

func hasFailed(e trace.Event) bool { return e.Error != "" || e.Response == trace.NotDelivered }

func (e *evidence) causeOfDifference() *cause {
	r, sink := e.rec, sinkName(e.finding.Sink)
	switch {
	case e.finding.Kind == compare.Reordered && len(r.Trace.Failures) > 0:
		return &cause{
			text:   "out of order in " + sink + ", after a write had failed",
			advice: "after a failed send, hold the later records of its key back until it has succeeded; with retries in the producer, use enable.idempotence=true",
		}
	case e.finding.Kind == compare.Reordered:
		return &cause{text: "out of order in " + sink}
	case e.finding.Kind == compare.WrongValue:
		return &cause{text: "another value in " + sink}
	case e.isAggregate:
		return &cause{text: "another last value in " + sink + ", which does not show whether input was lost or repeated; input with which the values only grow does"}
	}
	return &cause{text: "in " + sink + " only with the fault"}
}

// callOf returns the statement or request at which a cell is, or "".
func (l *Load) callOf(c Cell) string {
	points, n := l.pointsOf(c)
	if n == 0 {
		return ""
	}
	return points[n-1].Text
}

// pointsOf returns the points of a cell's dependency, and the cell's number among them, or 0.
func (l *Load) pointsOf(c Cell) ([]dependency.Point, int) {
	n, _ := strconv.Atoi(c.Position)
	for _, calls := range l.Calls {
		if calls.Dependency == c.API && 1 <= n && n <= len(calls.Points) {
			return calls.Points, n
		}
	}
	return nil, 0
}

// atDependency says what has happened at a dependency, or returns "".
func (e *evidence) atDependency() string {
	points, n := e.base.Load.pointsOf(e.rec.Cell)
	if n == 0 {
		return ""
	}
	what := e.rec.Cell.moment(points[n-1].Text)
	_, name := compare.SplitSink(e.finding.Sink)
	i := slices.IndexFunc(points, func(p dependency.Point) bool { return p.Writes && strings.Contains(p.Text, name) })
	if i >= 0 && e.isRepeat() {
		return what + ", and the program ran " + quote(points[i].Text) + " again"
	}
	return what
}

// offerIgnore names the flag for a table that may differ on purpose. Only the user knows that.
func (e *evidence) offerIgnore() string {
	switch _, name := compare.SplitSink(e.finding.Sink); {
	case e.finding.Kind == compare.WrongValue:
		return "if that column may differ, use " + ignoreFlag(name+"."+e.finding.Subjects[0].Column)
	case e.sink == compare.TableSink && !e.isLoss():
		return "if that table may differ, use " + ignoreFlag(name)
	}
	return ""
}

// ignoreFlag returns the flag, as a shell needs it, whose pattern matches only one name.
func ignoreFlag(name string) string {
	return "--ignore " + stage.ShellWord(strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(name))
}

// markCommit marks the event of a commit, which may be nil.
func markCommit(events []trace.Event, c *trace.Commit, mark string) {
	for i := range events {
		if c != nil && events[i].Kind == trace.Committed && events[i].Seconds == c.Seconds {
			events[i].Mark = mark
		}
	}
}
