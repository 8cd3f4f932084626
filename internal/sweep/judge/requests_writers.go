package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file finds out which part of an application writes what for a request.

// A writer is who writes to a sink for a request without faults.
type writer struct {
	process    string
	instance   int
	isKnown    bool
	isConsumer bool // it has fetched a record before
	isRelay    bool // it sends what was stored before, see isRelayAt
}

func (end *endState) writerOf(request int, sink string) writer {
	acts := recording.ActsOf(end.Usual, request)
	return end.writerAt(acts, baseline.IndexOfWrite(acts, sink, end.Usual.Name))
}

// writerOfRows returns the writer of the rows that differ. If a sink has some rows of the request, those of its last insert are missing.
func (end *endState) writerOfRows(request int, d state.Difference) writer {
	acts, isSink := recording.ActsOf(end.Usual, request), recording.WritesTo(d.Sink, end.Usual.Name)
	for i, a := range slices.Backward(acts) {
		adds := a.Kind == trace.Written || a.Access().Inserts()
		if end.isPartial(request, d) && adds && isSink(&a) {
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

// beganLate reports whether a process of a writer began to read after records, although no earlier one had committed there.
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

func (end *endState) writerAt(acts []trace.Act, i int) writer {
	if i < 0 {
		return writer{}
	}
	w := writer{process: acts[i].Process, instance: acts[i].Instance, isKnown: true}
	w.isConsumer = baseline.IsByConsumer(acts, i)
	w.isRelay = end.isRelayAt(acts, i, w.isConsumer)
	return w
}

// isRelayAt reports whether an act sends what was stored before. Then a table is polled, or another process has written it. Or the request
// has written several tables, and the sender's next write marks the event as sent in one of them.
func (end *endState) isRelayAt(acts []trace.Act, i int, isConsumer bool) bool {
	later := acts[i+1:]
	next := slices.IndexFunc(later, func(a trace.Act) bool { return a.Instance == acts[i].Instance && a.Kind == trace.Called && a.Writes })
	stored, marked := 0, 0
	for table := range end.base.Survey.Tables {
		at := baseline.IndexOfWrite(acts[:i], table, end.Usual.Name)
		if at < 0 {
			continue
		}
		if slices.Contains(end.Polled, table) || acts[at].Instance != acts[i].Instance && !isConsumer {
			return true
		}
		stored++
		if next >= 0 && recording.WritesTo(table, end.Usual.Name)(&later[next]) {
			marked++
		}
	}
	// If the sender also fetches, its next write may be that of a consumer.
	fetches := slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Kind == trace.Fetched && a.Instance == acts[i].Instance })
	return 0 < marked && marked < stored && !fetches
}

// sendsFirst reports whether the handler of a request writes to a topic, and after that to a table.
func (end *endState) sendsFirst(request int, topic string) bool {
	sinks, w := end.Effects[request], end.writerOf(request, topic)
	isOwnTable := func(sink string) bool {
		other := end.writerOf(request, sink)
		return phrase.IsTable(sink) && other.isKnown && !other.isConsumer
	}
	return phrase.IsTopic(topic) && !w.isConsumer && !w.isRelay && slices.ContainsFunc(sinks[slices.Index(sinks, topic)+1:], isOwnTable)
}

// writes says how the statements that have changed a sink compare with those without faults.
type writes struct {
	areKnown    bool
	more, fewer bool // of some statement
	unusual     bool // one has changed the sink that never does without faults
}

// areComplete reports whether the application has made all its usual writes, or another one.
func (w writes) areComplete() bool { return w.areKnown && (!w.fewer || w.unusual) }

// compareWrites compares the statements with which some requests have changed a sink with those that they run without faults.
func (end *endState) compareWrites(requests []int, sink string) (w writes) {
	if end.faulty == nil || end.base.Usual == nil {
		return w
	}
	countStatements := func(r *recording.Recording, run *story.Run) map[string]int {
		n := map[string]int{}
		for _, i := range end.withPartner(requests) {
			x := r.Requests.Exchanges[i]
			for _, s := range run.Between(x.Began, x.Ended, recording.WritesTo(sink, r.Name), nil).Steps {
				if s.ToSink && s.Took {
					n[s.WholeText()]++
				}
			}
		}
		return n
	}
	usualRecording, usualStory := end.Usual, end.base.Usual
	usual, got := countStatements(usualRecording, usualStory), countStatements(end.rec, end.faulty)
	w.areKnown = len(usual) > 0
	for statement, n := range usual {
		w.more = w.more || got[statement] > n
		w.fewer = w.fewer || got[statement] < n
		delete(got, statement)
	}
	w.unusual = len(got) > 0
	return w
}

// firstMissing returns the first write at which a request leaves its run without faults, because that write has not had its effect, and its writer.
// The text is "" if there is none.
func (end *endState) firstMissing(request int) (string, writer) {
	if end.faulty == nil {
		return "", writer{}
	}
	nameOf := func(a *trace.Act, run string) string {
		if a.Kind == trace.Written {
			return "Produce to " + stage.PlainName(a.Topic, run)
		}
		return a.Text
	}
	x, took := end.rec.Requests.Exchanges[request], map[string]int{}
	for _, s := range end.faulty.Between(x.Began, x.Ended, func(*trace.Act) bool { return false }, nil).Steps {
		if s.Took {
			took[nameOf(s.Act, end.rec.Name)]++
		}
	}
	acts := recording.ActsOf(end.Usual, request)
	for i := range acts {
		a := &acts[i]
		if !a.Writes || !a.Applied || a.Txn == trace.Commits || a.Rows != nil && *a.Rows == 0 {
			continue
		}
		name := nameOf(a, end.Usual.Name)
		if took[name] == 0 {
			return name, end.writerAt(acts, i)
		}
		took[name]--
	}
	return "", writer{}
}
