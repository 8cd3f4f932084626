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
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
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

// cause returns only what the recording shows.
func (e *evidence) cause(f *Fault) *cause {
	if e.isGuess() && !e.reread && len(e.rec.FailedCalls) == 0 && !e.isLoss() { // nothing was done twice
		return e.withContext(e.causeOfDifference())
	}
	if e.isLoss() && e.hasSeveralGroups() {
		return e.withContext(cmp.Or(e.partialTransaction(), e.afterFailure(), &cause{text: e.missing()}))
	}
	c := cmp.Or(e.partialTransaction(), e.neverHandled())
	if c == nil && f.Cause != nil && e.finding.Kind != compare.Moved {
		c = f.Cause(e)
	}
	switch {
	case c != nil:
	case e.finding.Kind == compare.Moved:
		return &cause{text: fmt.Sprintf("in %s instead of %s", sinkName(e.finding.Holder.Sink), sinkName(e.finding.Sink))}
	case e.isLoss():
		c = e.causeOfLoss()
	case e.isRepeat():
		c = e.causeOfRepeat()
	default:
		c = e.causeOfDifference()
	}
	return e.withContext(c)
}

func (e *evidence) withContext(c *cause) *cause {
	c.because = joinClauses(e.atDependency(), e.offerIgnore())
	return c
}

// joinClauses joins those that are not empty.
func joinClauses(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "; ")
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
	case r.Restarts > 0 && e.path.Find(func(s *story.Step) bool {
		return s.Role == story.Request && s.Fault == string(dependency.Cut)
	}) == nil:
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

// oneShort returns the cause of a repeat after an orderly stop, if the program commits the offset of a record instead of the next one.
func (e *evidence) oneShort() *cause {
	if !e.base.CommitsOneShort {
		return nil
	}
	return &cause{
		text:   e.again() + ", because the last record of each commit is read again",
		advice: "commit the offset after the last record that is done, not the offset of that record" + e.orAllow(),
	}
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
	case e.finding.Kind == compare.WrongValue && e.path.Find(func(s *story.Step) bool { return s.Role == story.Request && s.Failed() }) != nil && !e.reread:
		return &cause{
			text:   "another value in " + sink + ", after a call or a write had failed",
			advice: "after a failure, work the record out again from its input, or exit: do not go on with a default, or with what the failed attempt has left",
		}
	case e.finding.Kind == compare.WrongValue && e.reread:
		return &cause{text: "another value in " + sink + ", after input was read again"}
	case e.finding.Kind == compare.WrongValue:
		return &cause{text: "another value in " + sink}
	case e.isAggregate:
		return &cause{text: "another last value in " + sink + ", which does not show whether input was lost or repeated; input with which the values only grow does"}
	}
	return &cause{text: "in " + sink + " only with the fault"}
}

// callOf returns the statement or request at which a cell is, or "".
func (l *Load) callOf(c Cell) string {
	if c.Request != "" {
		trials, _ := l.plan()
		return trials[slices.IndexFunc(trials, func(t Trial) bool { return t.Name() == c.Name() })].callText()
	}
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
	i := slices.IndexFunc(points, func(p dependency.Point) bool { return p.Writes && strings.Contains(p.WholeText(), name) })
	if i >= 0 && e.isRepeat() && e.path != nil && e.path.Written() > e.usual.Written() {
		return what + ", and the program ran " + quote(points[i].Text) + " again"
	}
	return what
}

// offerIgnore names the flag for a table that may differ on purpose. Only the user knows that.
func (e *evidence) offerIgnore() string {
	switch _, name := compare.SplitSink(e.finding.Sink); {
	case e.isOverwritten():
	case e.isOwn():
		return "if that field may differ, use " + ignoreFlag(compare.FieldName(e.finding.Sink, e.finding.Subjects[0].Field))
	case e.finding.Kind == compare.WrongValue && e.isLoss():
	case e.finding.Kind == compare.WrongValue && (e.reread || e.shown != "") && e.finding.Subjects[0].Excess != 0:
		return "if that column only counts writes, use " + ignoreFlag(name+"."+e.finding.Subjects[0].Field)
	case e.finding.Kind == compare.WrongValue:
		return "if that column may differ, use " + ignoreFlag(name+"."+e.finding.Subjects[0].Field)
	case e.sink == compare.TableSink && !e.isLoss() && len(e.base.Reference.Sinks()) > 1:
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
