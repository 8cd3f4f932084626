package verdict

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A Remark is what the verdict says about a record. Without a finding or a doubt, it says that the record is pending.
type Remark struct {
	Finding Kind
	Copies  int // how often a duplicated record is stored
	Doubt   DoubtKind
	IsFirst bool // for DoubtEqual: no equal record is stored before it
}

// A Mark is a remark about some records of a batch.
type Mark struct {
	Remark
	Records int
}

// A Delivery identifies one attempt to write a batch.
type Delivery struct {
	Partition  int32
	Connection int64
	Responded  time.Time
	Offset     int64 // that the broker returned, -1 for none
	Records    int32
}

// Marks says which records of a topic are behind its findings, its doubts and its pending count. Unlike Topic.Findings, it has all of them.
type Marks struct {
	Topic facts.Topic
	// Awaited is the number of records that only a final verdict judges. In a suite, it may be more than Topic.Pending.
	Awaited int

	// Records in the log are found by their offsets, because the history may have joined their batches.
	stored   map[int32]map[Remark]*facts.Spans
	unstored map[deliveryKey]map[Remark]int // records that their delivery did not store
	inBatch  map[position]map[Remark]int    // records of which only the base offset of their batch is known
}

type deliveryKey struct {
	partition             int32
	connection, responded int64
}

// WithMarks returns a query whose report has Marks.
func WithMarks(q Query) Query {
	q.withMarks = true
	return q
}

// MarksOf returns the marks of a topic, or nil if the query was not WithMarks.
func MarksOf(t *Topic) *Marks { return t.marks }

// newMarks marks only the doubts that the report lists.
func newMarks(topic facts.Topic, found *check.Topic, doubts []Doubt) *Marks {
	m := &Marks{
		Topic: topic, Awaited: found.Pending,
		stored: map[int32]map[Remark]*facts.Spans{}, unstored: map[deliveryKey]map[Remark]int{}, inBatch: map[position]map[Remark]int{},
	}
	for _, f := range found.Findings {
		r := Remark{Finding: Kind(f.Kind)}
		if r.Finding.duplicates() {
			r.Copies = len(f.Intent.Stored())
		}
		m.markIntent(f.Intent, r)
	}
	for _, repeat := range found.Repeats {
		for _, c := range repeat.Copies {
			m.markOffsets(c.Partition, facts.Span{From: c.Offset, To: c.Offset + 1}, Remark{Finding: Duplicated, Copies: repeat.Count})
		}
	}
	for _, lost := range found.Lost {
		m.markOffsets(lost.Partition, lost.Span, Remark{Finding: FalselyAcknowledged})
	}
	for _, x := range found.Waiting {
		m.markIntent(x, Remark{})
	}
	for _, d := range doubts {
		about, r := found.Doubts[string(d.Kind)], Remark{Doubt: d.Kind}
		if d.Kind == DoubtEqual {
			m.markEqual(about.Intents)
			continue
		}
		for _, x := range about.Intents {
			m.markIntent(x, r)
		}
		for _, p := range about.Places {
			countRemark(m.inBatch, position{p.Number, p.Offset}, r)
		}
	}
	return m
}

// markEqual marks the stored ones of some equal records, and tells the first of each value from its repeats.
func (m *Marks) markEqual(all []check.Intent) {
	all = slices.DeleteFunc(slices.Clone(all), func(x check.Intent) bool { return len(x.Stored()) == 0 })
	slices.SortStableFunc(all, func(x, y check.Intent) int { return x[0].First().Compare(&y[0].First().Exchange) })
	seen := map[uint64]bool{}
	for _, x := range all {
		m.markIntent(x, Remark{Doubt: DoubtEqual, IsFirst: !seen[x[0].Hash]})
		seen[x[0].Hash] = true
	}
}

func (m *Marks) markIntent(x check.Intent, r Remark) {
	for _, s := range x {
		for _, c := range s.Copies {
			if !c.There {
				countRemark(m.unstored, deliveryKey{c.Number, c.Connection, c.Responded.UnixNano()}, r)
				continue
			}
			offset := c.Offset + int64(c.Index)
			m.markOffsets(c.Number, facts.Span{From: offset, To: offset + 1}, r)
		}
	}
}

func (m *Marks) markOffsets(partition int32, offsets facts.Span, r Remark) {
	if m.stored[partition] == nil {
		m.stored[partition] = map[Remark]*facts.Spans{}
	}
	if m.stored[partition][r] == nil {
		m.stored[partition][r] = new(facts.Spans)
	}
	m.stored[partition][r].Add(offsets)
}

func countRemark[K comparable](counts map[K]map[Remark]int, key K, r Remark) {
	if counts[key] == nil {
		counts[key] = map[Remark]int{}
	}
	counts[key][r]++
}

// On returns the marks on a batch with these deliveries: findings with the worst first, then pending records, then doubts.
func (m *Marks) On(deliveries ...Delivery) (all []Mark) {
	most := map[Remark]int{} // the deliveries have the same records
	for _, d := range deliveries {
		for r, n := range m.unstored[deliveryKey{d.Partition, d.Connection, d.Responded.UnixNano()}] {
			most[r] = max(most[r], n)
		}
		if d.Offset < 0 {
			continue
		}
		for r, n := range m.inBatch[position{d.Partition, d.Offset}] {
			most[r] = max(most[r], n)
		}
		for r, offsets := range m.stored[d.Partition] {
			most[r] = max(most[r], offsets.Within(facts.Span{From: d.Offset, To: d.Offset + int64(d.Records)}).Len())
		}
	}
	for r, n := range most {
		if n > 0 {
			all = append(all, Mark{r, n})
		}
	}
	slices.SortFunc(all, func(a, b Mark) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Doubt, b.Doubt), cmp.Compare(b.Copies, a.Copies), cmp.Compare(DoubtText(a), DoubtText(b)))
	})
	return all
}

func (r Remark) rank() int {
	if r.Finding == "" {
		return len(Kinds)
	}
	return slices.Index(Kinds, r.Finding)
}

// ResultOf returns what a remark means for a topic: the result that it would have with no other remark.
func ResultOf(t *Topic, r Remark) Result {
	switch {
	case r.Finding == "":
		return ResultUndecided
	case t.promise.Allows(r.Finding):
		return ResultPassed
	case r.Finding == ProbablyDuplicated && t.isSuspected():
		return ResultUndecided
	}
	return ResultFailed
}

// IsFullyMarked reports whether a stored record without a mark is known to be stored once. That is not so if some records were not
// compared, or if the topic has the wrong number of records.
func IsFullyMarked(t *Topic) bool {
	return !t.incomplete && len(t.Limits) == 0 && t.Totals[WrongCount] == 0
}

// DoubtText says what the doubt of a mark is about. The number of records has to precede it.
func DoubtText(m Mark) string {
	for _, t := range doubtTexts {
		if t.kind != m.Doubt {
			continue
		}
		if m.IsFirst {
			t.rest = "a later one: on purpose, or written twice?"
		}
		return choose(m.Records, t.one, t.many) + " " + t.rest
	}
	return ""
}
