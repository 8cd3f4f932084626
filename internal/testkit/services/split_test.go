package services

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
)

// withSplitRecords gives a design one file without keys for two partitions. Each of the last five records needs one of the first five, which is in the
// other partition. The runs without faults agree all the same.
func withSplitRecords(d design) *design {
	d.Sink, d.Key, d.Records, d.Partitions, d.Chains, d.IsLucky = toTable, true, 10, 2, 5, true
	return plain(d)
}

// TestSplitRecordsInSecondPartition has one record that can come too early, and only if the second partition is late.
func TestSplitRecordsInSecondPartition(t *testing.T) {
	t.Parallel()
	s := sweepDesign(t, withSplitRecords(design{saga: saga{OnlyReply: "o-07"}}), nil)
	if !s.Passed() || !s.GroupedByID {
		t.Errorf("want a pass, with related records in one partition:\n%s", s)
	}
}

func TestSplitRecords(t *testing.T) {
	const backlog = "start/before/backlog/first"
	for name, c := range map[string]struct {
		design    design
		cell      string
		want      cell.Outcome
		isGrouped bool
	}{
		"a correct service":   {design{}, backlog, cell.ExactlyOnce, true},
		"a loss in any order": {design{Latest: true}, backlog, cell.Lost, true},
		// No record needs another, and one partition would hide the mistake.
		"a seek in only one partition": {design{saga: saga{OnlyReply: "none"}, OnFailure: rewinds, polls: polls{RewindsOne: true}}, "mid-poll", cell.Lost, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var cells, bugs int
			var notes []string
			s := sweepDesign(t, withSplitRecords(c.design), func(o *sweep.Options) {
				o.Only, o.FailFast = []string{c.cell + firstKind}, true
				o.Progress = func(p sweep.Progress) {
					switch {
					case p.Cell != nil:
						cells++
					case p.Found != nil:
						bugs++
					case p.Note != "":
						notes = append(notes, p.Note)
					}
				}
			})
			if len(s.Cells) != 1 || s.Cells[0].Outcome != c.want || s.Passed() != (c.want == cell.ExactlyOnce) {
				t.Fatalf("want one cell that is %s:\n%s", c.want, s)
			}
			if s.GroupedByID != c.isGrouped {
				t.Errorf("grouped by id is %v, want %v", s.GroupedByID, c.isGrouped)
			}
			inProgress := func(*swept) []string { return notes }
			s.want(t, says(inProgress, map[bool]string{true: "the sweep begins again, once", false: "the sweep does not begin again"}[c.isGrouped]))
			if cells != 1 || bugs != len(s.Findings) {
				t.Errorf("the progress has %d cells and %d bugs, want only those of the report:\n%s", cells, bugs, s)
			}
		})
	}
}
