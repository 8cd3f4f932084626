package trace

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An exchange is a request with its reply.
type exchange struct {
	req     *wire.Request
	life    int // an index of State.Lives
	arrived time.Time
	reply   wire.Reply
	act     Act                // what the functions that read the reply have found
	carried map[string]Carries // by the batches of each topic
}

// waitingLocked returns the counter of requests in flight that a request belongs to, or nil.
func (t *Trace) waitingLocked(x *exchange) *int {
	switch count.KeyOf(x.req) {
	case kmsg.ShareAcknowledge, kmsg.Produce, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn:
		return &t.state.Lives[x.life].InFlight
	case kmsg.JoinGroup, kmsg.SyncGroup:
		return &t.state.Lives[x.life].Joining
	}
	return nil
}

func (t *Trace) beginLocked(x *exchange) {
	req, l := x.req, &t.state.Lives[x.life]
	if n := t.waitingLocked(x); n != nil {
		*n++
	}
	if txnOfCommit(req) != "" {
		t.txnCommits = append(t.txnCommits, x)
	}
	conn := t.useConnLocked(x)
	if l.Ended {
		if !conn.isBystander {
			t.afterEndLocked(x)
		}
		return
	}
	l.Connected = true
	t.recognizeLocked(x)
	if fetch, ok := req.Body.(*kmsg.FetchRequest); ok { // now, because the response may take seconds
		l.FetchWait = max(l.FetchWait, time.Duration(fetch.MaxWaitMillis)*time.Millisecond)
		for tp, offset := range wire.FetchOffsets(fetch) {
			t.fetchingLocked(l, Partition(tp), offset)
		}
	}
}

func (t *Trace) endLocked(x *exchange) {
	if n := t.waitingLocked(x); n != nil {
		*n--
		if response(x) == Delivered {
			t.countResponseLocked(x)
		}
	}
	t.txnCommits = slices.DeleteFunc(t.txnCommits, func(other *exchange) bool { return other == x })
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
		e = t.committedLocked(x)
	case *kmsg.TxnOffsetCommitRequest:
		e = t.committedInTxnLocked(x, body)
	case *kmsg.CreateTopicsRequest:
		t.createdLocked(x, body)
	case *kmsg.OffsetFetchRequest:
		t.askedLocked(body)
		t.unstableLocked(x, body)
		e = t.expiredLocked(x, body)
		e.setError(offsetFetchError(x.reply.Response))
	case *kmsg.EndTxnRequest:
		e = t.endedTxnLocked(x, body)
	case *kmsg.InitProducerIDRequest:
		if resp, ok := x.reply.Result.(*kmsg.InitProducerIDResponse); ok && resp.ErrorCode == 0 && body.TransactionalID != nil {
			t.setTxnLocked(x.life, *body.TransactionalID, false)
		}
	case *kmsg.MetadataRequest:
		t.describedLocked(x)
	default:
		e = t.groupRequestLocked(x)
	}
	if len(x.reply.Fired) > 0 {
		e.Fault = x.reply.Fired[0].Rule
		e.Kind, e.Text = cmp.Or(e.Kind, Request), cmp.Or(e.Text, kmsg.NameForKey(x.req.Body.Key()))
	}
	if e.Kind != "" {
		e.Request, e.Response, e.Instance = result(x), response(x), t.state.Lives[x.life].Instance
		t.recordLocked(x.arrived, e, x.acts()...)
	} else {
		t.keepErrorsLocked(x)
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
		topic.Client, topic.Software = cmp.Or(topic.Client, x.req.Client), cmp.Or(topic.Software, x.req.Software)
		topic.HasIDs = topic.HasIDs || len(x.req.Batches) > 0 && x.req.Batches[0].Header.ProducerID >= 0
		put(t.state.Topics, name, topic)
		texts = append(texts, fmt.Sprintf("%s to %s", text.Plural(records[name], "record"), name))
	}
	if resp, ok := x.reply.Result.(*kmsg.ProduceResponse); ok {
		t.storedLocked(x.req, resp)
		if req.TransactionID != nil {
			t.setTxnLocked(x.life, *req.TransactionID, true)
		}
	}
	e := Event{Kind: Written, Text: "Produce " + strings.Join(texts, ", ")}
	if req.Acks == 0 {
		e.Text += " (acks=0)"
	}
	if resp, ok := x.reply.Response.(*kmsg.ProduceResponse); ok {
		for i := range resp.Topics {
			for _, p := range resp.Topics[i].Partitions {
				e.setError(p.ErrorCode)
			}
		}
	}
	if e.Error != "" || response(x) == NotDelivered {
		t.state.Failures = add(t.state.Failures, Failure{x.life, t.events.seconds(time.Now()), e.Error != ""})
	}
	return e
}

// createdLocked also counts a topic that exists, because the run may have created it when the program looked for it.
func (t *Trace) createdLocked(x *exchange, req *kmsg.CreateTopicsRequest) {
	resp, ok := x.reply.Result.(*kmsg.CreateTopicsResponse)
	if !ok || req.ValidateOnly {
		return
	}
	exists := map[string]bool{}
	for _, topic := range resp.Topics {
		exists[topic.Topic] = topic.ErrorCode == 0 || topic.ErrorCode == kerr.TopicAlreadyExists.Code
	}
	if t.state.Created == nil {
		t.state.Created = map[string]int{}
	}
	for _, topic := range req.Topics {
		if exists[topic.Topic] {
			put(t.state.Created, topic.Topic, max(int(topic.NumPartitions), len(topic.ReplicaAssignment)))
		}
	}
}

// describedLocked records which topics of a Metadata response do not exist.
func (t *Trace) describedLocked(x *exchange) {
	resp, ok := x.reply.Result.(*kmsg.MetadataResponse)
	if !ok {
		return
	}
	for i := range resp.Topics {
		switch topic := &resp.Topics[i]; {
		case topic.Topic == nil:
		case topic.ErrorCode == kerr.UnknownTopicOrPartition.Code:
			put(t.state.Unknown, *topic.Topic, true)
			t.state.HadUnknown = true
		default:
			delete(t.state.Unknown, *topic.Topic)
		}
	}
}

func (t *Trace) storedLocked(req *wire.Request, resp *kmsg.ProduceResponse) {
	sizes := map[Partition]int64{}
	for i := range req.Batches {
		b := &req.Batches[i]
		sizes[Partition{Topic: b.Topic, Partition: b.Partition}] += int64(b.Header.NumRecords)
	}
	for i := range resp.Topics {
		name := resp.Topics[i].Topic
		for _, p := range resp.Topics[i].Partitions {
			topic, known := t.state.Topics[name]
			if !known || p.ErrorCode != 0 || p.BaseOffset < 0 {
				continue
			}
			tp := Partition{Topic: name, Partition: p.Partition}
			put(t.state.Written, tp, max(t.state.Written[tp], p.BaseOffset+sizes[tp]))
			if start, ok := topic.Starts[p.Partition]; !ok || p.BaseOffset < start {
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
