package compare

import (
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
)

// This file looks for missing records in other sinks.

// Usual returns how many records a sink has without faults.
func (r *Reference) Usual(sink string) int {
	if i := slices.IndexFunc(r.sinks, func(s Sink) bool { return s.Name == sink }); i >= 0 {
		return r.sinks[i].Records
	}
	return 0
}

func (r *Reference) isTransit(sink string) bool { return slices.Contains(r.rules.TransitTables, sink) }

// MayTakeDeadLetters reports whether a program may put the records that it cannot handle into a sink.
func (r *Reference) MayTakeDeadLetters(sink string) bool {
	kind, name := SplitSink(sink)
	if kind != TopicSink && kind != TableSink {
		return false
	}
	if r.isTransit(sink) {
		return false // a record in an outbox is still on its way
	}
	if r.Usual(sink) == 0 {
		return true // only a failure writes there
	}
	// The sink is also used without faults, so only its name can tell: orders.dlq, or --given-up orders.failed.
	return naming.IsForDeadLetters(name) || slices.Contains(r.rules.GivenUp, name)
}

// DeadLetters returns the records that a run has set aside, or may have.
func (r *Reference) DeadLetters(run Run) *SideOutputs {
	dead, _ := r.sideOutputsIn(r.rules.links.Follow(run), r.MayTakeDeadLetters)
	return dead
}

// sideOutputsIn returns the chosen sinks that have more records than without faults, and how many more they have.
func (r *Reference) sideOutputsIn(run Run, isChosen func(sink string) bool) (_ *SideOutputs, more int) {
	return r.sideOutputsBeyond(r.Usual, run, isChosen)
}

// sideOutputsBeyond returns the chosen sinks that have more records than usual(sink), and how many more they have together.
func (r *Reference) sideOutputsBeyond(usual func(sink string) int, run Run, isChosen func(sink string) bool) (_ *SideOutputs, more int) {
	sinks := Run{}
	for sink, records := range run {
		if len(records) > usual(sink) && isChosen(sink) {
			sinks[sink] = r.rules.readable(sink, records)
			more += len(records) - usual(sink)
		}
	}
	return NewSideOutputs(r.rules.Input, sinks, r.rules.GivenUp), more
}

// readable returns the outputs of a sink as records in which words can be found.
func (r *Rules) readable(sink string, outputs []Record) []Record {
	if columns, isTable := r.Tables[sink]; isTable {
		return asText(outputs, columns)
	}
	return outputs
}

// inputsIn returns the input records of which some outputs have a word, up to a tier.
func (x *Index) inputsIn(outputs []Record, weakest tier) map[int]bool {
	inputs, s := make(map[int]bool), scanner{index: x}
	for i := range outputs {
		for _, seen := range s.matches(&outputs[i]) {
			if w := &x.words[seen.word]; w.tier <= weakest {
				inputs[int(w.input)] = true
			}
		}
	}
	return inputs
}

// relocate looks for the missing records of a sink in sideOutputs, which have more records than without faults.
// A difference whose holder has enough of its record gets the given kind. For example, a lost invoice becomes Moved if a topic of
// dead letters has the value of its order. So does a balance that lacks only such orders.
func (r *Reference) relocate(d differences, sideOutputs *SideOutputs, more int, enough Hold, kind Kind) {
	if more == 0 {
		return
	}
	var all []Difference
	for _, from := range []Kind{Lost, WrongValue} {
		if f := d[from]; f != nil {
			all = append(all, f.Differences()...)
			delete(d, from)
		}
	}
	anyInput := sync.OnceValue(sideOutputs.anyInput)
	for _, one := range all {
		var h Holder
		switch {
		case one.Kind == WrongValue && kind == Moved:
			h = one.Holder // values.explain has found it among the dead letters
		case one.Kind == WrongValue: // only a dead letter explains a wrong value
		case one.Name != "":
			h = sideOutputs.holderOf(one.Subject, r.rules.Identity)
			if h.Has == HasNothing && one.IsPartial { // a dead letter with only one item may have no word of its record
				h = Holder{Sink: sideOutputs.Any().Sink, Has: HasOther}
			}
		case more > 0: // only a count shows the loss, and each side output explains one record
			h = anyInput()
		}
		if h.Has > HasNothing && one.Kind == Lost {
			more--
		}
		if h.Has >= enough {
			one.Kind, one.Holder = kind, h
		} else {
			one.Holder = stronger(one.Holder, h)
		}
		d.add(one.Kind, 0).Add(one)
	}
}

// Stored returns the input records that a run has in its tables or effects, apart from one sink, each with such a sink. The program may
// keep work there that it has not done yet.
func (r *Reference) Stored(run Run, except string) map[int]string {
	stored := make(map[int]string)
	for _, s := range r.sinks {
		if s.Name == except || s.Method == NotAtAll {
			continue
		}
		if kind, _ := SplitSink(s.Name); kind == TableSink || kind == EffectsSink {
			for input := range r.rules.Input.inputsIn(r.rules.readable(s.Name, run[s.Name]), numeric) {
				stored[input] = s.Name
			}
		}
	}
	return stored
}

// NewSinks returns the topics and tables that have records in a run and none without faults, unless they are named like dead letters.
func (r *Reference) NewSinks(run Run) (sinks []string) {
	for _, sink := range slices.Sorted(maps.Keys(run)) {
		if _, name := SplitSink(sink); len(run[sink]) > 0 && r.MayTakeDeadLetters(sink) && !naming.IsForDeadLetters(name) {
			sinks = append(sinks, sink)
		}
	}
	return sinks
}
