package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An exchange is a request with its reply.
type exchange struct {
	req     *wire.Request
	arrived time.Time
	reply   wire.Reply
}

func (t *Trace) isCurrentLocked(req *wire.Request) bool { return req.Conn.ID > t.lastConn }

// waitingLocked returns the counter of requests in flight that a request belongs to, or nil.
func (t *Trace) waitingLocked(req *wire.Request) *int {
	switch countedAs(req) {
	case kmsg.ShareAcknowledge, kmsg.Produce, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn:
		return &t.state.InFlight
	case kmsg.JoinGroup, kmsg.SyncGroup:
		if t.isCurrentLocked(req) {
			return &t.state.Joining
		}
	}
	return nil
}

func countedAs(req *wire.Request) kmsg.Key {
	switch key := kmsg.Key(req.Body.Key()); {
	case wire.Acknowledges(req.Body):
		return kmsg.ShareAcknowledge
	case key == kmsg.ShareAcknowledge: // it only closes a session
		return kmsg.ShareFetch
	default:
		return key
	}
}

// counts reports whether State.Requests counts a request.
func counts(req *wire.Request) bool {
	return req.Body.Key() != int16(kmsg.Produce) || slices.ContainsFunc(req.Batches, func(b wire.Batch) bool { return b.Attempt == 1 })
}

func (t *Trace) beginLocked(req *wire.Request) {
	if n := t.waitingLocked(req); n != nil {
		*n++
	}
	if key := countedAs(req); counts(req) {
		c := t.state.Requests[key]
		c.Arrived++
		t.state.Requests[key] = c
	}
	if !t.isCurrentLocked(req) {
		return
	}
	t.state.Connected = true
	if fetch, ok := req.Body.(*kmsg.FetchRequest); ok { // now, because the response may take seconds
		t.fetchingLocked(fetch)
	}
}

func (t *Trace) endLocked(x *exchange) {
	if n := t.waitingLocked(x.req); n != nil {
		*n--
	}
	if key := countedAs(x.req); counts(x.req) && x.reply.Result != nil {
		c := t.state.Requests[key]
		c.Handled++
		t.state.Requests[key] = c
	}
	e := Event{}
	switch body := x.req.Body.(type) {
	case *kmsg.ProduceRequest:
		e = t.producedLocked(x, body)
	case *kmsg.FetchRequest:
		e, x.arrived = t.fetchedLocked(x, body), time.Now()
	case *kmsg.ShareFetchRequest:
		e = t.shareFetchedLocked(x)
	case *kmsg.ShareAcknowledgeRequest:
		e = t.acknowledgedLocked(x)
	case *kmsg.OffsetCommitRequest:
		e = t.committedLocked(x, body)
	case *kmsg.TxnOffsetCommitRequest:
		e = t.committedInTxnLocked(x, body)
	case *kmsg.EndTxnRequest:
		e = t.endedTxnLocked(x, body)
	case *kmsg.InitProducerIDRequest:
		if resp, ok := x.reply.Result.(*kmsg.InitProducerIDResponse); ok && resp.ErrorCode == 0 && body.TransactionalID != nil {
			t.setTxnLocked(x, *body.TransactionalID, Ended)
		}
	default:
		e = t.groupRequestLocked(x)
	}
	if len(x.reply.Fired) > 0 {
		e.Fault = x.reply.Fired[0].Rule
		e.Kind, e.Text = cmp.Or(e.Kind, Request), cmp.Or(e.Text, kmsg.NameForKey(x.req.Body.Key()))
	}
	if e.Kind != "" {
		e.Request, e.Response = result(x), response(x)
		t.addLocked(x.arrived, e)
	}
}

func result(x *exchange) Delivery {
	if x.reply.Result == nil {
		return NotDelivered
	}
	return Delivered
}

func response(x *exchange) Delivery {
	switch {
	case x.reply.Action == wire.NoResponse:
		return ""
	case x.reply.Response == nil || x.req.Conn.DropsResponses():
		return NotDelivered
	}
	return Delivered
}

func (t *Trace) touchLocked(topic string) {
	state := t.state.Topics[topic]
	state.Active = time.Now()
	put(t.state.Topics, topic, state)
}

func (t *Trace) producedLocked(x *exchange, req *kmsg.ProduceRequest) Event {
	records, first := map[string]int{}, map[string]int{}
	for i := range x.req.Batches {
		b := &x.req.Batches[i]
		if records[b.Topic] += int(b.Header.NumRecords); b.Attempt == 1 {
			first[b.Topic] += int(b.Header.NumRecords)
		}
	}
	var texts []string
	for _, name := range slices.Sorted(maps.Keys(records)) {
		topic := t.state.Topics[name]
		topic.Produces, topic.Records, topic.Active = topic.Produces+min(1, first[name]), topic.Records+first[name], time.Now()
		put(t.state.Topics, name, topic)
		texts = append(texts, fmt.Sprintf("%s to %s", text.Plural(records[name], "record"), name))
	}
	if resp, ok := x.reply.Result.(*kmsg.ProduceResponse); ok {
		t.storedLocked(resp)
		if req.TransactionID != nil {
			t.setTxnLocked(x, *req.TransactionID, Open)
		}
	}
	e := Event{Kind: Written, Text: "Produce " + strings.Join(texts, ", ")}
	if resp, ok := x.reply.Response.(*kmsg.ProduceResponse); ok {
		for i := range resp.Topics {
			for _, p := range resp.Topics[i].Partitions {
				e.setError(p.ErrorCode)
			}
		}
	}
	return e
}

func (t *Trace) storedLocked(resp *kmsg.ProduceResponse) {
	for i := range resp.Topics {
		name := resp.Topics[i].Topic
		for _, p := range resp.Topics[i].Partitions {
			topic, known := t.state.Topics[name]
			if start, ok := topic.Starts[p.Partition]; known && p.ErrorCode == 0 && p.BaseOffset >= 0 && (!ok || p.BaseOffset < start) {
				starts := map[int32]int64{}
				maps.Copy(starts, topic.Starts)
				starts[p.Partition], topic.Starts = p.BaseOffset, starts
				t.state.Topics[name] = topic
			}
		}
	}
}

func (e *Event) setError(code int16) {
	if code != 0 && e.Error == "" {
		e.Error = kerr.TypedErrorForCode(code).Message
	}
}

// groupRequestLocked records the requests of all group protocols.
func (t *Trace) groupRequestLocked(x *exchange) Event {
	switch resp := x.reply.Result.(type) {
	case *kmsg.JoinGroupResponse:
		req := x.req.Body.(*kmsg.JoinGroupRequest)
		t.addMemberLocked(x, req.Group, resp.MemberID, req.InstanceID != nil)
	case *kmsg.SyncGroupResponse:
		if t.state.Active = time.Now(); resp.ErrorCode == 0 {
			return Event{Kind: Joined, Text: "joins group " + x.req.Body.(*kmsg.SyncGroupRequest).Group}
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		return t.shareHeartbeatLocked(x, x.req.Body.(*kmsg.ShareGroupHeartbeatRequest), resp)
	case *kmsg.StreamsGroupHeartbeatResponse:
		return t.streamsHeartbeatLocked(x, x.req.Body.(*kmsg.StreamsGroupHeartbeatRequest), resp)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		req := x.req.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
		if req.MemberEpoch == 0 && resp.MemberID != nil {
			t.addMemberLocked(x, req.Group, *resp.MemberID, req.InstanceID != nil)
		}
		if resp.Assignment != nil && len(resp.Assignment.Topics) > 0 && resp.MemberEpoch != req.MemberEpoch {
			t.state.Active = time.Now()
			return Event{Kind: Joined, Text: "joins group " + req.Group}
		}
	}
	return Event{}
}

func (t *Trace) streamsHeartbeatLocked(x *exchange, req *kmsg.StreamsGroupHeartbeatRequest, resp *kmsg.StreamsGroupHeartbeatResponse) Event {
	if req.MemberEpoch == 0 && resp.ErrorCode == 0 {
		t.addMemberLocked(x, req.Group, req.MemberID, req.InstanceID != nil)
	}
	if resp.ActiveTasks == nil {
		return Event{}
	}
	if t.state.Active = time.Now(); len(resp.ActiveTasks) == 0 {
		return Event{}
	}
	return Event{Kind: Joined, Text: "joins group " + req.Group}
}

func (t *Trace) addMemberLocked(x *exchange, group, id string, static bool) {
	ids := t.state.Members[group]
	if t.isCurrentLocked(x.req) && id != "" && !static && !slices.Contains(ids, id) && len(ids) < maxTracked {
		ids = append(slices.Clip(ids), id)
	}
	put(t.state.Members, group, ids)
}
