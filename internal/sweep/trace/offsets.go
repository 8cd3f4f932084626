package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (t *Trace) fetchingLocked(req *kmsg.FetchRequest) {
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			tp := wire.TopicPartition{Topic: req.Topics[i].Topic, Partition: p.Partition}
			in := t.state.Inputs[tp]
			if !in.Fetching {
				in.Fetching, in.First = true, p.FetchOffset
				t.touchLocked(tp.Topic)
			}
			in.First, in.Fetched = min(in.First, p.FetchOffset), max(in.Fetched, p.FetchOffset)
			put(t.state.Inputs, tp, in)
		}
	}
}

func (t *Trace) fetchedLocked(x *exchange, req *kmsg.FetchRequest) Event {
	resp, ok := x.reply.Response.(*kmsg.FetchResponse)
	if !ok || !t.isCurrentLocked(x.req) || x.req.Conn.DropsResponses() {
		return Event{}
	}
	var texts []string
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			p := &resp.Topics[i].Partitions[j]
			if len(p.RecordBatches) == 0 {
				continue
			}
			tp, first := requested(req, &resp.Topics[i], p.Partition)
			if r := (Range{first, endOf(p.RecordBatches)}); tp.Topic != "" && r.End > r.First {
				t.deliveredLocked(tp, r)
				texts = append(texts, fmt.Sprintf("%s %s", tp, r))
			}
		}
	}
	if texts == nil {
		return Event{}
	}
	return Event{Kind: Fetched, Text: "Fetch " + list(texts)}
}

// String returns the range as people read it, such as: offsets 4 to 7.
func (r Range) String() string {
	if r.End == r.First+1 {
		return fmt.Sprint("offset ", r.First)
	}
	return fmt.Sprintf("offsets %d to %d", r.First, r.End-1)
}

// requested returns the partition of a Fetch response, which may have only the id of its topic, and its fetch offset.
func requested(req *kmsg.FetchRequest, topic *kmsg.FetchResponseTopic, partition int32) (wire.TopicPartition, int64) {
	for i := range req.Topics {
		t := &req.Topics[i]
		if t.Topic != topic.Topic && (t.TopicID == [16]byte{} || t.TopicID != topic.TopicID) {
			continue
		}
		if j := slices.IndexFunc(t.Partitions, func(p kmsg.FetchRequestTopicPartition) bool { return p.Partition == partition }); j >= 0 {
			return wire.TopicPartition{Topic: t.Topic, Partition: partition}, t.Partitions[j].FetchOffset
		}
	}
	return wire.TopicPartition{}, 0
}

// endOf returns the offset after the last whole batch. A large response has further batches in other memory; then the
// next Fetch request shows how far the client has come.
func endOf(raw []byte) (end int64) {
	var b kmsg.RecordBatch
	for len(raw) > 0 && b.ReadFrom(raw) == nil && b.Length > 0 {
		end, raw = b.FirstOffset+int64(b.LastOffsetDelta)+1, raw[recordbatch.PrefixSize+int(b.Length):]
	}
	return end
}

// maxRanges is the number of separate ranges that Input.Delivered has. Later ones extend the last.
const maxRanges = 64

func (t *Trace) deliveredLocked(tp wire.TopicPartition, r Range) {
	in := t.state.Inputs[tp]
	in.Repeated = in.Repeated || in.WasDelivered(r.First)
	in.Fetched, in.Delivered = max(in.Fetched, r.End), slices.Clone(in.Delivered)
	// One process reads without gaps, unless it seeks.
	if n := len(in.Delivered); n == maxRanges || n > 0 && in.Delivered[n-1].End >= in.First && in.Delivered[n-1].First <= r.First {
		in.Delivered[n-1].End = max(in.Delivered[n-1].End, r.End)
	} else {
		in.Delivered = append(in.Delivered, r)
	}
	put(t.state.Inputs, tp, in)
	t.touchLocked(tp.Topic)
}

func (t *Trace) committedLocked(x *exchange, req *kmsg.OffsetCommitRequest) Event {
	offsets := map[wire.TopicPartition]int64{}
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			offsets[wire.TopicPartition{Topic: req.Topics[i].Topic, Partition: p.Partition}] = p.Offset
		}
	}
	e := Event{Kind: Committed, Text: "OffsetCommit " + offsetsText(offsets)}
	e.setError(commitError(x.reply.Response))
	if x.reply.Result != nil && commitError(x.reply.Result) == 0 && !t.commitLocked(offsets) && len(x.reply.Fired) == 0 {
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
func (t *Trace) commitLocked(offsets map[wire.TopicPartition]int64) (advanced bool) {
	for tp, offset := range offsets {
		if in := t.state.Inputs[tp]; offset > in.Committed {
			in.Committed, advanced = offset, true
			put(t.state.Inputs, tp, in)
			t.touchLocked(tp.Topic)
		}
	}
	return advanced
}

func (t *Trace) committedInTxnLocked(x *exchange, req *kmsg.TxnOffsetCommitRequest) Event {
	offsets := map[wire.TopicPartition]int64{}
	for i := range req.Topics {
		for _, p := range req.Topics[i].Partitions {
			offsets[wire.TopicPartition{Topic: req.Topics[i].Topic, Partition: p.Partition}] = p.Offset
		}
	}
	e := Event{Kind: Committed, Text: "TxnOffsetCommit " + offsetsText(offsets)}
	if x.reply.Result != nil {
		t.setTxnLocked(x, req.TransactionalID, Open)
		if earlier := t.pending[req.TransactionalID]; earlier != nil {
			maps.Copy(earlier, offsets)
		} else {
			put(t.pending, req.TransactionalID, offsets)
		}
	}
	return e
}

func (t *Trace) endedTxnLocked(x *exchange, req *kmsg.EndTxnRequest) Event {
	e := Event{Kind: Committed, Text: "EndTxn abort"}
	if req.Commit {
		e.Text = "EndTxn commit"
	}
	if resp, ok := x.reply.Response.(*kmsg.EndTxnResponse); ok {
		e.setError(resp.ErrorCode)
	}
	if resp, ok := x.reply.Result.(*kmsg.EndTxnResponse); ok && resp.ErrorCode == 0 {
		if req.Commit {
			t.commitLocked(t.pending[req.TransactionalID])
		}
		t.setTxnLocked(x, req.TransactionalID, Ended)
	}
	return e
}

func (t *Trace) setTxnLocked(x *exchange, id string, state Transaction) {
	if state == Open && !t.isCurrentLocked(x.req) {
		state = Abandoned
	}
	if state == Ended {
		delete(t.pending, id)
	}
	if _, known := t.state.Transactions[id]; !known {
		t.state.Active = time.Now()
	}
	put(t.state.Transactions, id, state)
}

func offsetsText(offsets map[wire.TopicPartition]int64) string {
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
