package verdict

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// MaxIdentities is the number of records of a topic that are compared by identity.
// Each takes about 50 bytes.
const MaxIdentities = 5_000_000

// Identities finds the records of a topic that have the same identity.
type Identities struct {
	id              identity.Identity
	first           map[uint64]position
	repeats         map[uint64]*repeated
	withoutIdentity int // records that do not have the identity
	skipped         int // records beyond MaxIdentities
}

// A position is where a record is stored.
type position struct {
	partition int32
	offset    int64
}

// A repeated identity is one of several records.
type repeated struct {
	label  string
	copies []Copy // at most MaxCopies
	more   int
	known  bool // there is a finding already
}

// NewIdentities returns an empty set of identities.
func NewIdentities(id identity.Identity) *Identities {
	return &Identities{id: id, first: make(map[uint64]position), repeats: make(map[uint64]*repeated)}
}

// Add adds a record that is stored. It never fails.
func (s *Identities) Add(partition int32, b *kmsg.RecordBatch, r *recordbatch.Record) error {
	found, ok := s.id.Of(r.Key, r.Value, r.Headers)
	if !ok {
		s.withoutIdentity++
		return nil
	}
	hash := facts.HashBytes(found)
	first, known := s.first[hash]
	if !known {
		if len(s.first) < MaxIdentities {
			s.first[hash] = position{partition, r.Offset}
		} else {
			s.skipped++
		}
		return nil
	}
	again := s.repeats[hash]
	if again == nil {
		again = &repeated{label: s.id.Name() + " " + facts.Quote(found), copies: []Copy{{Partition: first.partition, Offset: first.offset, ProducerID: -1, Epoch: -1, Sequence: -1}}}
		s.repeats[hash] = again
	}
	if len(again.copies) == MaxCopies {
		again.more++
		return nil
	}
	again.copies = append(again.copies, Copy{Partition: partition, Offset: r.Offset, ProducerID: b.ProducerID, Epoch: b.ProducerEpoch, Sequence: -1})
	return nil
}

// Apply replaces the findings about duplicates by those of s: two records with the same identity are duplicates, even
// if they differ otherwise. Findings about records without an identity stay.
func (t *Topic) Apply(s *Identities) {
	copies, extra := make(map[position]*repeated), 0
	for _, again := range s.repeats {
		extra += len(again.copies) - 1 + again.more
		for _, c := range again.copies {
			copies[position{c.Partition, c.Offset}] = again
		}
	}
	t.certainExtra = max(t.certainExtra, extra)
	t.Findings = slices.DeleteFunc(t.Findings, func(f Finding) bool { // s names the identity, which says more
		return f.Advice == adviceOnWork && len(f.identified(copies)) == f.Records
	})
	maps.DeleteFunc(t.Totals, func(k Kind, _ int) bool { return k.duplicates() })
	for i := range t.Findings {
		f := &t.Findings[i]
		if !f.Kind.duplicates() {
			continue
		}
		same := f.identified(copies)
		for _, again := range same {
			again.known = true
		}
		if without := f.Records - len(same); without == 0 {
			f.Kind = Duplicated
		} else {
			t.Totals[f.Kind] += without
		}
	}
	if len(s.repeats) > 0 {
		t.Totals[Duplicated] += len(s.repeats)
	}
	var more []Finding
	for _, again := range s.repeats {
		if !again.known {
			more = append(more, again.finding(t.severalPartitions))
		}
	}
	slices.SortFunc(more, func(a, b Finding) int { return compareCopies(a.Copies[0], b.Copies[0]) })
	t.Findings = append(t.Findings, more[:min(len(more), max(0, MaxFindings-len(t.Findings)))]...)
	t.note(s.withoutIdentity, "record has", "records have", "no "+s.id.Name())
	if s.skipped > 0 {
		t.Limits = append(t.Limits, fmt.Sprintf("%s beyond the first %d were not compared by %s", text.Plural(s.skipped, "record", "records"), MaxIdentities, s.id.Name()))
	}
	t.summarize()
}

func (k Kind) duplicates() bool {
	return k == Duplicated || k == ProbablyDuplicated || k == CommittedTwice
}

// identified returns the identities of the records of a finding that are repeated.
func (f *Finding) identified(copies map[position]*repeated) (all []*repeated) {
	for i := range int64(f.Records) {
		for _, c := range f.Copies {
			if again := copies[position{c.Partition, c.Offset + i}]; c.Offset >= 0 && again != nil {
				all = append(all, again)
				break
			}
		}
	}
	return all
}

func (r *repeated) finding(severalPartitions bool) Finding {
	return Finding{
		Kind: Duplicated, Records: 1, First: r.label, Copies: r.copies,
		Text:   fmt.Sprintf("%s records with the same %s", offsetsHold(r.copies, 1, r.more, severalPartitions), r.label),
		Advice: adviceOnWork,
	}
}

func (t *Topic) summarize() {
	t.checkDistinct()
	switch {
	case t.failed():
		t.State = NotExactlyOnce
	case t.Pending > 0 || t.undecided || t.Counts.Unknown > 0:
		t.State = Pending
	case t.strict && len(t.Doubts) > 0:
		t.State = NotExactlyOnce
	case len(t.Totals) > 0:
		t.State = AtLeastOnce
	default:
		t.State = ExactlyOnce
	}
}

// Undecided makes the report pending, unless there are findings: not everything was judged.
func (r *Report) Undecided() {
	r.undecided = true
	r.Summarize()
}

// Summarize sets the state of the report by those of its topics.
func (r *Report) Summarize() {
	r.State = ExactlyOnce
	caughtUp := OnlyConsumed(r) && !slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Lag > 0 })
	if len(r.Topics) == 0 && !r.final && !caughtUp || r.undecided {
		r.State = Pending
	}
	for i := range r.Topics {
		if state := r.Topics[i].State; slices.Index(states, state) > slices.Index(states, r.State) {
			r.State = state
		}
	}
	r.setDeprecated()
}
