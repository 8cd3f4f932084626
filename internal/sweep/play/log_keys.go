package play

import (
	"cmp"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// collectKeysInLogs adds the keys that a run has printed, or has put into the URL of a call, to the secrets of the Spec. failure may quote the output of a command, and may be nil.
func collectKeysInLogs(s *spec.Spec, r *recording.Recording, failure error) {
	s.TableSecrets.AddRecord([]byte(r.Name))
	for sink, records := range r.WithUnnamed(nil).Outputs {
		if kind, _ := compare.SplitSink(sink); kind != compare.CallsSink { // a call to an API is where a key belongs
			s.NoteRecords(records)
		}
	}
	printed := append(httpCalls(s, r), r.Output, r.FirstOutput, r.Teardown, fmt.Sprint(failure))
	for _, entry := range r.Log.Entries {
		printed = append(printed, entry.Text)
	}
	s.TableSecrets.AddKeysIn(printed, func(word string) bool { return isInInput(s, word) })
}

// httpCalls returns the method and the path of each HTTP call that a report may show.
func httpCalls(s *spec.Spec, r *recording.Recording) (calls []string) {
	isHTTP := map[string]bool{}
	for _, d := range s.DependencySpecs {
		isHTTP[d.Name] = d.Kind() == dependency.HTTP
	}
	for _, act := range r.Acts {
		if isHTTP[act.Dependency] {
			calls = append(calls, cmp.Or(act.Uncut, act.Text))
		}
	}
	for _, event := range r.Events {
		if isHTTP[event.Dependency] {
			calls = append(calls, event.Text)
		}
	}
	return calls
}
