package compare

import "slices"

// An order expects the first copies of the outputs of each key to come as without faults.
type order struct {
	words  *words
	keys   []string         // in the order of their first output
	inputs map[string][]int // for each key, the input records in the order of their first outputs
}

// sequences returns the order of the outputs of a topic. It leaves out the keys whose outputs are in several partitions. An output without a
// key has that of its input record.
func (w *words) sequences(outputs []Record) *order {
	evidence := make(map[wordMatch]int, len(w.records))
	for _, e := range w.records {
		evidence[e.matches[0]] = w.subjectOf(e.matches[0]).Input
	}
	o, s := &order{words: w, inputs: make(map[string][]int)}, scanner{index: w.index}
	type copyOf struct {
		key   string
		input int
	}
	seen, partitions, spread := make(map[copyOf]bool), make(map[string]int32), make(map[string]bool)
	for i := range outputs {
		for _, match := range s.matches(&outputs[i]) {
			input, ok := evidence[match]
			if !ok {
				continue
			}
			key := string(outputs[i].Key)
			if outputs[i].Key == nil {
				key = string(w.index.input[input].Key)
			}
			if partition, known := partitions[key]; !known {
				o.keys, partitions[key] = append(o.keys, key), outputs[i].Partition
			} else if partition != outputs[i].Partition {
				spread[key] = true
			}
			if !seen[copyOf{key, input}] {
				seen[copyOf{key, input}], o.inputs[key] = true, append(o.inputs[key], input)
			}
		}
	}
	o.keys = slices.DeleteFunc(o.keys, func(key string) bool { return key == "" || spread[key] })
	return o
}

// expectOrder keeps the keys that have an order: several input records, all in one partition, and the same sequence in both runs.
func expectOrder(w *words, partitionOf func(input int) int32, a, b []Record) *order {
	o, other := w.sequences(a), w.sequences(b)
	o.keys = slices.DeleteFunc(o.keys, func(key string) bool {
		inputs := o.inputs[key]
		isElsewhere := func(i int) bool {
			return w.index.input[i].Topic != w.index.input[inputs[0]].Topic || partitionOf(i) != partitionOf(inputs[0])
		}
		return len(inputs) < 2 || slices.ContainsFunc(inputs, isElsewhere) || !slices.Equal(inputs, other.inputs[key])
	})
	return o
}

// compare names the records that come after a record which they precede without faults.
func (o *order) compare(outputs []Record, d differences) {
	run := o.words.sequences(outputs)
	comparable := make(map[string]bool, len(run.keys))
	for _, key := range run.keys {
		comparable[key] = true
	}
	x := o.words.index
	for _, key := range o.keys {
		rank := make(map[int]int, len(o.inputs[key]))
		for i, input := range o.inputs[key] {
			rank[input] = i
		}
		latest := -1
		for _, input := range run.inputs[key] {
			if r, known := rank[input]; known && r < latest && comparable[key] {
				d.name(Reordered, Subject{Name: x.Name(input), Input: input, Detail: "after " + readable([]byte(x.Name(o.inputs[key][latest])))})
			} else if known {
				latest = max(latest, r)
			}
		}
	}
}

// all expects several things of one sink.
type all []expectation

func (a all) compare(outputs []Record, d differences) {
	for _, e := range a {
		e.compare(outputs, d)
	}
}
