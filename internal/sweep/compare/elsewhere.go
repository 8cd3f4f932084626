package compare

import (
	"maps"
	"slices"
)

// This file looks for missing records in other sinks.

// strays are the records that some sinks have in a run, and not without faults.
type strays struct {
	kind    Kind           // that a lost record becomes if it is among them
	sink    string         // the first with more records than without faults
	records int            // how many more
	inputs  map[int]string // the sink, by the input record that it holds
	ids     map[string]string
}

// Usual returns how many records a sink has without faults.
func (r *Reference) Usual(sink string) int {
	if i := slices.IndexFunc(r.sinks, func(s Sink) bool { return s.Name == sink }); i >= 0 {
		return r.sinks[i].Records
	}
	return 0
}

func (r *Reference) isPassage(sink string) bool { return slices.Contains(r.rules.Passages, sink) }

// takesDeadLetters reports whether a sink is a topic or a table that is unused without faults, or is named like a dead letter topic.
func (r *Reference) takesDeadLetters(sink string) bool {
	kind, _ := SplitSink(sink)
	return (kind == TopicSink || kind == TableSink) && !r.isPassage(sink) && (r.Usual(sink) == 0 || IsDeadLetterName(sink))
}

func (r *Reference) straysIn(run Run, isChosen func(sink string) bool, kind Kind) strays {
	all := strays{kind: kind, inputs: make(map[int]string), ids: make(map[string]string)}
	for _, sink := range slices.Sorted(maps.Keys(run)) {
		more := len(run[sink]) - r.Usual(sink)
		if more <= 0 || !isChosen(sink) {
			continue
		}
		all.records += more
		if all.sink == "" {
			all.sink = sink
		}
		outputs, identity := r.rules.readable(sink, run[sink]), partOf(r.rules.Identity, sink)
		for input := range r.rules.Input.inputsIn(outputs, shared) {
			all.inputs[input] = sink
		}
		for i := 0; identity != nil && i < len(outputs); i++ {
			if id, ok := identity(&outputs[i]); ok {
				all.ids[string(id)] = sink
			}
		}
	}
	return all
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
		for _, seen := range s.sightings(&outputs[i]) {
			if w := &x.words[seen.word]; w.tier <= weakest {
				inputs[int(w.input)] = true
			}
		}
	}
	return inputs
}

// explain changes the kind of the lost records of a sink that are among the strays.
func (s *strays) explain(d differences) {
	lost := d[Lost]
	if lost == nil || s.records == 0 {
		return
	}
	delete(d, Lost)
	anonymous, unmatched := lost.Records-len(lost.Subjects), s.records
	for _, subject := range lost.Subjects {
		sink := s.inputs[subject.Input]
		if sink == "" {
			sink = s.ids[subject.Name]
		}
		if sink == "" {
			d.name(Lost, subject)
			continue
		}
		d.name(s.kind, subject)
		d[s.kind].MovedTo = sink
		unmatched--
	}
	if n := min(anonymous, unmatched); n > 0 {
		d.add(s.kind, n).MovedTo = s.sink
		anonymous -= n
	}
	if anonymous > 0 {
		d.add(Lost, anonymous)
	}
}

// Stored returns the input records that a run has in its tables or effects, apart from one sink, each with such a sink. The program may
// keep work there that it has not done yet.
func (r *Reference) Stored(run Run, except string) map[int]string {
	stored := make(map[int]string)
	for _, s := range r.sinks {
		if kind, _ := SplitSink(s.Name); (kind == TableSink || kind == EffectsSink) && s.Name != except && s.Method != NotAtAll {
			for input := range r.rules.Input.inputsIn(r.rules.readable(s.Name, run[s.Name]), numeric) {
				stored[input] = s.Name
			}
		}
	}
	return stored
}

// NewTopics returns the topics that have records in a run and none without faults, unless they are named like a dead letter topic.
func (r *Reference) NewTopics(run Run) (topics []string) {
	for _, sink := range slices.Sorted(maps.Keys(run)) {
		if kind, _ := SplitSink(sink); kind == TopicSink && len(run[sink]) > 0 && r.Usual(sink) == 0 && !IsDeadLetterName(sink) {
			topics = append(topics, sink)
		}
	}
	return topics
}
