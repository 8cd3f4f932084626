package cause

import (
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

// This file builds the evidence for the tests of single causes.

var orders = trace.Partition{Topic: "orders"}

// An edit changes the evidence of lostInvoice.
type edit func(*Evidence)

// lostInvoice returns the evidence for the order at offset 1, which has no invoice. A process has fetched it, and has committed it after 5 s.
func lostInvoice(edits ...edit) *Evidence {
	fed := []trace.Location{{Partition: orders}, {Partition: orders, Offset: 1}}
	inputs := []compare.Input{{Topic: "orders", Record: compare.Record{Value: []byte("o-1 ana 437")}}, {Topic: "orders", Record: compare.Record{Value: []byte("o-2 bob 830")}}}
	commit := trace.Commit{Partition: orders, Offset: 2, Seconds: 5}
	e := &Evidence{
		Rec: &recording.Recording{Name: "r1", Fed: fed, Trace: trace.State{
			Groups: map[string]bool{"billing": true}, Commits: []trace.Commit{commit},
			Inputs: map[trace.Partition]trace.Input{orders: {Committed: 2, Delivered: []trace.Range{{End: 2}}}},
			Lives:  []trace.Life{{Instance: 1, Positions: map[trace.Partition]trace.Position{orders: {Fetched: 2}}}},
		}},
		Base:    &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{Index: compare.NewIndex(inputs)}}},
		Finding: &compare.Finding{Kind: compare.Lost, Sink: "invoices", Records: 1, Subjects: []compare.Subject{{Name: "o-2", Input: 1}}},
		sink:    compare.TopicSink, record: 1, Input: &fed[1], GotBy: []int{0}, Commit: &commit, Path: &story.Path{}, Usual: &story.Path{},
	}
	for _, edit := range edits {
		edit(e)
	}
	return e
}

func uncommitted(e *Evidence) { e.Commit = nil }

func withoutGroup(e *Evidence) { e.Commit, e.Rec.Trace.Groups, e.Rec.Trace.Commits = nil, nil, nil }

func isA(kind compare.Kind) edit { return func(e *Evidence) { e.Finding.Kind = kind } }

// restartsAt adds a second process, which begins at an offset.
func restartsAt(offset int64) edit {
	return func(e *Evidence) {
		e.Rec.Restarts = 1
		e.Rec.Trace.Lives[0].Ended = true
		e.Rec.Trace.Lives = append(e.Rec.Trace.Lives, trace.Life{Instance: 1, Positions: map[trace.Partition]trace.Position{orders: {First: offset, Fetched: 2}}})
	}
}

// secondCommits lets the second process make the commit.
func secondCommits(e *Evidence) { e.Commit.Life = 1 }

func firstEnds(end lifecycle.State) edit {
	return func(e *Evidence) { e.Rec.Lives = []lifecycle.Life{{End: end}} }
}

func takes(steps ...story.Step) edit { return func(e *Evidence) { e.Path.Steps = steps } }

func usuallyTakes(steps ...story.Step) edit { return func(e *Evidence) { e.Usual.Steps = steps } }

func stepAt(seconds float64, role story.Role) story.Step {
	return story.Step{Act: &trace.Act{Event: trace.Event{Seconds: seconds}, Ended: seconds}, Role: role, Settled: seconds}
}

// stored returns a statement that has had its effect in another place than the invoices.
func stored(seconds float64, text string) story.Step {
	s := stepAt(seconds, story.Request)
	s.Kind, s.Text, s.Writes, s.Applied, s.Took = trace.Called, text, true, true, true
	return s
}

// sent returns a Produce of the invoice.
func sent(seconds float64) story.Step {
	s := stored(seconds, "Produce")
	s.Kind, s.Topic, s.ToSink = trace.Written, "invoices", true
	return s
}

// failed returns a step that a fault has kept from the server.
func failed(s story.Step) story.Step {
	s.Error, s.Fault, s.Applied, s.Took = "08006", "cut", false, false
	return s
}

func by(life int, s story.Step) story.Step {
	s.Life = life
	return s
}

// mistakeOf returns "" for nil.
func mistakeOf(c *Cause) Mistake {
	if c == nil {
		return ""
	}
	return c.Mistake
}
