package compare

import "strings"

// Effects is the sink of the lines that --effects prints. No topic can have this name.
const Effects = "(effects)"

// A SinkKind is what a sink is. The name of a topic's sink is that of the topic. All others begin with their kind in parentheses.
type SinkKind string

// The kinds of sinks.
const (
	TopicSink   SinkKind = "topic"
	EffectsSink SinkKind = "effects"
	TableSink   SinkKind = "table"
	CallsSink   SinkKind = "calls" // the HTTP requests of one route, or that one pattern of --calls matches
)

// Named returns the sink of a table or of calls.
func (k SinkKind) Named(name string) string { return "(" + string(k) + ") " + name }

// SplitSink returns the kind of a sink, and the name by which a user knows it.
func SplitSink(sink string) (kind SinkKind, name string) {
	if sink == Effects {
		return EffectsSink, string(EffectsSink)
	}
	for _, k := range []SinkKind{TableSink, CallsSink} {
		if name, ok := strings.CutPrefix(sink, k.Named("")); ok {
			return k, name
		}
	}
	return TopicSink, sink
}
