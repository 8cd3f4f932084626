package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// The attempts that are drawn of a batch that was sent very often.
const (
	firstAttempts = 4
	lastAttempts  = 2
)

// A Picture has each attempt to write a batch or a record, from the producer to the broker and back.
type Picture struct {
	Caption    string    `json:"caption,omitempty"`
	Clients    string    `json:"clients"`
	Partition  string    `json:"partition"`
	Attempts   []Attempt `json:"attempts"`
	Copies     []Copy    `json:"copies"`
	Conclusion Statement `json:"conclusion"`
}

// An Attempt is one request with its response.
type Attempt struct {
	Omitted  int       `json:"omitted,omitempty"`  // attempts before it that are not drawn
	LaterMS  int64     `json:"later_ms,omitempty"` // than the attempt before
	Why      string    `json:"why,omitempty"`      // the producer sends again
	Action   string    `json:"action"`
	Numbers  string    `json:"numbers,omitempty"` // about the sequence numbers
	Arrived  bool      `json:"arrived"`
	Way      string    `json:"way"` // to the broker
	Result   Statement `json:"result"`
	Handling string    `json:"handling"`
	Broker   string    `json:"broker,omitempty"` // names it, if the attempts went to several
	Window   *Window   `json:"window,omitempty"`
	Response *Response `json:"response,omitempty"`
	Rules    []string  `json:"rules,omitempty"`
}

// A Response is what came back to the producer.
type Response struct {
	Kind string `json:"kind"` // success, error, lost or none
	Text string `json:"text"`
}

// A Window has the batches that the broker remembers of a producer after an attempt, the newest last.
type Window struct {
	ProducerID int64       `json:"producer_id"`
	Batches    []Sequences `json:"batches"`
	Marked     int32       `json:"marked"`      // the first sequence of the attempt
	HasEarlier bool        `json:"has_earlier"` // it also remembers batches whose events are no longer stored
}

// Sequences are the sequence numbers of a batch.
type Sequences struct {
	First int32 `json:"first_sequence"`
	Last  int32 `json:"last_sequence"`
}

// A Copy is a place in the log that has the records.
type Copy struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Records   int32  `json:"records"`
	Text      string `json:"text"`
	Event     uint64 `json:"event"` // the number of the event that stored it, 0 if that is forgotten
}

// picture draws a batch with the windows of its producer.
func (s *batches) picture(b batch, f fate) *Picture {
	return draw(b, f, func(e *journal.Event) []*journal.Event { return s.accepted[s.idOf(e).source] })
}

// draw draws some attempts. acceptedOf returns the stored batches of an event's producer in its epoch and partition.
func draw(b batch, f fate, acceptedOf func(*journal.Event) []*journal.Event) *Picture {
	p := &Picture{Partition: partitionOf(b[0]), Attempts: []Attempt{}, Copies: []Copy{}, Conclusion: f.conclusion(b)}
	var clients []string
	nodes, omitted := map[int32]bool{}, 0
	for _, e := range b {
		if e.Client != "" {
			clients = text.AppendNew(clients, e.Client)
		}
		if !isRecalled(e) {
			nodes[e.Node] = true
		}
	}
	p.Clients = strings.Join(clients, ", ")
	for i, e := range b {
		if i >= firstAttempts && i < len(b)-lastAttempts {
			omitted++
			continue
		}
		a := newAttempt(e, b[:i], f)
		a.Omitted, omitted = omitted, 0
		if len(nodes) > 1 && !isRecalled(e) {
			a.Broker = fmt.Sprintf("This is broker %d.", e.Node)
		}
		if isIdempotent(e) && a.Arrived && !isRecalled(e) {
			a.Window = windowAfter(e, acceptedOf(e))
		}
		p.Attempts = append(p.Attempts, a)
	}
	for _, e := range copiesOf(b) {
		where := offsetsOf(e) + " of " + partitionOf(e)
		p.Copies = append(p.Copies, Copy{Topic: e.Topic, Partition: e.Partition, Offset: e.Result.BaseOffset, Records: e.Records, Text: where, Event: e.Number})
	}
	return p
}

// copiesOf returns the first event of each stored copy. A recognized retry has the offset of the first copy.
func copiesOf(b batch) (copies batch) {
	seen := map[[2]int64]bool{}
	for _, e := range b {
		if at := [2]int64{int64(e.Partition), e.Result.BaseOffset}; isStored(e) && !seen[at] {
			seen[at], copies = true, append(copies, e)
		}
	}
	return copies
}

// windowAfter returns what the broker remembers after an event, as far as the events of the accepted batches show it.
func windowAfter(e *journal.Event, accepted []*journal.Event) *Window {
	var known []*journal.Event
	for _, other := range accepted {
		if other.Number <= e.Number || other.Result.BaseOffset <= e.Result.BaseOffset {
			known = append(known, other)
		}
	}
	isSame := func(o *journal.Event) bool { return o.Result.BaseOffset == e.Result.BaseOffset }
	if e.Result.Outcome == journal.Duplicate && !slices.ContainsFunc(known, isSame) { // its first delivery came before a restart or a reset
		known = append(known, e)
	}
	slices.SortFunc(known, func(a, b *journal.Event) int { return cmp.Compare(a.Result.BaseOffset, b.Result.BaseOffset) })
	if at := slices.IndexFunc(known, isSame); at >= 0 {
		later := producer.Window - 1 // the broker still knew the batch, so no more came after it
		if isAccepted(e) {
			later = 0
		}
		known = known[:min(len(known), at+1+later)]
	}
	w := &Window{ProducerID: e.ProducerID, Batches: []Sequences{}, Marked: e.FirstSequence}
	oldest := e.FirstSequence
	for i, o := range slices.Backward(known) {
		isGap := i < len(known)-1 && producer.NextSequence(o.LastSequence) != oldest
		if isGap || len(w.Batches) == producer.Window {
			break
		}
		w.Batches, oldest = slices.Insert(w.Batches, 0, Sequences{o.FirstSequence, o.LastSequence}), o.FirstSequence
	}
	w.HasEarlier = len(w.Batches) < producer.Window && oldest != 0
	return w
}
