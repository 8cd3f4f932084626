package compare

import (
	"maps"
	"slices"
)

// deadLetters are the records that a run has in topics that are empty without faults, or that are named like a dead
// letter topic.
type deadLetters struct {
	topic   string         // the first of these topics with more records than without faults
	records int            // how many more
	inputs  map[int]string // the topic, by the input record that it holds
	ids     map[string]string
}

func (r *Reference) deadLetters(run Run) deadLetters {
	d := deadLetters{inputs: make(map[int]string), ids: make(map[string]string)}
	usual := make(map[string]int)
	for _, s := range r.sinks {
		usual[s.Name] = s.Records
	}
	for _, topic := range slices.Sorted(maps.Keys(run)) {
		outputs := run[topic]
		if columns, isTable := r.rules.Tables[topic]; isTable {
			outputs = asText(outputs, columns)
		}
		if kind, _ := SplitSink(topic); kind == EffectsSink || kind == CallsSink || len(outputs) <= usual[topic] || usual[topic] > 0 && !IsDeadLetterName(topic) {
			continue
		}
		if d.records += len(outputs) - usual[topic]; d.topic == "" {
			d.topic = topic
		}
		s := scanner{index: r.rules.Input}
		identity := partOf(r.rules.Identity, topic)
		for i := range outputs {
			for _, seen := range s.sightings(&outputs[i]) {
				d.inputs[int(s.index.words[seen.word].input)] = topic
			}
			if identity == nil {
				continue
			}
			if id, ok := identity(&outputs[i]); ok {
				d.ids[string(id)] = topic
			}
		}
	}
	return d
}

// move changes the lost records of a sink to moved ones if they are dead letters.
func (d *deadLetters) move(diff differences) {
	lost := diff[Lost]
	if lost == nil || d.records == 0 {
		return
	}
	delete(diff, Lost)
	anonymous, unmatched := lost.Records-len(lost.Subjects), d.records
	for _, s := range lost.Subjects {
		topic := d.inputs[s.Input]
		if topic == "" {
			topic = d.ids[s.Name]
		}
		if topic == "" {
			diff.name(Lost, s)
			continue
		}
		diff.name(Moved, s)
		diff[Moved].MovedTo = topic
		unmatched--
	}
	if n := min(anonymous, unmatched); n > 0 {
		diff.add(Moved, n).MovedTo = d.topic
		anonymous -= n
	}
	if anonymous > 0 {
		diff.add(Lost, anonymous)
	}
}
