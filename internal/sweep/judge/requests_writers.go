package judge

import (
	"fmt"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file finds out which part of an application writes what for a request.

// A writer is who writes to a sink for a request without faults.
type writer struct {
	process    string
	instance   int
	isKnown    bool
	isConsumer bool // it has fetched a record before
	isRelay    bool // it sends what was stored before, see Baseline.IsByRelay
}

// writerOf returns who writes to a sink for a request in the run without faults.
func (end *endState) writerOf(request int, sink string) writer {
	acts := recording.ActsOf(end.Usual, request)
	return end.writerAt(acts, baseline.IndexOfWrite(acts, sink, end.Usual.Name))
}

// writerOfRows returns who usually writes the rows that differ.
func (end *endState) writerOfRows(request int, d state.Difference) writer {
	if !end.isPartial(request, d) {
		return end.writerOf(request, d.Sink)
	}
	// The sink has some rows of the request, so assume that those of the last INSERT or Produce are missing.
	acts, isSink := recording.ActsOf(end.Usual, request), recording.WritesTo(d.Sink, end.Usual.Name)
	for i, a := range slices.Backward(acts) {
		adds := a.Kind == trace.Written || a.Access().Inserts()
		if adds && isSink(&a) {
			return end.writerAt(acts, i)
		}
	}
	return end.writerOf(request, d.Sink)
}

// wasFetchedAgain reports whether a writer got a record a second time while the application was at work on a request.
func (end *endState) wasFetchedAgain(request int, w writer) bool {
	seen := map[string]bool{}
	for _, a := range recording.ActsOf(end.rec, request) {
		if a.Instance != w.instance {
			continue
		}
		for p, offsets := range a.Ranges {
			record := fmt.Sprint(p, offsets.End)
			if seen[record] {
				return true
			}
			seen[record] = true
		}
	}
	return false
}

// hasGotCopy reports whether a writer reads a topic to which a request was written more often than without faults, as by a relay that has failed to mark it.
func (end *endState) hasGotCopy(request int, w writer) bool {
	topics := map[string]bool{}
	for _, a := range recording.ActsOf(end.rec, request) {
		for p := range a.Ranges {
			if a.Instance == w.instance {
				topics[naming.PlainName(p.Topic, end.rec.Name)] = true
			}
		}
	}
	return slices.ContainsFunc(end.Effects[request], func(sink string) bool { return topics[sink] && end.wasRepeated(request, sink) })
}

// beganLate reports whether a consumer has begun a partition after offset 0 although nothing was committed there, as with auto.offset.reset=latest.
func (end *endState) beganLate(w writer) bool {
	t := &end.rec.Trace
	for i, life := range t.Lives {
		for p, at := range life.Positions {
			isEarlier := func(c trace.Commit) bool { return c.Partition == p && c.Life < i }
			if life.Instance == w.instance && at.First > 0 && !slices.ContainsFunc(t.Commits, isEarlier) {
				return true
			}
		}
	}
	return false
}

// writerAt returns who has made the write acts[i]. A negative i, from a search that found no write, gives an unknown writer.
func (end *endState) writerAt(acts []trace.Act, i int) writer {
	if i < 0 {
		return writer{}
	}
	w := writer{process: acts[i].Process, instance: acts[i].Instance, isKnown: true}
	w.isConsumer = baseline.IsByConsumer(acts, i)
	w.isRelay = end.base.IsByRelay(acts, i)
	return w
}

// sendsFirst reports whether the handler of a request writes to a topic, and after that to a table.
func (end *endState) sendsFirst(request int, topic string) bool {
	if !phrase.IsTopic(topic) {
		return false
	}
	if sender := end.writerOf(request, topic); sender.isConsumer || sender.isRelay {
		return false
	}
	sinks := end.Effects[request] // in the order of the writes
	later := sinks[slices.Index(sinks, topic)+1:]
	return slices.ContainsFunc(later, func(sink string) bool {
		w := end.writerOf(request, sink)
		return phrase.IsTable(sink) && w.isKnown && !w.isConsumer
	})
}

// writes says how the statements that have changed a sink compare with those without faults.
type writes struct {
	areKnown    bool // the trace shows the statements without faults
	more, fewer bool // a statement has run more often, or less often, than without faults
	unusual     bool // a statement has changed the sink that never does without faults
}

// areComplete reports whether the application has run all its usual statements, or an unusual one instead, such as an UPDATE that records a failure.
func (w writes) areComplete() bool { return w.areKnown && (!w.fewer || w.unusual) }

// compareWrites compares the statements with which the requests have changed a sink with those that they run without faults.
func (end *endState) compareWrites(requests []int, sink string) (w writes) {
	if end.faulty == nil || end.base.Usual == nil {
		return w
	}
	countStatements := func(r *recording.Recording, run *story.Run) map[string]int {
		n := map[string]int{}
		for _, i := range end.withPartner(requests) {
			x := r.Requests.Exchanges[i]
			for _, s := range run.Between(x.Began, x.Ended, recording.WritesTo(sink, r.Name), nil).Steps {
				if s.ChangedSink() {
					n[s.WholeText()]++
				}
			}
		}
		return n
	}
	usual, got := countStatements(end.Usual, end.base.Usual), countStatements(end.rec, end.faulty)
	w.areKnown = len(usual) > 0
	for statement, n := range usual {
		w.more = w.more || got[statement] > n
		w.fewer = w.fewer || got[statement] < n
		delete(got, statement)
	}
	w.unusual = len(got) > 0
	return w
}

// firstMissing returns the text and the writer of the first write that a request makes without faults, and that has had no effect in the cell.
// A retry during a later request counts as an effect. The text is "" if no write is missing.
func (end *endState) firstMissing(request int) (string, writer) {
	if end.faulty == nil || end.base.Usual == nil {
		return "", writer{}
	}
	exchanges, last := end.rec.Requests.Exchanges, len(end.rec.Requests.Exchanges)-1
	took := countTaken(end.faulty, end.rec.Name, exchanges[request].Began, exchanges[request].Ended)
	usual := end.Usual.Requests.Exchanges
	usualLater := countTaken(end.base.Usual, end.Usual.Name, usual[request].Ended, usual[last].Ended)
	for name, n := range countTaken(end.faulty, end.rec.Name, exchanges[request].Ended, math.Inf(1)) {
		took[name] += max(0, n-usualLater[name])
	}
	acts := recording.ActsOf(end.Usual, request)
	for i := range acts {
		a := &acts[i]
		changesNoRow := a.Rows != nil && *a.Rows == 0
		hasWritten := a.Writes && a.Applied && !changesNoRow
		if !hasWritten || a.Txn == trace.Commits {
			continue
		}
		name := nameOfWrite(a, end.Usual.Name)
		if took[name] == 0 {
			return name, end.writerAt(acts, i)
		}
		took[name]--
	}
	return "", writer{}
}

// countTaken counts the steps between two times that have taken effect, by their names.
func countTaken(run *story.Run, name string, from, to float64) map[string]int {
	counts, noSink := map[string]int{}, func(*trace.Act) bool { return false }
	for _, s := range run.Between(from, to, noSink, nil).Steps {
		if s.Took {
			counts[nameOfWrite(s.Act, name)]++
		}
	}
	return counts
}

func nameOfWrite(a *trace.Act, run string) string {
	if a.Kind == trace.Written {
		return "Produce to " + naming.PlainName(a.Topic, run)
	}
	return a.Text
}
