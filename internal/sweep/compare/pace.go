package compare

import (
	"bytes"
	"maps"
	"slices"
)

// This file is about a topic or an API that gets only the latest record or total of each key, on a timer. Which others it gets depends on timing.

// maxSuperseded bounds the records and the keys that Superseded looks at.
const maxSuperseded = 1000

// Superseded returns the input records that have no output in a topic, although it has an output for their key.
// Calls have no key, so there it returns all records without one.
func (r *Reference) Superseded(sink string, outputs []Record) (inputs []int) {
	x := r.rules.Input
	kind, _ := SplitSink(sink)
	if kind == CallsSink {
		return x.Trace(Run{sink: outputs}).None
	}
	if kind != TopicSink || partOf(r.rules.Last, sink) != nil {
		return nil
	}
	keys := slices.Sorted(maps.Keys(lastOfEachKey(outputs)))
	if len(outputs) >= x.Len() || slices.Contains(keys, "") {
		return nil
	}
	skipped := x.Trace(Run{sink: outputs}).None
	for _, i := range skipped[:min(len(skipped), maxSuperseded)] {
		in := x.Input(i)
		hasKey := func(key string) bool { return string(in.Key) == key || bytes.Contains(in.Value, []byte(key)) }
		if slices.ContainsFunc(keys[:min(len(keys), maxSuperseded)], hasKey) {
			inputs = append(inputs, i)
		}
	}
	return inputs
}

// DependsOnPace reports whether a sink is not as usual in a run without faults at another pace, while each key of a topic ends with the same value.
func (r *Reference) DependsOnPace(sink string, usual []Record, paced Run) bool {
	if !slices.ContainsFunc(r.Compare(paced), func(f Finding) bool { return f.Sink == sink }) {
		return false
	}
	if kind, _ := SplitSink(sink); kind == CallsSink {
		return true
	}
	return maps.EqualFunc(lastOfEachKey(usual), lastOfEachKey(paced[sink]), r.isSameUpdate)
}

func lastOfEachKey(outputs []Record) map[string]*Record {
	last := map[string]*Record{}
	for i := range outputs {
		last[string(outputs[i].Key)] = &outputs[i]
	}
	return last
}

// isSameUpdate reports whether two outputs are equal apart from their times, or have the id of the same input record.
func (r *Reference) isSameUpdate(a, b *Record) bool {
	if maps.Equal(FieldsOf(TopicSink, a, r.rules.Clock), FieldsOf(TopicSink, b, r.rules.Clock)) {
		return true
	}
	idsIn := func(output *Record) []wordMatch {
		x := r.rules.Input
		return slices.DeleteFunc((&scanner{index: x}).matches(output), func(m wordMatch) bool { return x.words[m.word].tier != distinct })
	}
	ids := idsIn(a)
	return len(ids) > 0 && slices.Equal(ids, idsIn(b))
}
