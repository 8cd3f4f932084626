package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

const (
	maxRows     = 200 // of a list
	maxAttempts = 4   // of a row
)

// A List has some batches, the newest first, and counts the others that match the query.
type List struct {
	Rows      []Row    `json:"rows"`
	Newer     int      `json:"newer"`
	Older     int      `json:"older"`
	Topics    []string `json:"topics"`     // of all stored events, in the order of their first
	LastEvent uint64   `json:"last_event"` // its number
	Forgotten uint64   `json:"forgotten"`  // events that are no longer stored
}

// A Row is a batch with all attempts to write it, or another request on which a fault rule fired.
type Row struct {
	Key          string            `json:"key"`
	Number       uint64            `json:"number"` // of its first event
	Time         time.Time         `json:"time"`
	Name         string            `json:"name"` // the partition, or the API
	Records      string            `json:"records,omitempty"`
	Attempts     []RowAttempt      `json:"attempts"`
	MoreAttempts int               `json:"more_attempts"`
	Transaction  readback.TxnState `json:"transaction,omitempty"`
	Remark       *Statement        `json:"remark,omitempty"` // the worst that the verdict says about its records
	CanFeature   bool              `json:"can_feature"`
	Picture      *Picture          `json:"picture,omitempty"` // of a batch
	Rules        []string          `json:"rules,omitempty"`   // of another request
}

// A RowAttempt is an attempt in a few words.
type RowAttempt struct {
	Result   Statement `json:"result"`
	Response string    `json:"response"`
}

// Featured is the batch that the first screen draws.
type Featured struct {
	Key      string   `json:"key"`
	Title    string   `json:"title"`
	Picture  *Picture `json:"picture"`
	IsFolded bool     `json:"folded,omitempty"` // it is a duplicate, and the findings already draw those
}

// A batch has the events of all attempts to write it.
type batch []*journal.Event

// A source is a producer in one epoch that writes to one partition. Without idempotence, it is a client id.
type source struct {
	topic      string
	generation int
	partition  int32
	producer   int64
	epoch      int16
	client     string
}

// A batchID is what the attempts to write one batch have in common.
type batchID struct {
	source
	firstSequence, records int32
	crc                    uint32 // only without idempotence
}

// batches has the stored events, grouped by their batch.
type batches struct {
	*journal.Inspection
	all      []batch // the oldest first
	accepted map[source][]*journal.Event
	inTopic  map[*verdict.Topic][]*journal.Event
	lostAt   map[int64]time.Time // by connection: when it first lost a response
}

func newBatches(in *journal.Inspection) *batches {
	s := &batches{Inspection: in, accepted: map[source][]*journal.Event{}, inTopic: map[*verdict.Topic][]*journal.Event{}, lostAt: map[int64]time.Time{}}
	index := map[batchID]int{}
	for i := range in.Events {
		e := &in.Events[i]
		if _, isKnown := s.lostAt[e.Connection]; !isKnown && e.Response.Lost() {
			s.lostAt[e.Connection] = e.Time
		}
		if e.Kind != journal.KindBatch {
			s.all = append(s.all, batch{e})
			continue
		}
		id, topic := s.idOf(e), in.Topic(e)
		s.inTopic[topic] = append(s.inTopic[topic], e)
		if e.Result.Outcome == journal.Accepted && isIdempotent(e) {
			s.accepted[id.source] = append(s.accepted[id.source], e)
		}
		if at, ok := index[id]; ok && s.continues(s.all[at], e) {
			s.all[at] = append(s.all[at], e)
			continue
		}
		index[id] = len(s.all)
		s.all = append(s.all, batch{e})
	}
	for _, b := range s.all { // the response to a retry may have overtaken the first one
		slices.SortStableFunc(b, func(x, y *journal.Event) int { return cmp.Compare(x.Attempt, y.Attempt) })
	}
	return s
}

func isIdempotent(e *journal.Event) bool { return e.ProducerID >= 0 }
func isStored(e *journal.Event) bool     { return e.Result.BaseOffset >= 0 }
func isAccepted(e *journal.Event) bool   { return e.Result.Outcome == journal.Accepted }

func (s *batches) idOf(e *journal.Event) batchID {
	id := batchID{source: source{e.Topic, s.Generation(e), e.Partition, e.ProducerID, e.Epoch, ""}, firstSequence: e.FirstSequence, records: e.Records}
	if !isIdempotent(e) {
		id.client, id.crc = e.Client, e.CRC
	}
	return id
}

// continues reports whether an event with the id of a batch is a further attempt to write it. A second copy is one only if the verdict
// calls it a duplicate, because a program may write the same bytes twice on purpose.
func (s *batches) continues(b batch, e *journal.Event) bool {
	if !isAccepted(e) || !slices.ContainsFunc(b, isAccepted) {
		return true
	}
	return slices.ContainsFunc(s.Marks(e), func(m verdict.Mark) bool { return m.Copies > 1 })
}

// number is that of the first event.
func (b batch) number() uint64 {
	return slices.MinFunc(b, func(x, y *journal.Event) int { return cmp.Compare(x.Number, y.Number) }).Number
}

// key has the time, because numbers start again after a reset.
func (b batch) key() string { return fmt.Sprintf("%d-%d", b[0].Number, b[0].Time.UnixMicro()) }

func (s *batches) matches(b batch, q Query) bool {
	if q.Topic != "" && b[0].Topic != q.Topic {
		return false
	}
	if !q.Notable || len(b) > 1 || !journal.IsRoutine(b[0]) {
		return true
	}
	// For example, the batch has the retry of a record together with new ones.
	return slices.ContainsFunc(s.Marks(b...), func(m verdict.Mark) bool { return m.Copies > 1 })
}

func (s *batches) list(q Query) List {
	l := List{Rows: []Row{}, Topics: s.topics(), LastEvent: s.LastEvent, Forgotten: s.LastEvent - uint64(len(s.Events))}
	for _, b := range slices.Backward(s.all) {
		switch {
		case !s.matches(b, q):
		case q.Until > 0 && b.number() > q.Until:
			l.Newer++
		case len(l.Rows) == maxRows:
			l.Older++
		default:
			l.Rows = append(l.Rows, s.row(b))
		}
	}
	return l
}

func (s *batches) topics() []string {
	all, seen := []string{}, map[string]bool{"": true}
	for _, b := range s.all {
		if name := b[0].Topic; !seen[name] {
			all, seen[name] = append(all, name), true
		}
	}
	return all
}

func (s *batches) row(b batch) Row {
	first := b[0]
	r := Row{Key: b.key(), Number: b.number(), Time: first.Time, MoreAttempts: max(0, len(b)-maxAttempts)}
	var f fate
	if first.Kind == journal.KindBatch {
		f = s.fateOf(b)
		r.Name, r.Records, r.Transaction, r.Remark = partitionOf(first), recordsOf(first), f.transaction, f.remark()
		remarkable, _ := s.remarkable(b)
		r.Picture, r.CanFeature = s.picture(b, f), remarkable != nil
	} else {
		r.Name, r.Rules = first.API, first.Rules
	}
	for i, e := range b[:min(len(b), maxAttempts)] {
		r.Attempts = append(r.Attempts, RowAttempt{resultOf(e, b[:i], f), shortResponse(e)})
	}
	return r
}

func partitionOf(e *journal.Event) string { return fmt.Sprintf("%s-%d", e.Topic, e.Partition) }

func recordsOf(e *journal.Event) string {
	records := text.Plural(e.Records, "record")
	if !isIdempotent(e) {
		return records + " without idempotence"
	}
	return fmt.Sprintf("%s with %s %s of producer %d, epoch %d", records, choose(e, "sequence", "sequences"), sequenceRange(e), e.ProducerID, e.Epoch)
}

// titles has the outcomes for which a batch is featured.
var titles = map[journal.Outcome]string{
	journal.OutOfOrder: "A batch was out of order, and the broker rejected it",
	journal.Fenced:     "A batch of an old epoch was fenced",
	journal.Duplicate:  "A batch was sent again, and the broker recognized it",
}

// remarkable returns the last attempt for which a batch is featured, and its title. It returns nil if there is none.
func (s *batches) remarkable(b batch) (_ *journal.Event, title string) {
	for _, e := range slices.Backward(b) {
		if titles[e.Result.Outcome] != "" {
			return e, titles[e.Result.Outcome]
		}
	}
	last := b[len(b)-1]
	if last.Kind != journal.KindBatch {
		return nil, ""
	}
	// The retry of a record may be in another batch, so only the marks show it.
	marks := s.Marks(b...)
	at := slices.IndexFunc(marks, func(m verdict.Mark) bool { return m.Copies > 1 })
	switch {
	case at >= 0 && marks[at].Finding == verdict.ProbablyDuplicated:
		return last, "A record was probably sent again, and stored again"
	case at >= 0:
		return last, "A record was sent again, and stored again"
	case len(b) > 1:
		return last, "A batch was sent again"
	}
	return nil, ""
}

// featured returns the retry, gap or fenced batch with a key, or else the newest one. It returns nil if there is none.
func (s *batches) featured(key string) *Featured {
	var found batch
	var last *journal.Event
	title, isChosen := "", false
	for _, b := range slices.Backward(s.all) {
		isChosen = key != "" && b.key() == key
		isNewer := func(e *journal.Event) bool { return last == nil || e.Number > last.Number }
		if !isChosen && !slices.ContainsFunc(b, isNewer) {
			continue
		}
		e, its := s.remarkable(b)
		if e == nil || !isChosen && !isNewer(e) {
			continue
		}
		found, last, title = b, e, its
		if isChosen {
			break
		}
	}
	if found == nil {
		return nil
	}
	f := s.fateOf(found)
	wasLost := slices.ContainsFunc(found, func(e *journal.Event) bool { return e.Response.Lost() })
	switch {
	case last.Result.Outcome != journal.Duplicate:
	case len(f.marks) > 0 && f.marks[0].Finding == verdict.FalselyAcknowledged:
		title = "The broker took a batch with other records for a retry"
	case wasLost && f.isOnce && len(f.marks) == 0 && s.Report.State == verdict.ExactlyOnce:
		title = "A response was lost, and nothing was stored twice"
	}
	_, isDuplicate := f.duplicate()
	return &Featured{Key: found.key(), Title: title, Picture: s.picture(found, f), IsFolded: isDuplicate && !isChosen}
}
