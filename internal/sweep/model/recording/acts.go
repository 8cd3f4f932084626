package recording

import (
	"path"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// ActsOf returns the acts that began while the application was at work on a request.
func ActsOf(r *Recording, request int) []trace.Act {
	x := r.Requests.Exchanges[request]
	return slices.DeleteFunc(slices.Clone(r.Acts), func(a trace.Act) bool { return a.Seconds < x.Began || a.Seconds >= x.Ended })
}

// ActsAtWork returns the acts that began during a request of an application, or since the first records reached a service.
func ActsAtWork(r *Recording) (acts []trace.Act) {
	if r.Requests != nil {
		for request := range r.Requests.Exchanges {
			acts = append(acts, ActsOf(r, request)...)
		}
	} else if first := slices.IndexFunc(r.Acts, func(a trace.Act) bool { return a.Kind == trace.Fetched }); first >= 0 {
		acts = r.Acts[first:]
	}
	return acts
}

// WritesTo returns a function that reports whether a write of a run goes to a sink.
func WritesTo(sink, run string) func(*trace.Act) bool {
	kind, name := compare.SplitSink(sink)
	return func(a *trace.Act) bool {
		switch kind {
		case compare.TopicSink:
			return a.Kind == trace.Written && naming.PlainName(a.Topic, run) == name
		case compare.TableSink:
			return a.Kind == trace.Called && a.Access().WritesTo(name)
		case compare.CallsSink:
			return a.Kind == trace.Called && MatchesCall(name, a.WholeText())
		}
		return false
	}
}

// HasHiddenWrite reports whether a fault has hidden from a producer without idempotence that its batch is stored in a topic.
func (r *Recording) HasHiddenWrite(topic string) bool {
	if r.Trace.Topics[naming.InRun(topic, r.Name)].HasIDs {
		return false
	}
	isTopic := WritesTo(topic, r.Name)
	return slices.ContainsFunc(r.Acts, func(a trace.Act) bool { return a.Kind == trace.Written && a.Fault != "" && a.Applied && isTopic(&a) })
}

// Delivers reports whether an act of a run is a fetch with records of a topic.
func Delivers(a *trace.Act, topic, run string) bool {
	for p := range a.Ranges {
		if naming.PlainName(p.Topic, run) == topic {
			return true
		}
	}
	return false
}

// MatchesCall reports whether a request has the method of a pattern of --calls, and ends with its path.
func MatchesCall(pattern, call string) bool {
	flat := strings.NewReplacer("/", "|", "[", `\[`).Replace // so that * also matches a slash
	method, route, _ := strings.Cut(strings.Join(strings.Fields(pattern), " "), " ")
	ok, _ := path.Match(strings.ToUpper(method)+" *"+flat(strings.TrimSuffix(route, "/")), strings.TrimSuffix(strings.ReplaceAll(call, "/", "|"), "|"))
	return ok
}
