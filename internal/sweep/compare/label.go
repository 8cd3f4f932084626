package compare

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Label says how a user recognizes an input record.
type Label struct {
	Line  int    // in its file
	Field string // that has Value; "" if Value is the key or an id, or is in no field with a name
	Value string // "" if nothing tells the record apart
}

// IsID reports whether Value is a key or an id.
func (l Label) IsID() bool { return l.Value != "" && l.Field == "" }

// member matches a member of a JSON object whose value is a string or a number.
var member = text.Regexp(`"([^"\\]{1,64})"\s*:\s*(?:"([^"\\]*)"|(-?[0-9][0-9.eE+-]*))`)

// nameAndValue takes a match of member apart. Only one of its groups for a string and for a number has matched.
func nameAndValue(match [][]byte) (name string, value []byte) {
	return string(match[1]), slices.Concat(match[2], match[3])
}

// Label returns the label of an input record: its key or its id if no other record of its topic has that, and otherwise the field with its best word.
func (x *Index) Label(i int) Label {
	in := &x.input[i]
	l := Label{Line: in.Line}
	if utf8.Valid(in.Key) && x.isOnlyIn(in.Key, i) {
		l.Value = string(in.Key)
		return l
	}
	members := member().FindAllSubmatch(in.Value, -1)
	for _, isID := range []func(string) bool{func(name string) bool { return name == x.idField }, naming.IsID} {
		for _, m := range members {
			if name, value := nameAndValue(m); isID(name) && x.isOnlyIn(value, i) {
				l.Value = string(value)
				return l
			}
		}
	}
	for _, m := range members {
		if name, value := nameAndValue(m); naming.IsID(name) && x.isOnlyMentionedElsewhere(value, i) {
			l.Value = string(value)
			return l
		}
	}
	if x.bestWords[i] == noWord {
		return l
	}
	l.Value = x.words[x.bestWords[i]].text
	for _, m := range members {
		if name, value := nameAndValue(m); hasWord(value, l.Value) {
			if !naming.IsID(name) { // an id is shown without its field
				l.Field, l.Value = name, string(value)
			}
			break
		}
	}
	return l
}

// LabelledBy returns an index that names each record by the field whose value most of its rows share, if the label that the input suggests is
// that of a part. For example, line_id looks like an id, but order_uid is in the row of the order and in all its lines. Otherwise it returns x.
func (x *Index) LabelledBy(outputs Run) *Index {
	rows := map[int32]int32{} // by word
	for sink, records := range outputs {
		if kind, _ := SplitSink(sink); kind == TableSink {
			for seen, n := range x.tally(records).counts {
				rows[seen.word] += n
			}
		}
	}
	sampled, votes := min(x.Len(), maxSampled), map[string]int{}
	for i := range sampled {
		field := x.mostSharedField(i, rows)
		votes[field]++
		if field != "" && 2*votes[field] > sampled {
			labelled := *x
			labelled.idField = field
			return &labelled
		}
	}
	return x
}

// mostSharedField returns the field of a record whose value is in most rows, if that is less nested than its label and in more rows, or "".
func (x *Index) mostSharedField(input int, rows map[int32]int32) (field string) {
	content, label := x.input[input].Value, []byte(x.Label(input).Value)
	if !x.isOnlyIn(label, input) {
		return ""
	}
	rowsWith := func(word []byte) int32 { return rows[x.ids[string(appendFolded(nil, word))]] }
	depthOf := func(part []byte) int {
		before, _, _ := bytes.Cut(content, part)
		return bytes.Count(before, []byte("{")) - bytes.Count(before, []byte("}"))
	}
	most := rowsWith(label)
	for _, m := range member().FindAllSubmatch(content, -1) {
		name, value := nameAndValue(m)
		if !x.isOnlyIn(value, input) || depthOf(m[0]) >= depthOf(label) {
			continue // an amount beside the id may be in more tables than the id
		}
		if n := rowsWith(value); n > most {
			field, most = name, n
		}
	}
	return field
}

// isOnlyIn reports whether a text is a word that names this input record and no other.
func (x *Index) isOnlyIn(text []byte, input int) bool {
	id, ok := x.ids[string(appendFolded(nil, text))]
	return ok && x.words[id].tier != shared && int(x.words[id].input) == input
}

// isOnlyMentionedElsewhere reports whether the other records with a word of a record are all of other topics, as the payment of an order is.
func (x *Index) isOnlyMentionedElsewhere(word []byte, input int) bool {
	inputs := x.searched().having([]string{string(word)})
	ofTopic := lists.Filter(inputs, func(i int) bool { return x.input[i].Topic == x.input[input].Topic })
	return len(inputs) > 1 && slices.Equal(ofTopic, []int{input})
}

// TopicOf returns the topic of a subject that has an input record. An id in several topics belongs to the one that the input begins with,
// because a payment may come just before its order where the topics alternate.
func (x *Index) TopicOf(s Subject) string {
	topic := x.input[s.Input].Topic
	if !s.Shared {
		return topic
	}
	beginningOf := func(topic string) int {
		return slices.IndexFunc(x.input, func(in Input) bool { return in.Topic == topic })
	}
	for _, input := range x.searched().having([]string{s.Name}) {
		if other := x.input[input].Topic; beginningOf(other) < beginningOf(topic) {
			topic = other
		}
	}
	return topic
}

func hasWord(field []byte, word string) (found bool) {
	eachWord(field, func(text []byte) { found = found || bytes.EqualFold(text, []byte(word)) })
	return found
}

// HasWord reports whether a word tells some input records from others.
func (x *Index) HasWord(word string) bool {
	_, ok := x.ids[string(appendFolded(nil, []byte(word)))]
	return ok
}

// MayBeValue is HasWord, and also true for a word that is too weak to trace an output.
func (x *Index) MayBeValue(word string) bool {
	return x.HasWord(word) || x.hexWords[string(appendFolded(nil, []byte(word)))]
}
