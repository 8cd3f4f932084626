package play

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// collectKeysInLogs adds the keys that a run has printed to the secrets of the Spec. failure may quote the output of a command, and may be nil.
func collectKeysInLogs(s *spec.Spec, r *recording.Recording, failure error) {
	s.TableSecrets.AddRecord([]byte(r.Name))
	for sink, records := range r.WithUnnamed(nil).Outputs {
		if kind, _ := compare.SplitSink(sink); kind != compare.CallsSink { // a call to an API is where a key belongs
			s.NoteRecords(records)
		}
	}
	printed := []string{r.Output, r.FirstOutput, r.Teardown, fmt.Sprint(failure)}
	for _, entry := range r.Log.Entries {
		printed = append(printed, entry.Text)
	}
	s.TableSecrets.AddKeysIn(printed, func(word string) bool { return isInInput(s, word) })
}
