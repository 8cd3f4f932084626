package sweep

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// judgeService sets the outcome of a cell of a service.
func (r *run) judgeService(c *CellResult) {
	var end []Problem
	switch r.err {
	case nil:
	case errGaveUp:
		end = []Problem{{
			Outcome: ProgramFailed, Breaks: true, Advice: "read its output: the fault is over, so the program should recover",
			Text: fmt.Sprintf("the program exited %d times in a row without any work, last with exit code %d", r.failures+1, r.exitCode),
		}}
	case errTimeout:
		end = []Problem{{Outcome: Hung, Breaks: true, Text: "the program did not finish: " + r.busyWith(), Advice: "read its output; if it only needs longer, raise --timeout"}}
	default:
		return
	}
	if r.err != nil { // what is missing may still come
		r.findings = slices.DeleteFunc(r.findings, func(f compare.Finding) bool { return f.Kind != compare.Duplicated })
	}
	if r.stalled > 0 && r.err == nil && !compare.Has(r.findings, compare.Lost) { // else it had nothing left to do
		end = append(end, Problem{
			Outcome: Stalled, Breaks: r.criteria.Strict, Advice: "let the program exit after a fatal error, or fail its health check",
			Text: fmt.Sprintf("the program ran on and did nothing for %s, until it was started again", r.stalled.Round(time.Second)),
		})
	}
	if r.waited > r.Timers.Lost {
		c.Note = fmt.Sprintf("waited %s for the transaction of a killed process to time out; --abort-transactions ends it at once, "+
			"unless the program commits it after its restart, as Flink does", r.waited.Round(time.Second))
	}
	c.Outcome, c.ExitCode, c.Problems, c.Restarts, c.compared = ExactlyOnce, r.exitCode, append(r.problems(), end...), r.restarts, true
	if !r.reached() {
		c.Outcome = NotReached
	}
}

// maxNames is the number of records that a Problem lists.
const maxNames = 100

// problems explains the findings of the comparison.
func (r *run) problems() (all []Problem) {
	if r.reference == nil {
		return nil
	}
	state := r.Trace.State()
	for _, f := range r.findings {
		p := Problem{Outcome: Outcome(f.Kind), Sink: userName(f.Sink), Records: f.Records}
		p.Breaks = f.Kind != compare.Moved && (f.Kind != compare.Duplicated || r.criteria.Expect != verdict.PromiseAtLeastOnce)
		for _, s := range f.Subjects[:min(maxNames, len(f.Subjects))] {
			p.Names = append(p.Names, s.Name)
		}
		switch f.Kind {
		case compare.Lost:
			p.Cause, p.Advice = r.causeOfLoss(&f, &state)
		case compare.Duplicated:
			p.Cause, p.Advice = r.causeOfDuplicate(&f, &state)
		case compare.Moved:
			p.Cause = fmt.Sprintf("in %s instead of %s", quote(f.MovedTo), sinkName(f.Sink))
		default:
			p.Cause, p.Advice = "in "+sinkName(f.Sink)+" only with the fault", "look for state in memory that a restart or a rebalance loses"
			if _, isAggregate := r.aggregates[p.Sink]; isAggregate {
				p.Cause = "another last value in " + sinkName(f.Sink) + ", which does not show whether input was lost or repeated"
				p.Advice = "to tell the two apart, use input with which the values only grow"
			}
			if r.cell.Fault == faultAborted {
				p.Cause, p.Advice = "in "+sinkName(f.Sink)+", although the transaction was aborted", "set isolation.level=read_committed"
			}
		}
		p.Text = r.recordsText(&f) + ": " + p.Cause
		all = append(all, p)
	}
	return all
}

const shareEarliest = "set the group config share.auto.offset.reset=earliest, because a new share group otherwise begins at the end"

// A cause names no number of records, because findings are grouped by it.
func (r *run) causeOfLoss(f *compare.Finding, now *trace.State) (cause, advice string) {
	missing, done, commitLater := "not in "+quote(f.Sink), quote(f.Sink)+" had the output", "commit offsets only after the output is acknowledged"
	if f.Sink == compare.Effects {
		missing, done, commitLater = "no effect", "the effect was stored", "commit offsets only after the effect is stored"
	}
	skipped := missing + ", because the consumer began at a later offset"
	earliest := "set auto.offset.reset=earliest, because a group without a committed offset otherwise begins at the end"
	confirmed, awaitSends := "committed", "wait for the result of each send and do not commit past a failure; after an aborted transaction, seek back to the committed offsets"
	if now.IsShareConsumer() {
		earliest, commitLater = shareEarliest, "acknowledge a record only after its work is done"
		confirmed, awaitSends = "acknowledged", "wait for the result of each send, and release the record if it fails"
	}
	if i := slices.IndexFunc(f.Subjects, func(s compare.Subject) bool { return s.Input != compare.NoInput && s.Input < len(r.written) }); i >= 0 {
		at := r.written[f.Subjects[i].Input]
		in := now.Inputs[at.TopicPartition]
		committed := r.firstLife != nil && r.firstLife.Inputs[at.TopicPartition].Committed > at.offset
		switch {
		case in.WasRejected(at.offset):
			return missing + ", because the program rejected the input", "reject only what can never be processed: a restart raises the delivery count of every record that was in memory"
		case !committed && in.WasDelivered(at.offset) && len(now.Members) == 0 && now.Requests[kmsg.OffsetFetch].Arrived == 0 && r.restarts > 0:
			return skipped + " after the restart", "do not store the position before the work is done"
		case !committed && (!in.WasDelivered(at.offset) || r.restarts == 1 && in.First > at.offset):
			return skipped, earliest
		case committed && (r.cell.Fault == faultKill || r.cell.Fault == faultSigterm || r.cell.Fault == ""):
			return confirmed + " before " + done, commitLater
		}
	}
	switch r.cell.Fault {
	case faultFatal, faultOutage, faultRetriable:
		return missing + ", because the program went on after a request had failed", awaitSends
	case faultLose:
		return missing + ", because the leader had acknowledged the output before a follower had it", "use acks=all"
	case faultDisturb:
		return missing + ", because the program went on after the work had failed", "retry the record or exit, and do not commit past it"
	case faultRebalance:
		return missing + " after a rebalance", "before partitions are revoked, finish their records or leave their offsets uncommitted"
	case faultBacklog:
		return skipped, earliest
	}
	if r.input.Len() == 0 {
		return missing + ", and not written after the restart", "mark work as done only after the output is acknowledged"
	}
	return missing, commitLater + ", and keep no state only in memory"
}

func (r *run) causeOfDuplicate(f *compare.Finding, now *trace.State) (cause, advice string) {
	again := "written to " + quote(f.Sink) + " again"
	if f.Sink == compare.Effects {
		again = "the effect happened again"
	}
	const allowed = "; if duplicates are allowed, use --expect at-least-once"
	repeated := false
	for tp := range r.ends {
		repeated = repeated || now.Inputs[tp].Repeated
	}
	switch reread := again + ", because the input was read again"; {
	case repeated && now.IsShareConsumer():
		return reread, "a share group cannot acknowledge in a transaction, so make the output idempotent" + allowed
	case repeated && r.cell.Fault == faultRebalance:
		return reread + " after a rebalance", "when partitions are revoked, commit what is done and drop the records that are still in memory" + allowed
	case repeated && r.cell.Fault == faultSigterm:
		return reread + " after a shutdown", "on SIGTERM, finish the work and commit it before the exit" + allowed
	case repeated && f.Sink == compare.Effects:
		return reread, "make the effect idempotent, for example with a unique key, or store the offset in the same database transaction" + allowed
	case repeated && slices.ContainsFunc(r.result.NotCompared, func(topic string) bool { return strings.HasSuffix(topic, "-changelog") }):
		return reread, "commit the offsets in the transaction that writes the output: in Kafka Streams, processing.guarantee=exactly_once_v2" + allowed
	case repeated:
		return reread, "commit the offsets in the transaction that writes the output" + allowed
	case r.restarts > 0:
		return again + " after a restart", "after a start, look at what is already written, or let readers drop repeated ids" + allowed
	case f.Sink == compare.Effects:
		return again + " after an error", "make the effect idempotent, and do not repeat the work because a later step failed" + allowed
	}
	return again + " after an error or a lost response", "turn on idempotence (enable.idempotence=true), and leave retries to the producer" + allowed
}

// maxRuns is the number of separate records or ranges that a text names.
const maxRuns = 4

// recordsText names the records of a finding, such as: orders "o-05" to "o-08".
func (r *run) recordsText(f *compare.Finding) string {
	if len(f.Subjects) == 0 {
		return text.Plural(f.Records, "record") + " that only their number shows"
	}
	var texts []string
	named := 0
	for named < len(f.Subjects) && len(texts) < maxRuns {
		s, n := f.Subjects[named], 1
		for s.Input != compare.NoInput && named+n < len(f.Subjects) && f.Subjects[named+n].Input == s.Input+n {
			n++
		}
		switch text := quote(s.Name); {
		case n > 2:
			texts = append(texts, text+" to "+quote(f.Subjects[named+n-1].Name))
		case s.Detail != "":
			texts, n = append(texts, text+" ("+s.Detail+")"), 1
		default:
			texts, n = append(texts, text), 1
		}
		named += n
	}
	text := strings.Join(texts, ", ")
	if more := f.Records - named; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if i := f.Subjects[0].Input; i != compare.NoInput {
		return r.input.Input(i).Topic + " " + text
	}
	return text
}

// maxQuoted is the length of the longest name that a text shows, in bytes.
const maxQuoted = 80

func quote(name string) string {
	if len(name) > maxQuoted {
		return strconv.Quote(strings.ToValidUTF8(name[:maxQuoted], "")) + "..."
	}
	return strconv.Quote(name)
}

func sinkName(sink string) string {
	if sink == compare.Effects {
		return "--effects"
	}
	return quote(sink)
}
