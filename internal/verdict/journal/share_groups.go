package journal

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxShareSpans is the number of separate ranges of offsets that are kept for all share groups, 16 MB. A group in a partition counts as
// shareSize of them. Later requests are not counted, and the report says so.
const (
	maxShareSpans = 1_000_000
	shareSize     = 10
)

// shareGroups has what share groups (KIP-932) were sent and have acknowledged. No rule of the verdict uses it.
type shareGroups struct {
	all   map[shareKey]*facts.Share
	spans int
}

type shareKey struct {
	group  string
	ledger *ledger
}

func (s *shareGroups) full() bool { return s.spans >= maxShareSpans }

func (s *shareGroups) add(to *facts.Spans, span facts.Span) {
	before := len(*to)
	if !s.full() {
		to.Add(span)
	}
	s.spans += len(*to) - before
}

// snapshot returns a copy that later requests do not change.
func (s *shareGroups) snapshot() (all []facts.Share) {
	for _, share := range s.all {
		c := *share
		c.Sent, c.Again, c.Finished, c.Rejected = slices.Clone(c.Sent), slices.Clone(c.Again), slices.Clone(c.Finished), slices.Clone(c.Rejected)
		all = append(all, c)
	}
	return all
}

// withShare calls do with the lock, unless the topic is unknown, there was a Reset, or a limit is reached.
func (j *Journal) withShare(r *request, group *string, topicID [16]byte, partition int32, do func(*shareGroups, *facts.Share)) {
	if group == nil || j.options.TopicName == nil {
		return
	}
	topic := j.options.TopicName(topicID) // may ask a real cluster
	j.mu.Lock()
	defer j.mu.Unlock()
	s := &j.state.shares
	if r.state != j.state || s.full() {
		return
	}
	l := j.ledgerLocked(topic, partition)
	if l == nil {
		return
	}
	key := shareKey{*group, l}
	if s.all[key] == nil {
		s.all[key] = &facts.Share{Input: facts.Input{Group: *group, Partition: l.Partition}, Start: -1}
		s.spans += shareSize + len(*group)/16
		l.shareRead = true
	}
	do(s, s.all[key])
}

// acknowledged records the acknowledgements that the broker has applied, whatever the client got.
func (j *Journal) acknowledged(r *request, group *string, reply *wire.Reply) {
	for _, a := range wire.Acknowledgements(r.req.Body) {
		if reply.Result == nil || a.ErrorCode(reply.Result) != 0 {
			continue
		}
		j.withShare(r, group, a.TopicID, a.Partition, func(s *shareGroups, share *facts.Share) {
			for i, kind := range a.Types {
				span := facts.Span{From: a.First + int64(i), To: a.First + int64(i) + 1}
				if len(a.Types) == 1 {
					span.To = a.Last + 1
				}
				if kind != wire.AckRelease && kind != wire.AckRenew {
					s.add(&share.Finished, span)
				}
				if kind == wire.AckReject {
					s.add(&share.Rejected, span)
				}
			}
		})
	}
}

// acquired records the records that a ShareFetch request has acquired, and those that the client gets.
func (j *Journal) acquired(ctx context.Context, r *request, group *string, reply *wire.Reply) {
	j.eachAcquired(r, group, reply.Result, func(_ *shareGroups, share *facts.Share, span facts.Span) {
		if share.Start < 0 || span.From < share.Start {
			share.Start = span.From
		}
		share.End = max(share.End, span.To)
	})
	if r.status != Returned || r.isAbandoned(ctx) {
		return
	}
	j.eachAcquired(r, group, reply.Response, func(s *shareGroups, share *facts.Share, span facts.Span) {
		for _, again := range share.Sent.Within(span) {
			s.add(&share.Again, again)
		}
		s.add(&share.Sent, span)
	})
}

func (j *Journal) eachAcquired(r *request, group *string, response kmsg.Response, do func(*shareGroups, *facts.Share, facts.Span)) {
	resp, ok := response.(*kmsg.ShareFetchResponse)
	if !ok {
		return
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			if p := &t.Partitions[i]; p.ErrorCode == 0 {
				j.withShare(r, group, t.TopicID, p.Partition, func(s *shareGroups, share *facts.Share) {
					for _, a := range p.AcquiredRecords {
						do(s, share, facts.Span{From: a.FirstOffset, To: a.LastOffset + 1})
					}
				})
			}
		}
	}
}
