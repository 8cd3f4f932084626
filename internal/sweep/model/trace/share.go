package trace

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A share group has no committed offsets. Input.Committed is the first offset that was delivered and is not acknowledged yet, or the one after all.

// maxUnacknowledged is the number of such records that a Trace follows in each partition. Kafka allows 4000 by default.
const maxUnacknowledged = 100_000

// shareProgress is how far a share group has come in a partition.
type shareProgress struct {
	end  int64          // after the last record that was acquired
	open map[int64]bool // acquired, and not acknowledged for good
}

func (t *Trace) partition(id [16]byte, n int32) Partition {
	return Partition{Topic: t.TopicName(id), Partition: n}
}

// shareFetchedLocked records the acknowledgements of a ShareFetch, and then its records.
func (t *Trace) shareFetchedLocked(x *exchange) Event {
	e := t.acknowledgedLocked(x)
	resp, ok := x.reply.Result.(*kmsg.ShareFetchResponse)
	if !ok || t.state.Lives[x.life].Ended {
		return e
	}
	var texts []string
	for _, topic := range resp.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			if tp := t.partition(topic.TopicID, p.Partition); p.ErrorCode == 0 {
				texts = append(texts, t.acquiredLocked(x, tp, p.AcquiredRecords)...)
			}
		}
	}
	if texts == nil {
		return e
	}
	fetched := Event{Kind: Fetched, Text: "ShareFetch " + list(texts)}
	if e.Kind == "" {
		x.arrived = time.Now()
		return fetched
	}
	if response(x) == Delivered {
		fetched.Request, fetched.Response, fetched.Instance = Delivered, Delivered, t.state.Lives[x.life].Instance
		t.recordLocked(time.Now(), fetched, x.acts()...)
		x.act.Ranges = nil
	}
	return e
}

func (t *Trace) acquiredLocked(x *exchange, tp Partition, all []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord) (texts []string) {
	l := &t.state.Lives[x.life]
	t.fetchingLocked(l, tp, 0) // only now, because the first fetch decides where a new group begins
	if t.shares[tp] == nil {
		put(t.shares, tp, &shareProgress{open: map[int64]bool{}})
	}
	progress := t.shares[tp]
	if progress == nil {
		return nil
	}
	for _, a := range all {
		r := Range{a.FirstOffset, a.LastOffset + 1}
		for offset := r.First; offset < r.End && len(progress.open) < maxUnacknowledged; offset++ {
			progress.open[offset] = true
		}
		if progress.end = max(progress.end, r.End); response(x) == Delivered {
			t.deliveredLocked(x, tp, r)
		}
		texts = append(texts, fmt.Sprintf("%s %s", tp, r))
	}
	return texts
}

// acknowledgedLocked records the acknowledgements of a ShareFetch or a ShareAcknowledge.
func (t *Trace) acknowledgedLocked(x *exchange) Event {
	all := wire.Acknowledgements(x.req.Body)
	if all == nil {
		return Event{}
	}
	var texts []string
	e, changed := Event{Kind: Committed}, map[Partition]*shareProgress{}
	for _, a := range all {
		tp := t.partition(a.TopicID, a.Partition)
		texts = append(texts, fmt.Sprintf("%s %s%s", tp, Range{a.First, a.Last + 1}, typesText(a.Types)))
		e.setError(a.ErrorCode(x.reply.Response))
		if progress := t.shares[tp]; progress != nil && x.reply.Result != nil && a.ErrorCode(x.reply.Result) == 0 {
			t.rejectedLocked(tp, progress.acknowledge(a))
			changed[tp] = progress
		}
	}
	for tp, progress := range changed {
		t.commitLocked(x, map[reader]int64{{partition: tp}: slices.Min(append(slices.Collect(maps.Keys(progress.open)), progress.end))})
	}
	e.Text = "acknowledges " + list(texts)
	x.act.Acknowledges = true
	return e
}

// typesText names the acknowledgements that do not accept their records.
func typesText(types []int8) (text string) {
	if slices.Contains(types, share.Release) {
		text = " with release"
	}
	if slices.Contains(types, share.Reject) {
		text += " with reject"
	}
	return text
}

// acknowledge returns the offsets that are rejected.
func (p *shareProgress) acknowledge(a wire.Acknowledgement) (rejected []int64) {
	for offset := max(a.First, a.Last-maxUnacknowledged); offset <= min(a.Last, p.end) && len(a.Types) > 0; offset++ {
		kind := a.Types[min(offset-a.First, int64(len(a.Types)-1))]
		if kind != share.Release && kind != share.Renew {
			delete(p.open, offset)
		}
		if kind == share.Reject {
			rejected = append(rejected, offset)
		}
	}
	return rejected
}

func (t *Trace) rejectedLocked(tp Partition, offsets []int64) {
	in := t.state.Inputs[tp]
	if len(offsets) == 0 || len(in.Rejected) >= maxTracked {
		return
	}
	in.Rejected = slices.Clone(in.Rejected)
	for _, offset := range offsets {
		if n := len(in.Rejected); n > 0 && in.Rejected[n-1].End == offset {
			in.Rejected[n-1].End++
		} else {
			in.Rejected = append(in.Rejected, Range{offset, offset + 1})
		}
	}
	put(t.state.Inputs, tp, in)
}
