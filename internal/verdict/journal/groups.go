package journal

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// eventShare is the number of group events that are kept, as a part of the size of the history: one tenth.
const eventShare = 10

// inputLocked names a partition that a group reads. It fails if there are too many partitions.
func (j *Journal) inputLocked(group, topic string, partition int32) (facts.Input, bool) {
	if l := j.ledgerLocked(topic, partition); l != nil {
		return facts.Input{Group: group, Partition: l.Partition}, true
	}
	return facts.Input{}, false
}

func (j *Journal) addGroupEventLocked(e facts.GroupEvent) {
	h := &j.state.history
	if h.Incomplete {
		return
	}
	h.GroupEvents, j.changed = append(h.GroupEvents, e), true
	if limit := h.limit / eventShare; len(h.GroupEvents) > limit {
		h.GroupEvents = foldEvents(h.GroupEvents)
		h.Incomplete = len(h.GroupEvents) > limit/8*7
	}
}

// foldEvents joins, in the older half of the events, the fetches that follow each other. It keeps only the last of several commits and of several offsets
// that were read, and the first of several beginnings.
func foldEvents(all []facts.GroupEvent) (kept []facts.GroupEvent) {
	type key struct {
		facts.Input
		kind facts.GroupEventKind
	}
	last, half := map[key]int{}, len(all)/2
	for _, e := range all[:half] {
		i, known := last[key{e.Input, e.Kind}]
		switch {
		case known && e.Kind == facts.Sent && kept[i].To == e.From:
			kept[i].To = e.To
		case known && e.Kind == facts.Began:
		case known && (e.Kind == facts.Committed || e.Kind == facts.CommitFailed || e.Kind == facts.OffsetRead && e.To >= 0 && kept[i].To >= 0):
			kept[i] = e
		default:
			switch e.Kind {
			case facts.OutOfRange:
				delete(last, key{e.Input, facts.Sent})
			case facts.Moved:
				delete(last, key{e.Input, facts.Began})
			}
			last[key{e.Input, e.Kind}], kept = len(kept), append(kept, e)
		}
	}
	return slices.Concat(kept, all[half:])
}

// joined records that a member joins a group, or that its partitions change (KIP-848, KIP-1071).
func (j *Journal) joined(r *request, group string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r.state == j.state {
		j.addGroupEventLocked(facts.GroupEvent{Input: facts.Input{Group: group}, Kind: facts.Joined, At: r.at})
	}
}

// offsetsRead records the response to OffsetFetch.
func (j *Journal) offsetsRead(r *request, fetch *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) {
	stable := fetch.RequireStable || fetch.Version < 7 // since version 7, requests without it may only look at the lag
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, o := range wire.FetchedOffsets(fetch, resp) {
		if in, ok := j.inputLocked(o.Group, o.Topic, o.Partition); ok {
			reader := j.consumers.asked(r.req.Client, o.Group, o.TopicPartition)
			reader.committed, reader.starting = o.Offset, reader.starting+1
			j.addGroupEventLocked(facts.GroupEvent{Input: in, Kind: facts.OffsetRead, At: r.responded, To: o.Offset, Stable: stable})
		}
	}
}

// committed records an OffsetCommit request.
func (j *Journal) committed(r *request, commit *kmsg.OffsetCommitRequest, reply *wire.Reply) {
	commits := wire.Commits(commit, reply.Result, reply.Response)
	e := facts.GroupEvent{At: r.responded, Rule: firedRules(reply.Fired)}
	if len(reply.Fired) > 0 && reply.Fired[0].After {
		e.At = r.at
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, c := range commits {
		in, ok := j.inputLocked(c.Group, c.Topic, c.Partition)
		if !ok || r.state != j.state {
			continue
		}
		e.Input, e.To = in, c.Offset
		if c.Stored {
			reader := j.consumers.asked(r.req.Client, c.Group, c.TopicPartition)
			own := c.Offset >= reader.committed && c.Offset <= reader.next // of a consumer that assigns its partitions itself
			if e.Kind, reader.committed = facts.Committed, c.Offset; commit.Generation < 0 && !own {
				e.Kind = facts.Moved
			} else if j.consumers.isUnsent(reader, c.TopicPartition) {
				j.addGroupEventLocked(facts.GroupEvent{Input: in, Kind: facts.Began, At: e.At, To: c.Offset})
			}
			j.addGroupEventLocked(e)
		}
		if e.Kind = facts.CommitFailed; !c.Confirmed || r.status != Returned {
			j.addGroupEventLocked(e)
		}
	}
}

// readEnds gets the start and the end of each partition that a group reads. The lag needs the start, because expired records do not count.
// It needs the end, because records that no client wrote do count.
func (j *Journal) readEnds(ctx context.Context) {
	var all []*ledger
	j.withLock(func() {
		for _, t := range j.logs {
			for _, l := range t.ledgers {
				if (l.read || l.shareRead) && !j.options.Shared {
					all = append(all, l)
				}
			}
		}
	})
	for _, l := range all {
		if start, end, err := j.ReadBack(l.Topic.Name, false).Bounds(ctx, l.Number); err == nil {
			j.withLock(func() { l.Start, l.End = start, max(l.End, end) })
		}
	}
}
