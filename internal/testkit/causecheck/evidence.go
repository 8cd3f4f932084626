package causecheck

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file has the questions that claims ask of a recording.

// evidence is the run of a problem, while one claim is checked.
type evidence struct {
	*recording.Recording
	sweep   *Sweep
	usual   []*recording.Recording // the runs without faults
	problem *result.Problem
	words   []string // of the claim, and its submatches
}

// A test selects acts.
type test = func(trace.Act) bool

func is(kind trace.Kind) test { return func(a trace.Act) bool { return a.Kind == kind } }

func between(from, to float64) test {
	return func(a trace.Act) bool { return from <= a.Ended && a.Seconds <= to }
}

func after(from float64) test { return between(from, math.Inf(1)) }

func hasFailed(a trace.Act) bool {
	return a.Error != "" || a.Request == trace.NotDelivered || a.Response == trace.NotDelivered
}

func isWrite(a trace.Act) bool { return a.Writes }

func isRequest(a trace.Act) bool { return a.Kind == trace.Called || a.Kind == trace.Written }

// named selects the calls and writes that a report names so. A long name ends with dots.
func named(name string) test {
	name = strings.TrimSuffix(name, "...")
	return func(a trace.Act) bool {
		topic, isProduce := strings.CutPrefix(name, "Produce to ")
		topic, _, _ = strings.Cut(topic, "{run}")
		return isProduce && strings.HasPrefix(a.Topic, topic) || strings.Contains(a.WholeText(), name)
	}
}

// actsOf returns the acts of a run that pass all tests.
func actsOf(r *recording.Recording, tests ...test) (all []trace.Act) {
	for _, a := range r.Acts {
		if !slices.ContainsFunc(tests, func(t test) bool { return !t(a) }) {
			all = append(all, a)
		}
	}
	return all
}

func (e *evidence) has(tests ...test) bool { return actsOf(e.Recording, tests...) != nil }

// then reports whether one of the first acts is followed by another that passes the tests.
func (e *evidence) then(first []trace.Act, later ...test) bool {
	return slices.ContainsFunc(first, func(a trace.Act) bool {
		return e.has(append(later, func(b trace.Act) bool { return b.Seconds >= a.Seconds && b.Event != a.Event })...)
	})
}

func (e *evidence) failed(kind trace.Kind) []trace.Act {
	return actsOf(e.Recording, is(kind), hasFailed)
}

// isToSink reports whether an act writes to the output of the problem.
func (e *evidence) isToSink(a trace.Act) bool {
	if a.Kind == trace.Written {
		return naming.PlainName(a.Topic, e.Name) == e.problem.Sink
	}
	return a.Kind == trace.Called && a.Writes && (a.Access().WritesTo(e.problem.Sink) || recording.MatchesCall(e.problem.Sink, a.WholeText()))
}

// isStored reports whether a write has had its effect, and its transaction was committed.
func (e *evidence) isStored(a trace.Act) bool {
	if !a.Writes || !a.Applied || a.Rows != nil && *a.Rows == 0 {
		return false
	}
	end := endOfTransaction(e.Recording, a)
	return a.Txn != trace.Inside || end.Txn == trace.Commits
}

// storesLess reports whether the output has got fewer writes than in a run without faults.
func (e *evidence) storesLess() bool {
	return slices.ContainsFunc(e.usual, func(r *recording.Recording) bool {
		usual := &evidence{Recording: r, problem: e.problem}
		return len(actsOf(e.Recording, e.isToSink, e.isStored)) < len(actsOf(r, usual.isToSink, usual.isStored))
	})
}

// endOfTransaction returns the act that has ended the transaction of another, or the zero value.
func endOfTransaction(r *recording.Recording, a trace.Act) trace.Act {
	for _, end := range r.Acts {
		isOfConnection := end.Life == a.Life && end.Dependency == a.Dependency && end.Conn == a.Conn
		if a.Txn != "" && isOfConnection && end.Seconds >= a.Seconds && end.Applied && (end.Txn == trace.Commits || end.Txn == trace.Aborts) {
			return end
		}
	}
	return trace.Act{}
}

// restarts returns the starts of processes that have run before.
func (e *evidence) restarts() []trace.Act {
	return actsOf(e.Recording, is(trace.Started), func(a trace.Act) bool {
		return slices.ContainsFunc(e.Trace.Lives[:max(0, a.Life)], func(l trace.Life) bool { return l.Instance == a.Instance })
	})
}

// A record is an input record in the run of a problem.
type record struct {
	*evidence
	trace.Location
	index   int
	fetches []trace.Act // that have delivered it
}

// ofRecord makes a claim about the record of the problem. If the problem has none, any record will do.
func ofRecord(holds func(record) bool) func(*evidence) bool {
	return func(e *evidence) bool {
		for i, at := range e.Fed {
			isMeant := !e.problem.Record.IsSet() || e.problem.Record.Index() == i || e.Purpose.IsExperiment()
			delivers := func(a trace.Act) bool {
				return a.Ranges[at.Partition].First <= at.Offset && at.Offset < a.Ranges[at.Partition].End
			}
			if isMeant && at.Offset >= 0 && holds(record{e, at, i, actsOf(e.Recording, delivers)}) {
				return true
			}
		}
		return false
	}
}

// ofCommit makes a claim about a commit that has passed the record of the problem. It gets the first such commit of each group.
func ofCommit(holds func(record, trace.Commit) bool) func(*evidence) bool {
	return ofRecord(func(r record) bool {
		seen := map[string]bool{}
		for _, c := range r.Trace.Commits {
			if c.Partition != r.Partition || c.Offset <= r.Offset || seen[c.Group] {
				continue
			}
			if seen[c.Group] = true; holds(r, c) {
				return true
			}
		}
		return false
	})
}

// mayOwn reports whether an act may be for the record, because it names that record or none, or has met the fault that was aimed at it.
func (r record) mayOwn(a trace.Act) bool {
	return len(a.Inputs) == 0 || r.owns(a) || a.Fault != "" && r.Aimed.Index() == r.index
}

func (r record) owns(a trace.Act) bool { return slices.Contains(a.Inputs, r.index) }

// isReadAgain reports whether a group has got the record twice. Each of several groups gets it once anyway.
func (r record) isReadAgain() bool {
	isOfOtherLife := func(a trace.Act) bool { return a.Life != r.fetches[0].Life }
	return len(r.fetches) > max(1, len(r.Trace.Inputs[r.Partition].Groups)) || slices.ContainsFunc(r.fetches, isOfOtherLife)
}

// isReadAgainAfter reports whether an act of a kind lies between two deliveries of the record.
func (r record) isReadAgainAfter(kind trace.Kind) bool {
	return r.isReadAgain() && r.has(is(kind), between(r.fetches[0].Seconds, r.fetches[len(r.fetches)-1].Ended))
}

// failuresBefore returns the requests that have failed between the first delivery of the record and a commit. They may be for another record of its batch.
func (r record) failuresBefore(c trace.Commit) []trace.Act {
	if r.fetches == nil {
		return nil
	}
	return actsOf(r.Recording, isRequest, hasFailed, between(r.fetches[0].Ended, c.Seconds))
}

// isWrittenAfter reports whether the output may have got a write for the record after one of some acts. No act shows a write to --effects,
// or a row that a trigger adds. The rows of a table that is only updated come with some other write.
func (r record) isWrittenAfter(acts []trace.Act) bool {
	if len(acts) == 0 {
		return false
	}
	isNoUpdate := func(a trace.Act) bool { return !strings.Contains(strings.ToLower(a.Text), "update") }
	if r.has(r.isToSink) && !r.has(r.isToSink, isNoUpdate) && r.has(isWrite, r.owns, after(acts[0].Seconds)) {
		return true
	}
	return !r.has(r.isToSink) || r.has(r.isToSink, r.mayOwn, after(acts[0].Seconds))
}

// hasRepeat reports whether two of the acts are the same call for the same records.
func hasRepeat(acts []trace.Act) bool {
	for i, a := range acts {
		if slices.ContainsFunc(acts[:i], func(b trace.Act) bool { return a.Shape == b.Shape && slices.Equal(a.Inputs, b.Inputs) }) {
			return true
		}
	}
	return false
}

func hasWeakAcks(e *evidence) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(e.Trace.Topics)), func(t trace.Topic) bool { return t.WeakAcks })
}

// isRetried reports whether a process has repeated a failed call that names the record, more often than without faults.
func (r record) isRetried() bool {
	return slices.ContainsFunc(r.failed(trace.Called), func(a trace.Act) bool {
		isLike := func(b trace.Act) bool { return b.Life == a.Life && b.Shape == a.Shape }
		usually := 0
		for _, usual := range r.usual {
			usually = max(usually, len(actsOf(usual, r.owns, func(b trace.Act) bool { return b.Kind == a.Kind && b.Shape == a.Shape })))
		}
		return r.owns(a) && len(actsOf(r.Recording, isLike, r.owns)) > max(1, usually)
	})
}

// hasOutbox reports whether the program polls a table without any input, and writes to that table.
func (e *evidence) hasOutbox() bool {
	for _, r := range e.usual {
		for table := range r.Survey.Tables {
			name := phrase.UserName(table)
			fills := func(a trace.Act) bool { return a.Writes && a.Access().WritesTo(name) }
			for _, calls := range r.Survey.Calls {
				for _, poll := range calls.Idle {
					changesNothing := !poll.Writes || poll.Rows != nil && *poll.Rows == 0 // a timer may also make rows of its own
					if changesNothing && poll.Access().Uses(name) && e.has(fills) {
						return true
					}
				}
			}
		}
	}
	return false
}

// writesApart reports whether a process stores the writes that pass a test in more than one transaction, for one request or record without faults.
func (e *evidence) writesApart(selects test) bool {
	for _, r := range e.usual {
		ends := map[int]map[[2]float64]bool{} // by request or record
		for _, a := range actsOf(r, isWrite, selects, func(a trace.Act) bool { return a.Process == e.problem.Process || e.problem.Process == "" }) {
			end, unit := endOfTransaction(r, a), 0
			if end.Txn == "" {
				end = a
			}
			if r.Requests != nil {
				unit = slices.IndexFunc(r.Requests.Exchanges, func(x recording.Exchange) bool { return x.Began <= a.Seconds && a.Seconds < x.Ended })
			} else if len(a.Inputs) > 0 {
				unit = a.Inputs[0]
			}
			if ends[unit] == nil {
				ends[unit] = map[[2]float64]bool{}
			}
			if ends[unit][[2]float64{end.Seconds, end.Ended}] = true; unit >= 0 && len(ends[unit]) > 1 {
				return true
			}
		}
	}
	return false
}

// producer returns what the run shows about the producer of the problem's topic.
func (e *evidence) producer() trace.Topic {
	return e.Trace.Topics[naming.InRun(e.problem.Sink, e.Name)]
}

// triesDeadLetter reports whether the program has asked in vain for a topic after the fault, or has failed to write to one that it does not use otherwise.
func (e *evidence) triesDeadLetter() bool {
	if slices.ContainsFunc(e.Trace.Errors, func(asked trace.BrokerError) bool { return e.Trace.Unknown[asked.Topic] }) {
		return true
	}
	return e.has(is(trace.Written), hasFailed, func(a trace.Act) bool { return e.usual[0].Trace.Topics[a.Topic].Produces == 0 })
}
