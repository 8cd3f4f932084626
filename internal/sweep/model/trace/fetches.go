package trace

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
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
	l.Polled = time.Now()
	if !ok || l.Ended || x.req.Conn.DropsResponses() {
		return Event{}
	}
	var texts []string
	for d := range x.req.Conn.Deliveries(req, resp) {
		if tp, r := Partition(d.TopicPartition), (Range{d.First, d.End}); tp.Topic != "" {
			t.deliveredLocked(x, tp, r)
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

func (t *Trace) deliveredLocked(x *exchange, tp Partition, r Range) {
	x.delivers(tp, r)
	l := &t.state.Lives[x.life]
	in, at := t.state.Inputs[tp], l.Positions[tp]
	l.Delivered = time.Now()
	t.awaitCommitLocked(tp)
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

// maxListed is the number of partitions that an event names.
const maxListed = 3

func list(texts []string) string { return text.ListFew(texts, maxListed) }
