package trace

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file follows the commits from which the next start gains nothing: those that the broker rejects, and those that expire.

// A RejectedCommit is an offset that the broker has not stored.
type RejectedCommit struct {
	Commit
	Error string
}

// An ExpiredOffset is a committed offset that was gone when a life asked for it.
type ExpiredOffset struct {
	Commit                // with that life, and the time of its request
	RetentionMillis int64 // of the commit
}

// A PendingOffset is an offset of an open transaction that a response to a life has lacked.
type PendingOffset struct {
	Commit          // with that life, and the time of its request
	TransactionalID string
}

// Unsaved returns the last rejected commit of a running life whose group has not come as far since, or nil.
func (s *State) Unsaved() *RejectedCommit {
	for _, c := range slices.Backward(s.Rejected) {
		if !s.Lives[c.Life].Ended && c.Offset > s.Inputs[c.Partition].Groups[c.Group] {
			return &c
		}
	}
	return nil
}

// keepFateLocked records that an offset is rejected, or may expire.
func (t *Trace) keepFateLocked(x *exchange, c wire.Commit) {
	r := reader{c.Group, Partition(c.TopicPartition)}
	if !c.Stored {
		if c.ErrorCode != 0 {
			commit := Commit{r.partition, c.Offset, c.Group, x.life, t.events.seconds(x.arrived)}
			t.state.Rejected = add(t.state.Rejected, RejectedCommit{commit, kerr.TypedErrorForCode(c.ErrorCode).Message})
		}
		return
	}
	delete(t.expiring, r)
	if req, ok := x.req.Body.(*kmsg.OffsetCommitRequest); ok {
		if millis := wire.CommitRetention(req); millis != nil {
			put(t.expiring, r, *millis)
		}
	}
}

// unstableLocked records the pending offsets that a response hides, because the request has not asked to wait for their transaction.
func (t *Trace) unstableLocked(x *exchange, req *kmsg.OffsetFetchRequest) {
	resp, ok := x.reply.Response.(*kmsg.OffsetFetchResponse)
	if !ok || req.RequireStable {
		return
	}
	for _, o := range wire.FetchedOffsets(req, resp) {
		r := reader{o.Group, Partition(o.TopicPartition)}
		for id, offsets := range t.pending {
			if pending, isPending := offsets[r]; isPending && pending > o.Offset {
				commit := Commit{r.partition, pending, r.group, x.life, t.events.seconds(x.arrived)}
				t.state.Unstable = add(t.state.Unstable, PendingOffset{commit, id})
			}
		}
	}
}

// expiredLocked records the offsets with a retention time that a response lacks, and returns an event if there are any.
func (t *Trace) expiredLocked(x *exchange, req *kmsg.OffsetFetchRequest) (e Event) {
	resp, ok := x.reply.Response.(*kmsg.OffsetFetchResponse)
	if !ok {
		return e
	}
	for _, o := range wire.FetchedOffsets(req, resp) {
		p := Partition(o.TopicPartition)
		if millis, mayExpire := t.expiring[reader{o.Group, p}]; mayExpire && o.Offset < 0 {
			commit := Commit{p, t.state.Inputs[p].Groups[o.Group], o.Group, x.life, t.events.seconds(x.arrived)}
			t.state.Expired = add(t.state.Expired, ExpiredOffset{commit, millis})
			e = Event{Kind: Request, Text: "OffsetFetch: the offsets of group " + o.Group + " have expired"}
		}
	}
	return e
}

// offsetFetchError returns the error of an OffsetFetch that has failed as a whole, or 0.
func offsetFetchError(response kmsg.Response) int16 {
	resp, ok := response.(*kmsg.OffsetFetchResponse)
	if !ok {
		return 0
	}
	if len(resp.Groups) > 0 { // since version 8
		return resp.Groups[0].ErrorCode
	}
	return resp.ErrorCode
}
