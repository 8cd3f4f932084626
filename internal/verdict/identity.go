package verdict

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// addRepeats counts the identities that the log has more than once and that no other finding explains, and describes the first ones.
func (t *Topic) addRepeats(all []*facts.Repeat) {
	if len(all) == 0 {
		return
	}
	t.Totals[Duplicated] += len(all)
	slices.SortFunc(all, func(a, b *facts.Repeat) int {
		return cmp.Or(cmp.Compare(a.Copies[0].Partition, b.Copies[0].Partition), cmp.Compare(a.Copies[0].Offset, b.Copies[0].Offset))
	})
	for _, r := range all[:min(len(all), MaxFindings)] {
		f := Finding{Kind: Duplicated, Records: 1, First: r.Name, Advice: adviceOnWork}
		for _, c := range r.Copies {
			f.Copies = append(f.Copies, Copy{Partition: c.Partition, Offset: c.Offset, ProducerID: c.ID, Epoch: c.Epoch, Sequence: -1})
		}
		f.Text = fmt.Sprintf("%s records with the same %s", offsetsHold(f.Copies, 1, r.Count-len(r.Copies), t.severalPartitions), r.Name)
		t.Findings = append(t.Findings, f)
	}
}

// describeScan counts the copies that a scan has found, and says which records it has not compared. s may be nil.
func (t *Topic) describeScan(s *facts.Scan) {
	if s == nil {
		return
	}
	extra := 0
	for _, r := range s.Repeats {
		extra += r.Count - 1
	}
	t.certainExtra = max(t.certainExtra, extra)
	t.note(s.Without, "record has", "records have", "no "+s.Identity.Name())
	if s.Beyond > 0 {
		t.Limits = append(t.Limits, fmt.Sprintf("%s beyond the first %d were not compared by %s", text.Plural(s.Beyond, "record", "records"), facts.MaxIdentities, s.Identity.Name()))
	}
}
