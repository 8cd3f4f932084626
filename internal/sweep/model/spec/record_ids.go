package spec

import (
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// MaxNotedRecords is how many records of one input, output or run are searched for ids. Later ones would only slow down a large sweep.
const MaxNotedRecords = 10_000

// NoteRecords keeps the ids in some records or rows from being hidden as keys, if the program logs them.
func (s *Spec) NoteRecords(records []compare.Record) {
	for _, r := range records[:min(len(records), MaxNotedRecords)] {
		s.FoundSecrets.AddRecord(r.Key)
		s.FoundSecrets.AddRecord(r.Value)
		for _, h := range r.Headers {
			if !text.IsSecretField(h.Key, "") {
				s.FoundSecrets.AddRecord(h.Value)
			}
		}
	}
}
