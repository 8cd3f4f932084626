package story

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

var orders = trace.Partition{Topic: "orders"}

// A timeline builds a run in which each act takes half a second, and the next begins a second later.
type timeline struct {
	acts  []trace.Act
	state trace.State
}

func (l *timeline) add(kind trace.Kind, a trace.Act) *timeline {
	a.Kind, a.Seconds, a.Ended, a.Applied = kind, float64(len(l.acts)), float64(len(l.acts))+0.5, true
	l.acts = append(l.acts, a)
	return l
}

func (l *timeline) fetch(life int, first, end int64) *timeline {
	return l.add(trace.Fetched, trace.Act{Life: life, Ranges: map[trace.Partition]trace.Range{orders: {First: first, End: end}}})
}

func (l *timeline) commit(offset int64) *timeline {
	l.state.Commits = append(l.state.Commits, trace.Commit{Partition: orders, Offset: offset, Seconds: float64(len(l.acts))})
	l.state.Inputs = map[trace.Partition]trace.Input{orders: {Committed: offset}}
	return l.add(trace.Committed, trace.Act{Offsets: map[trace.Partition]int64{orders: offset}})
}

// write adds a write that has the id which all records share, if hasID is set, and otherwise nothing of any record.
func (l *timeline) write(hasID bool) *timeline {
	a := trace.Act{Writes: true}
	if hasID {
		a.Shared = []int{0}
	}
	return l.add(trace.Called, a)
}

// owners returns those of three records whose path has a write.
func (l *timeline) owners(shareID, cameAlone bool) (owners []int) {
	all := []Record{{Input: 0, Partition: orders}, {Input: 1, Partition: orders, Offset: 1}, {Input: 2, Partition: orders, Offset: 2}}
	l.state.Lives = make([]trace.Life, 2)
	run := NewRun(l.acts, &l.state)
	for _, r := range all {
		if shareID {
			r.Siblings = all
		}
		r.CameAlone = cameAlone
		if run.Follow(r, func(*trace.Act) bool { return true }).Written() > 0 {
			owners = append(owners, r.Input)
		}
	}
	return owners
}

func TestOwnerOfWrite(t *testing.T) {
	run := func() *timeline { return new(timeline) }
	for name, c := range map[string]struct {
		*timeline
		shareID, cameAlone bool
		want               []int
	}{
		"the only record in flight":                  {timeline: run().fetch(0, 0, 1).write(false).commit(1), want: []int{0}},
		"the only one that is not committed":         {timeline: run().fetch(0, 0, 2).commit(1).write(false), want: []int{1}},
		"two records in flight":                      {timeline: run().fetch(0, 0, 2).write(false).commit(2)},
		"a record that was fed alone":                {timeline: run().fetch(0, 0, 1).fetch(0, 1, 2).write(false), cameAlone: true, want: []int{1}},
		"the oldest event, with a commit for each":   {timeline: run().fetch(0, 0, 3).commit(1).write(true).commit(2).commit(3), shareID: true, want: []int{1}},
		"events that are committed together":         {timeline: run().fetch(0, 0, 3).write(true).commit(3), shareID: true},
		"the event that was fetched alone, and last": {timeline: run().fetch(0, 0, 2).fetch(0, 2, 3).write(true).commit(3), shareID: true, want: []int{2}},
		"an event that only another process has":     {timeline: run().fetch(0, 0, 1).fetch(1, 1, 2).write(true), shareID: true, want: []int{0}},
	} {
		if got := c.owners(c.shareID, c.cameAlone); !slices.Equal(got, c.want) {
			t.Errorf("%s: the write belongs to %v, want %v", name, got, c.want)
		}
	}
}

// The write comes while the program has only a record of another topic, which is a copy of the order if the program has sent it there.
func TestWriteAfterOwnTopic(t *testing.T) {
	for _, isOwn := range []bool{true, false} {
		l := new(timeline).fetch(0, 0, 1)
		if isOwn {
			l.add(trace.Written, trace.Act{Topic: "checked", Writes: true})
			l.state.Topics = map[string]trace.Topic{"checked": {}}
		}
		l.commit(1).add(trace.Fetched, trace.Act{Ranges: map[trace.Partition]trace.Range{{Topic: "checked"}: {End: 1}}}).write(false)
		l.state.Lives = make([]trace.Life, 1)
		path := NewRun(l.acts, &l.state).Follow(Record{Partition: orders}, func(a *trace.Act) bool { return a.Kind == trace.Called })
		if path.MayHaveWritten() != isOwn {
			t.Errorf("the topic is its own: %v; the write may be for the order: %v", isOwn, path.MayHaveWritten())
		}
	}
}

func TestOnlyRecord(t *testing.T) {
	payments := trace.Partition{Topic: "payments"}
	if got := onlyRecord(map[trace.Partition]trace.Range{orders: {First: 4, End: 5}, payments: {First: 2, End: 2}}); got == nil || got.Partition != orders || got.Offset != 4 {
		t.Errorf("got %+v, want offset 4 of orders", got)
	}
	if got := onlyRecord(map[trace.Partition]trace.Range{orders: {First: 4, End: 5}, payments: {First: 2, End: 3}}); got != nil {
		t.Errorf("got %+v of two records", got)
	}
}

func TestNoRunWithoutAllActs(t *testing.T) {
	if NewRun(nil, &trace.State{}) != nil || NewRun(make([]trace.Act, trace.MaxActs), &trace.State{}) != nil {
		t.Error("an empty or truncated trace gives a run")
	}
}

func TestWriteOfResumedInstance(t *testing.T) {
	write := func(life int, seconds float64) Step {
		return Step{Act: &trace.Act{Life: life}, Role: Request, ToSink: true, Took: true, Settled: seconds}
	}
	resumed := Step{Act: &trace.Act{Event: trace.Event{Kind: trace.Resumed}, Ended: 2}, Role: Process}
	p := &Path{Steps: []Step{write(0, 1), resumed, write(0, 3), write(1, 4)}}
	if got := p.ByResumed(); got != &p.Steps[2] {
		t.Fatalf("got %+v, want the write at 3 s", got)
	}
	rows := make([]Row, 2)
	rows[0].Faulty.step, rows[1].Faulty.step = &p.Steps[2], &p.Steps[3]
	if !markOverwrite(rows, p.ByResumed()) || rows[0].Faulty.Mark != markOverwrites || rows[1].Faulty.Mark != "" {
		t.Errorf("got %+v, want a mark in the first row", rows)
	}
}
