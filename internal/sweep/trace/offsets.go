package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetchingLocked records that a life reads a partition from an offset.
func (t *Trace) fetchingLocked(l *Life, tp Partition, offset int64) {
	at, known := l.Positions[tp]
	if !known {
		at.First = offset
		t.touchLocked(tp.Topic)
	}
	put(l.Positions, tp, Position{min(at.First, offset), max(at.Fetched, offset)})
}

func (t *Trace) fetchedLocked(x *exchange, req *kmsg.FetchRequest) Event {
	resp, ok := x.reply.Response.(*kmsg.FetchResponse)
	l := &t.state.Lives[x.life]
	if !ok || l.Ended || x.req.Conn.DropsResponses() {
		return Event{}
	}
	var texts []string
	for d := range x.req.Conn.Deliveries(req, resp) {
		if tp, r := Partition(d.TopicPartition), (Range{d.First, d.End}); tp.Topic != "" {
			t.deliveredLocked(l, tp, r)
			texts = append(texts, fmt.Sprintf("%s %s", tp, r))
		}
	}
	if texts == nil {
		return Event{}
	}
	return Event{Kind: Fetched, Text: "Fetch " + list(texts)}
}

// maxRanges is the number of separate ranges that Input.Delivered has. Later ones extend the last.
const maxRanges = 64

func (t *Trace) deliveredLocked(l *Life, tp Partition, r Range) {
	in, at := t.state.Inputs[tp], l.Positions[tp]
	l.Delivered, in.waiting = time.Now(), cmp.Or(in.waiting, time.Now())
	put(l.Positions, tp, Position{at.First, max(at.Fetched, r.End)})
	for _, earlier := range in.Delivered {
		if both := (Range{max(r.First, earlier.First), min(r.End, earlier.End)}); both.First < both.End && len(in.Repeated) < maxRanges {
			in.Repeated = append(slices.Clip(in.Repeated), both)
		}
	}
	in.Delivered = slices.Clone(in.Delivered)
	// One process reads without gaps, unless it seeks.
	if n := len(in.Delivered); n == maxRanges || n > 0 && in.Delivered[n-1].End >= at.First && in.Delivered[n-1].First <= r.First {
		in.Delivered[n-1].End = max(in.Delivered[n-1].End, r.End)
	} else {
		in.Delivered = append(in.Delivered, r)
	}
	put(t.state.Inputs, tp, in)
	t.touchLocked(tp.Topic)
}

func (t *Trace) committedLocked(x *exchange, req *kmsg.OffsetCommitRequest) Event {
	offsets := map[Partition]int64{}
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			offsets[Partition{Topic: req.Topics[i].Topic, Partition: p.Partition}] = p.Offset
		}
	}
	e := Event{Kind: Committed, Text: "OffsetCommit " + offsetsText(offsets)}
	e.setError(commitError(x.reply.Response))
	if x.reply.Result != nil && commitError(x.reply.Result) == 0 && !t.commitLocked(x, offsets) && len(x.reply.Fired) == 0 {
		return Event{} // some clients commit the same offsets again and again
	}
	return e
}

func commitError(resp kmsg.Response) int16 {
	if resp, ok := resp.(*kmsg.OffsetCommitResponse); ok {
		for i := range resp.Topics {
			for _, p := range resp.Topics[i].Partitions {
				if p.ErrorCode != 0 {
					return p.ErrorCode
				}
			}
		}
	}
	return 0
}

// commitLocked reports whether any offset is new.
func (t *Trace) commitLocked(x *exchange, offsets map[Partition]int64) (advanced bool) {
	for tp, offset := range offsets {
		in := t.state.Inputs[tp]
		if offset <= in.Committed {
			continue
		}
		if !in.waiting.IsZero() {
			t.state.CommitLag = max(t.state.CommitLag, x.arrived.Sub(in.waiting))
		}
		if !in.WasDelivered(offset) {
			in.waiting = time.Time{}
		}
		in.Committed, advanced = offset, true
		put(t.state.Inputs, tp, in)
		t.state.Commits = add(t.state.Commits, Commit{tp, offset, x.life, t.events.seconds(x.arrived)})
		t.touchLocked(tp.Topic)
	}
	return advanced
}

func (t *Trace) committedInTxnLocked(x *exchange, req *kmsg.TxnOffsetCommitRequest) Event {
	offsets := map[Partition]int64{}
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			offsets[Partition{Topic: req.Topics[i].Topic, Partition: p.Partition}] = p.Offset
		}
	}
	e := Event{Kind: Committed, Text: "TxnOffsetCommit " + offsetsText(offsets)}
	if x.reply.Result != nil {
		t.setTxnLocked(x.life, req.TransactionalID, true)
		if earlier := t.pending[req.TransactionalID]; earlier != nil {
			maps.Copy(earlier, offsets)
		} else {
			put(t.pending, req.TransactionalID, offsets)
		}
	}
	return e
}

// The texts of the events that end a transaction.
const (
	CommitText = "EndTxn commit"
	AbortText  = "EndTxn abort"
)

func (t *Trace) endedTxnLocked(x *exchange, req *kmsg.EndTxnRequest) Event {
	e := Event{Kind: Committed, Text: AbortText}
	if req.Commit {
		e.Text = CommitText
	}
	if resp, ok := x.reply.Response.(*kmsg.EndTxnResponse); ok {
		e.setError(resp.ErrorCode)
	}
	if resp, ok := x.reply.Result.(*kmsg.EndTxnResponse); ok && resp.ErrorCode == 0 {
		if req.Commit {
			t.commitLocked(x, t.pending[req.TransactionalID])
		}
		t.setTxnLocked(x.life, req.TransactionalID, false)
	}
	return e
}

func (t *Trace) setTxnLocked(life int, id string, open bool) {
	if !open {
		delete(t.pending, id)
	}
	if _, known := t.state.Transactions[id]; !known {
		t.state.Active = time.Now()
	}
	put(t.state.Transactions, id, Transaction{open, life})
}

func offsetsText(offsets map[Partition]int64) string {
	var texts []string
	for tp, offset := range offsets {
		texts = append(texts, fmt.Sprintf("%s at %d", tp, offset))
	}
	slices.Sort(texts)
	return list(texts)
}

// maxListed is the number of partitions that an event names.
const maxListed = 3

func list(texts []string) string {
	if more := len(texts) - maxListed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(texts[:maxListed], ", "), more)
	}
	return strings.Join(texts, ", ")
}
