package causecheck

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A claim is some words of a report, and the facts that they need.
type claim struct {
	words *regexp.Regexp
	holds func(*evidence) bool
}

// says returns a claim. In its pattern, NAME is a quoted name, and SINK is one output or a list of them.
func says(pattern string, holds func(*evidence) bool) claim {
	const name, sink = `"((?:[^"\\]|\\.)*)"(?:\.\.\.)?`, `(?:(?:table |topic |the calls )?"[^"]*"|--effects)`
	return claim{regexp.MustCompile(strings.NewReplacer("NAME", name, "SINK", sink+`(?:(?:,| and| or) `+sink+`)*`).Replace(pattern)), holds}
}

// name returns the nth NAME of the claim, from 1.
func (e *evidence) name(n int) string {
	name, _ := strconv.Unquote(`"` + e.words[n] + `"`)
	return name
}

// compared is for words that only describe the difference. The ledgers of the simulations check those.
func compared(*evidence) bool { return true }

func outcomeIs(all ...cell.Outcome) func(*evidence) bool {
	return func(e *evidence) bool { return slices.Contains(all, e.problem.Outcome) }
}

func hasAct(tests ...test) func(*evidence) bool {
	return func(e *evidence) bool { return e.has(tests...) }
}

func not(holds func(*evidence) bool) func(*evidence) bool {
	return func(e *evidence) bool { return !holds(e) }
}

// committedAfter is the claim that the record was committed after a request had failed.
func committedAfter(kind trace.Kind) func(*evidence) bool {
	return ofCommit(func(r record, c trace.Commit) bool { return slices.ContainsFunc(r.failuresBefore(c), is(kind)) })
}

// committedAfterAct is the claim that the record was committed after some act.
func committedAfterAct(t test) func(*evidence) bool {
	return ofCommit(func(r record, c trace.Commit) bool { return r.has(t, between(0, c.Seconds)) })
}

var beganPastRecord = ofRecord(func(r record) bool {
	return slices.ContainsFunc(r.Trace.Lives, func(l trace.Life) bool { return l.Positions[r.Partition].First > r.Offset })
})

const otherResult = `NAME returned .*? at first, and then [^;]*`

// hasOtherResult is the claim that two calls with one name have different results.
func hasOtherResult(e *evidence) bool {
	calls := actsOf(e.Recording, named(e.name(1)))
	return slices.ContainsFunc(calls, func(a trace.Act) bool {
		return !reflect.DeepEqual([]any{a.Rows, a.Answer, a.Error}, []any{calls[0].Rows, calls[0].Answer, calls[0].Error})
	})
}

// causes has all words that a cause may have. A claim comes before those that match a part of it.
var causes = []claim{
	// Losses.
	says(`committed while the work for SINK was only in memory|a restart with SIGTERM damages that output even while the program is idle, so it keeps in memory what it has committed`, func(e *evidence) bool {
		return slices.ContainsFunc(e.sweep.Runs, func(r *recording.Recording) bool {
			return r.Purpose == trial.RestartIdle && actsOf(r, is(trace.Stopped)) != nil && actsOf(r, isRequest, hasFailed) == nil && len(r.Trace.Commits) > 0
		})
	}),
	says(`(committed|acknowledged) before (SINK had the output|the effect was stored)`, ofCommit(func(r record, c trace.Commit) bool {
		return r.fetches != nil && !r.has(r.isToSink, r.owns, r.isStored, func(a trace.Act) bool { return a.Ended < c.Seconds })
	})),
	says(`committed when a later record had overtaken it`, ofCommit(func(r record, c trace.Commit) bool {
		isLater := func(input int) bool { return r.Fed[input].Partition == r.Partition && r.Fed[input].Offset > r.Offset }
		isForLater := func(a trace.Act) bool { return slices.ContainsFunc(a.Inputs, isLater) }
		return r.has(isForLater, isWrite, between(0, c.Seconds)) && r.has(isRequest, r.mayOwn, after(c.Seconds))
	})),
	says(`committed between two of its writes`, ofCommit(func(r record, c trace.Commit) bool {
		return r.has(r.mayOwn, r.isStored, between(0, c.Seconds)) && r.has(isWrite, r.mayOwn, after(c.Seconds))
	})),
	says(`committed without an attempt`, ofCommit(func(r record, _ trace.Commit) bool { return r.fetches != nil && !r.has(isRequest, r.owns) })),
	says(`after another record of its poll had failed`, ofCommit(func(r record, c trace.Commit) bool { return r.failuresBefore(c) != nil })),
	says(`after one partition of a Fetch had failed`, committedAfterAct(func(a trace.Act) bool { return a.Kind == trace.Fetched && a.Fault != "" })),
	says(`committed after several attempts had failed`, ofCommit(func(r record, c trace.Commit) bool { return hasRepeat(r.failuresBefore(c)) })),
	says(`committed between a failed call and its retry`, ofCommit(func(r record, c trace.Commit) bool {
		return slices.ContainsFunc(r.failuresBefore(c), func(a trace.Act) bool {
			return r.has(r.mayOwn, after(c.Seconds), func(retry trace.Act) bool { return retry.Shape == a.Shape && retry.Event != a.Event })
		})
	})),
	says(`committed (after a call had failed|after a deadlock|although the response had rejected it)`, committedAfter(trace.Called)),
	says(`committed after SIGTERM, although its write had not succeeded`, ofCommit(func(r record, c trace.Commit) bool {
		return r.failuresBefore(c) != nil && r.has(is(trace.Stopped), between(0, c.Seconds))
	})),
	says(`(committed )?after an EndTxn had been rejected`, hasAct(hasFailed, func(a trace.Act) bool { return a.Kind == trace.Committed && !a.Applied })),
	says(`committed by a later transaction without being read again`, ofCommit(func(r record, c trace.Commit) bool {
		in := r.Trace.Inputs[r.Partition]
		return !in.WasRepeated(r.Offset) && r.has(is(trace.Committed), hasFailed, between(0, c.Seconds))
	})),
	says(`committed while a partition had no leader`, committedAfterAct(func(a trace.Act) bool { return a.Kind == trace.Written && hasFailed(a) })),
	says(`committed after a write had failed`, committedAfter(trace.Written)),
	says(`committed after the write of its dead letter had failed`, func(e *evidence) bool {
		return e.then(actsOf(e.Recording, isRequest, hasFailed), is(trace.Committed)) && e.Trace.Inputs[e.DeadLetter.Partition].Committed > e.DeadLetter.Offset
	}),
	says(`committed although a dependency was broken`, committedAfterAct(is(trace.Disturbed))),
	says(`committed after a rebalance`, committedAfterAct(func(a trace.Act) bool {
		return a.Kind == trace.Joined && a.Instance == trace.SecondInstance || a.Kind == trace.Disturbed && strings.HasSuffix(a.Text, " rebalances")
	})),
	says(`committed while the program exited after a failure`, ofCommit(func(r record, c trace.Commit) bool {
		return r.failuresBefore(c) != nil && r.Life(c.Life).End == lifecycle.Exited
	})),
	says(`the bad record is \{\}`, func(e *evidence) bool { return e.Cell.Fault == cell.EmptyObject && e.Reached }),
	says(`the bad record is a copy of an input record[^;]*`, func(e *evidence) bool { return e.Cell.Fault == cell.Unstorable && e.Reached }),
	says(`committed together with a bad record`, ofCommit(func(r record, c trace.Commit) bool {
		return r.has(between(0, c.Seconds), func(a trace.Act) bool { // a bad record is fetched, and is not of the input
			for p, got := range a.Ranges {
				for offset := got.First; offset < got.End; offset++ {
					if !slices.Contains(r.Fed, trace.Location{Partition: p, Offset: offset}) {
						return true
					}
				}
			}
			return false
		})
	})),
	says(`committed in NAME before its retry was done`, func(e *evidence) bool {
		topic := strings.ReplaceAll(e.name(1), "{run}", e.Name)
		return slices.ContainsFunc(e.Trace.Commits, func(c trace.Commit) bool { return c.Partition.Topic == topic })
	}),
	says(`the transaction was committed although one of its writes had failed`, func(e *evidence) bool {
		return slices.ContainsFunc(e.failed(trace.Written), func(a trace.Act) bool { return endOfTransaction(e.Recording, a).Txn == trace.Commits })
	}),
	says(`not written again after (a call|a write|its write) had failed`, ofRecord(func(r record) bool {
		failures := actsOf(r.Recording, isRequest, hasFailed, func(a trace.Act) bool { return r.mayOwn(a) || r.words[1] != "its write" })
		if failures != nil && !r.problem.Record.IsSet() && r.storesLess() {
			return true // only a count shows the lost item, and the other items of its record follow the failure
		}
		return failures != nil && !r.then(failures[len(failures)-1:], r.isToSink, r.owns)
	})),
	says(`the next attempt skipped that work once NAME was stored`, ofRecord(func(r record) bool {
		marks := actsOf(r.Recording, named(r.name(1)), r.mayOwn, r.isStored)
		return marks != nil && (r.isReadAgain() || r.then(marks, isRequest, hasFailed) || slices.ContainsFunc(marks, hasFailed))
	})),
	says(otherResult, hasOtherResult),
	says(`another process has fetched the record again`, ofRecord(func(r record) bool {
		return r.fetches != nil && r.fetches[0].Life != r.fetches[len(r.fetches)-1].Life
	})),
	says(`it was in the relay's table`, ofRecord(func(r record) bool { return r.has(is(trace.Called), r.mayOwn, r.isStored) })),
	says(`not written after the restart`, func(e *evidence) bool { return e.restarts() != nil }),
	says(`the consumer began at a later offset after the restart`, func(e *evidence) bool { return e.restarts() != nil && beganPastRecord(e) }),
	says(`the consumer began at a later offset`, beganPastRecord),
	says(`the program rejected the input`, ofRecord(func(r record) bool { in := r.Trace.Inputs[r.Partition]; return in.WasRejected(r.Offset) })),
	says(`the producer has acks=0, so it never learns that a write has failed`, func(e *evidence) bool { return e.has(e.isToSink, func(a trace.Act) bool { return a.NoAck }) }),
	says(`the leader had acknowledged the output before a follower had it`, hasWeakAcks),
	says(`(?:the program|\S+) ran NAME when it started again`, func(e *evidence) bool {
		return e.has(named(e.name(1)), func(a trace.Act) bool { return a.Applied && a.Life > 0 })
	}),

	// State in memory.
	says(`its copy was dropped, but after a restart a copy had a second effect in SINK`, func(e *evidence) bool {
		restarts := e.restarts()
		hasGrown := func(before, after compare.Run) bool { return len(after[e.problem.Sink]) > len(before[e.problem.Sink]) }
		return e.then(restarts, is(trace.Fetched)) && !hasGrown(e.Resent.Before, e.Resent.AfterCopy) && (e.problem.Sink == "effects" || e.then(restarts, e.isToSink, e.isStored))
	}),
	says(`after partitions had come back from a second instance`, func(e *evidence) bool {
		isSecond := func(a trace.Act) bool { return a.Instance == trace.SecondInstance }
		return e.then(actsOf(e.Recording, isSecond, is(trace.Fetched)), is(trace.Joined), func(a trace.Act) bool { return !isSecond(a) })
	}),
	says(`no write to SINK is missing or repeated, so the program has kept a cache through the rebalance`, func(e *evidence) bool {
		return slices.ContainsFunc(e.usual, func(r *recording.Recording) bool {
			usual := &evidence{Recording: r, problem: e.problem}
			return len(actsOf(r, usual.isToSink, usual.isStored)) == len(actsOf(e.Recording, e.isToSink, e.isStored))
		})
	}),

	// Commits without an effect.
	says(`the group's offsets had expired: its commits have a retention time of -?\d+ ms`, func(e *evidence) bool { return len(e.Trace.Expired) > 0 }),
	says(`the member never joined its group again, so its work was not committed`, func(e *evidence) bool {
		return e.Trace.HasReadAgain() && e.restarts() != nil && (e.Absence != nil || len(e.Trace.Rejected) > 0)
	}),
	says(`its work was never committed after the rebalance`, func(e *evidence) bool {
		return e.Trace.HasReadAgain() && e.restarts() != nil && e.has(is(trace.Disturbed), func(a trace.Act) bool { return strings.HasSuffix(a.Text, " rebalances") })
	}),
	says(`its commit was rejected with ([A-Z_]+), and no later one was stored`, func(e *evidence) bool {
		return e.Trace.HasReadAgain() && e.has(is(trace.Committed), func(a trace.Act) bool { return a.Error == e.words[1] })
	}),

	says(`the consumer did not begin at the committed offset after an OffsetFetch had failed`, func(e *evidence) bool {
		return e.Trace.Requests[kmsg.OffsetFetch].Arrived > 1 && e.restarts() != nil && len(e.Trace.Commits) > 0
	}),

	// Repeats.
	says(`the client fetched the record again after its leader had changed`, ofRecord(func(r record) bool {
		return r.isReadAgain() && r.fetches[0].Life == r.fetches[len(r.fetches)-1].Life
	})),
	says(`an OffsetFetch did not wait for a pending transaction`, func(e *evidence) bool { return len(e.Trace.Unstable) > 0 && e.Trace.HasReadAgain() }),
	says(`after a restart, the program has read old records again and has written for them`, func(e *evidence) bool {
		return e.Trace.HasReadAgain() && len(e.Trace.Commits) == 0 && e.then(e.restarts(), e.isToSink, e.isStored)
	}),
	says(`the input was read again although it was committed`, ofCommit(func(r record, c trace.Commit) bool {
		return r.isReadAgain() && r.fetches[len(r.fetches)-1].Ended >= c.Seconds
	})),
	says(`the input was read again after a rebalance`, ofRecord(func(r record) bool { return r.isReadAgainAfter(trace.Joined) })),
	says(`the input was read again after a shutdown`, ofRecord(func(r record) bool { return r.isReadAgainAfter(trace.Stopped) })),
	says(`(the|after) input was read again`, ofRecord(func(r record) bool { return r.isReadAgain() && r.isWrittenAfter(r.fetches[1:]) })),
	says(`the last record of each commit is read again`, func(e *evidence) bool {
		return slices.ContainsFunc(e.Trace.Commits, func(c trace.Commit) bool { in := e.Trace.Inputs[c.Partition]; return in.WasRepeated(c.Offset) })
	}),
	says(`(after )?both instances (had )?handled the input`, ofRecord(func(r record) bool {
		return slices.ContainsFunc(r.fetches, func(a trace.Act) bool { return a.Instance != r.fetches[0].Instance })
	})),
	says(`the program repeated a transaction whose commit had worked`, func(e *evidence) bool {
		return e.then(actsOf(e.Recording, hasFailed, func(a trace.Act) bool { return a.Txn == trace.Commits && a.Applied }), e.isToSink)
	}),
	says(`the program ran NAME again`, ofRecord(func(r record) bool { return len(actsOf(r.Recording, named(r.name(1)), r.mayOwn)) > 1 })),
	says(`nothing had failed`, not(hasAct(isRequest, hasFailed))),
	says(`after a restart`, ofRecord(func(r record) bool { return r.isWrittenAfter(r.restarts()) })),
	says(`after a call had failed`, ofRecord(func(r record) bool { return r.isWrittenAfter(r.failed(trace.Called)) })),
	says(`after (an error or a lost response|a write had failed|another partition of its Produce had failed)`, hasAct(is(trace.Written), hasFailed)),
	says(`after a call or a write had failed`, ofRecord(func(r record) bool { return r.has(isRequest, hasFailed, r.mayOwn) })),
	says(`after an error`, hasAct(hasFailed)),

	// Order.
	says(`(it was written there before|SINK was right until) the paused instance went on(, and overwrote it)?|the paused instance went on and wrote it`, hasAct(is(trace.Resumed))),
	says(`an older record has overwritten a newer one in SINK`, func(e *evidence) bool { return e.then(actsOf(e.Recording, isRequest, hasFailed), isWrite, e.isStored) }),
	says(`no fault is needed for that`, not(hasAct(func(a trace.Act) bool { return a.Fault != "" }))),
	says(`the transaction was aborted`, func(e *evidence) bool { return e.Cell.Fault == "aborted" }),

	// Applications.
	says(`(?:the program|\S+) sent the event of .* before it retried that of .*, which has the same key`, func(e *evidence) bool {
		second := e.Requests.Exchanges[e.Requests.Lag.Second].Began
		return e.has(is(trace.Written), hasFailed, between(0, second)) && e.has(is(trace.Written), func(a trace.Act) bool { return a.Applied }, after(second))
	}),
	says(`(?:^|the other request, )[A-Z]+ /.*? (got (?:no response|\d+)(?: without a confirmation)?(?: after a retry)?|was not sent)(?:, and \d+ without faults)?`, func(e *evidence) bool {
		return slices.ContainsFunc(e.Requests.Exchanges, func(x recording.Exchange) bool { return x.String() == e.words[1] })
	}),
	says(`without faults (\S+) writes to SINK`, func(e *evidence) bool {
		return slices.ContainsFunc(e.usual, func(r *recording.Recording) bool {
			return actsOf(r, isWrite, func(a trace.Act) bool { return a.Process == e.words[1] }) != nil
		})
	}),
	says(`(?:the program|\S+) has left out NAME`, func(e *evidence) bool {
		return slices.ContainsFunc(e.usual, func(r *recording.Recording) bool {
			return len(actsOf(r, named(e.name(1)), isWrite)) > len(actsOf(e.Recording, named(e.name(1)), e.isStored))
		})
	}),
	says(`(the program|\S+) exited[^;]*`, hasAct(is(trace.Exited))),
	says(`the sweep then killed .*, because only its memory could have the request`, hasAct(is(trace.Killed))),

	// The damage.
	says(`the first write to SINK failed, too, so nothing records the failure`, func(e *evidence) bool {
		return len(actsOf(e.Recording, isWrite, hasFailed)) > 0 && len(actsOf(e.Recording, hasFailed)) > 1
	}),
	says(`if the (status in its other output gives the record up|program gives the record up in SINK), use --given-up [^;]*`, compared),
	says(`if that (field|column|table) (may differ|only counts writes), use --ignore [^;]*|that record:`, compared),
	says(`[^;]* (is [^;]*, and [^;]*|is not as) without faults|(a row|row NAME) (is back, which the second instance had deleted|is still there, which is deleted without faults|has its old values)`, compared),
	says(`another last value in SINK, which does not show .*|(another value|out of order|a deleted row is back) in SINK`, compared),
	says(`SINK has \d+ rows? (that no run without faults has|more than if two requests come one after the other)|It has some of its effects`, compared),
	says(`no effect|(not in|not applied to|too small in|only in part in|lacks \d+ of its \d+ in) SINK`, outcomeIs(cell.Lost, cell.HalfDone, cell.WrongValue)),
	says(`the effect happened again|SINK was accepted again|written to SINK again|more than once in SINK`, func(e *evidence) bool {
		if e.problem.Outcome == cell.WrongValue {
			return e.mayHaveBookedTwice()
		}
		return e.problem.Outcome == cell.Duplicated && !e.isOnlyLate()
	}),
	says(`(It is )?in SINK( only with the fault| instead of SINK)?`, compared),
}

// blames has what the text of a wrong value says about a record.
var blames = []claim{
	says(`a paused instance wrote .* late`, func(e *evidence) bool {
		return e.then(actsOf(e.Recording, is(trace.Paused)), e.isToSink, e.isStored) && e.has(is(trace.Resumed))
	}),
	says(`\) was (written|booked) twice`, ofRecord(func(r record) bool {
		return len(actsOf(r.Recording, r.isToSink, r.mayOwn, r.isStored)) > 1 && r.mayHaveBookedTwice()
	})),
	says(`which may have been booked twice`, func(e *evidence) bool {
		hadReason := ofRecord(record.isReadAgain)(e) || e.has(isRequest, hasFailed)
		return hadReason && e.mayHaveBookedTwice()
	}),
	says(`was written after a failure`, ofRecord(func(r record) bool { return r.then(actsOf(r.Recording, hasFailed, r.mayOwn), r.isToSink, r.mayOwn) })),
	says(`\) is missing`, ofRecord(func(r record) bool {
		return !r.has(r.isToSink, r.owns, r.isStored) || slices.ContainsFunc(r.usual, func(usual *recording.Recording) bool {
			return len(actsOf(usual, r.isToSink, r.owns)) > len(actsOf(r.Recording, r.isToSink, r.owns, r.isStored))
		})
	})),
}

// advice has the advice that states a fact, or that is wrong for a program which is seen to follow it. Other advice is not checked.
var advice = []claim{
	says(otherResult, hasOtherResult),
	says(`the program asked for the topic NAME, which does not exist`, func(e *evidence) bool { return e.Trace.Unknown[naming.InRun(e.name(1), e.Name)] }),
	says(`NAME failed, too \(.*\)\. The sweep has not injected that error`, func(e *evidence) bool {
		return e.has(named(e.name(1)), hasFailed, func(a trace.Act) bool { return a.Fault == "" })
	}),
	says(`NAME failed, too`, func(e *evidence) bool { return e.then(actsOf(e.Recording, hasFailed), named(e.name(1)), hasFailed) }),
	says(`write a dead letter`, not((*evidence).triesDeadLetter)),
	says(`wait for the result of (the dead letter's write|each send)`, func(e *evidence) bool { return !e.has(e.isToSink, func(a trace.Act) bool { return a.NoAck }) }),
	says(`the program logged that a topic does not exist`, func(e *evidence) bool {
		for _, entry := range e.Log.Entries {
			if strings.Contains(strings.ToLower(entry.Text), "unknown") {
				return true
			}
		}
		return false
	}),
	says(`wait for the result of the dead letter's write`, func(e *evidence) bool { return len(actsOf(e.Recording, e.isToSink, hasFailed)) <= 1 }),
	says(`repeats the dead letter's write`, func(e *evidence) bool { return len(actsOf(e.Recording, e.isToSink, hasFailed)) > 1 }),
	says(`after an aborted transaction`, hasAct(is(trace.Committed), func(a trace.Act) bool { return a.Txn == trace.Aborts })),
	says(`store the offset in the same database transaction`, func(e *evidence) bool { return e.Trace.HasReadAgain() }),
	says(`to an outbox`, not((*evidence).hasOutbox)),
	says(`turn on (its )?idempotence`, func(e *evidence) bool { return !e.producer().HasIDs }),
	says(`acks=all`, hasWeakAcks),
	says(`put NAME and NAME into one transaction`, func(e *evidence) bool {
		return e.writesApart(func(a trace.Act) bool { return named(e.name(1))(a) || named(e.name(2))(a) })
	}),
	says(`all rows of a request in one transaction|(key|handled) in the same transaction as`, func(e *evidence) bool { return e.writesApart(is(trace.Called)) }),
	says(`commit the offsets in the transaction`, func(e *evidence) bool { return e.Trace.Requests[kmsg.TxnOffsetCommit].Arrived == 0 }),
	says(`(^|items, and )do not commit past a record whose work has failed`, not(func(e *evidence) bool { return e.problem.Record.IsSet() && ofRecord(record.isRetried)(e) })),
	says(`outlasts a few attempts|after the last attempt`, func(e *evidence) bool { return hasRepeat(e.failed(trace.Called)) }),
	says(`a call that fails may have had its effect`, hasAct(is(trace.Called), hasFailed, func(a trace.Act) bool { return a.Request != trace.NotDelivered })),
	says(`auto.offset.reset=earliest|give the consumer a group`, func(e *evidence) bool { // a process has begun after offset 0, where nothing was committed
		for life, l := range e.Trace.Lives {
			for p, at := range l.Positions {
				if at.First > 0 && !slices.ContainsFunc(e.Trace.Commits, func(c trace.Commit) bool { return c.Partition == p && c.Life != life && c.Offset == at.First }) {
					return true
				}
			}
		}
		return false
	}),
	says(`commit the offset only after the work is stored`, func(e *evidence) bool {
		return e.has(is(trace.Committed), func(a trace.Act) bool { return a.Process == e.problem.Process && a.Request == trace.Delivered })
	}),
	says(`the record came again`, func(e *evidence) bool { return e.Trace.HasReadAgain() }),
	says(`claimed by a relay that has died`, func(e *evidence) bool { return e.restarts() != nil }),
	says(`FOR UPDATE`, not(hasAct(func(a trace.Act) bool { return strings.Contains(strings.ToUpper(a.WholeText()), "FOR UPDATE") }))),
}

var offersGivenUp = says(`use --given-up '?([^\s;']+)`, func(e *evidence) bool {
	return !slices.Contains(e.sweep.Flags.GivenUp, e.words[1]) && !e.isUnfinished(e.words[1])
})

// flags has the flags that a problem may suggest only if they are not set.
var flags = []claim{
	says(`use --expect`, func(e *evidence) bool {
		if promise := slices.IndexFunc(e.sweep.Flags.Promises, func(p string) bool { return strings.HasPrefix(p, e.problem.Sink+"=") }); promise >= 0 {
			return !strings.HasSuffix(e.sweep.Flags.Promises[promise], "=at-least-once")
		}
		return e.usual[0].Survey.Criteria.Expect != verdict.PromiseAtLeastOnce
	}),
	says(`use --ignore '?([^\s;']+)`, func(e *evidence) bool { return !slices.Contains(e.usual[0].Survey.Criteria.Ignore, e.words[1]) }),
	offersGivenUp,
	says(`use --allow lose`, func(e *evidence) bool { return e.Cell.Fault == cell.Lose }),
	says(`use --wait`, func(e *evidence) bool { return e.sweep.Flags.Wait == 0 }),
	says(`use --instances 1`, func(e *evidence) bool { return e.sweep.Flags.Instances != 1 }),
	says(`use --abort-transactions`, func(e *evidence) bool { return !e.sweep.Flags.AbortTransactions }),
	says(`use (--[a-z-]+)`, func(*evidence) bool { return false }), // a new flag needs its line above
}
