package phrase

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// UserName returns the name by which flags know a sink.
func UserName(sink string) string {
	_, name := compare.SplitSink(sink)
	return name
}

// SinkName returns the name of a sink in a sentence.
func SinkName(sink string) string {
	switch kind, name := compare.SplitSink(sink); kind {
	case compare.EffectsSink:
		return "--effects"
	case compare.TableSink:
		return "table " + Quote(name)
	default:
		return Quote(name)
	}
}

// PlaceName names a sink with its kind.
func PlaceName(sink string) string {
	switch kind, name := compare.SplitSink(sink); kind {
	case compare.TopicSink:
		return "topic " + Quote(name)
	case compare.CallsSink:
		return "the calls " + Quote(name)
	}
	return SinkName(sink)
}

func PlaceList(sinks []string) string { return text.JoinAnd(PlaceNames(sinks)) }

func PlaceNames(sinks []string) (names []string) {
	for _, sink := range sinks[:min(len(sinks), MaxListed)] {
		names = append(names, PlaceName(sink))
	}
	return text.AppendMore(names, len(sinks)-MaxListed)
}

func TopicList(topics []string) string {
	var names []string
	for _, topic := range topics[:min(len(topics), MaxListed)] {
		names = append(names, Quote(topic))
	}
	if len(topics) == 1 {
		return "topic " + names[0]
	}
	return "topics " + text.JoinAnd(text.AppendMore(names, len(topics)-MaxListed))
}

// MissingIn says that a sink lacks a record.
func MissingIn(sink string) string {
	if sink == compare.Effects {
		return "no effect"
	}
	return "not in " + SinkName(sink)
}

// MaxListed is the number of topics that a note names.
const MaxListed = 5

// IgnoreFlag returns the flag, as a shell needs it, whose pattern matches only one name.
func IgnoreFlag(name string) string { return "--ignore " + text.ShellWord(IgnorePattern(name)) }

// IgnorePattern returns the value of --ignore that matches only one name.
func IgnorePattern(name string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(name)
}

var IsTopic, IsTable, IsEffects = isKind(compare.TopicSink), isKind(compare.TableSink), isKind(compare.EffectsSink)

func isKind(kind compare.SinkKind) func(sink string) bool {
	return func(sink string) bool {
		own, _ := compare.SplitSink(sink)
		return own == kind
	}
}

// OutputIn names one output of a sink.
func OutputIn(sink string) string {
	if IsEffects(sink) {
		return "its output (in --effects)"
	}
	return "its output is in " + PlaceName(sink)
}
