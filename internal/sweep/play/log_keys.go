package play

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// collectKeysInLogs adds the keys that a run has printed, or has put into the URL of a call, to the secrets of the Spec. failure may quote the output of a command, and may be nil.
func collectKeysInLogs(s *spec.Spec, r *recording.Recording, failure error) {
	s.FoundSecrets.AddRecord([]byte(r.Name))
	for sink, records := range r.WithUnnamed(nil).Outputs {
		if kind, _ := compare.SplitSink(sink); kind != compare.CallsSink { // a call to an API is where a key belongs
			s.NoteRecords(records)
		}
	}
	printed := append(httpCalls(s, r), r.Output, r.FirstOutput, r.Teardown, fmt.Sprint(failure))
	for _, entry := range r.Log.Entries {
		printed = append(printed, entry.Text)
	}
	s.FoundSecrets.AddKeysIn(printed, func(word string) bool { return isInInput(s, word) })
}

// httpCalls returns each HTTP call that a report may show. It gives the path a host, so that only the key in it is hidden.
func httpCalls(s *spec.Spec, r *recording.Recording) (calls []string) {
	isHTTP := map[string]bool{}
	for _, d := range s.DependencySpecs {
		isHTTP[d.Name] = d.Kind() == dependency.HTTP
	}
	add := func(dependency, call string) {
		if isHTTP[dependency] {
			calls = append(calls, strings.Replace(call, " /", " http://localhost/", 1))
		}
	}
	for _, act := range r.Acts {
		add(act.Dependency, act.WholeText())
	}
	for _, event := range r.Events {
		add(event.Dependency, event.Text)
	}
	return calls
}
