package readback

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A TxnState is what became of the transaction of a record.
type TxnState string

// The states of a record.
const (
	NoTxn        TxnState = ""
	TxnCommitted TxnState = "committed"
	TxnAborted   TxnState = "aborted"
	TxnOpen      TxnState = "open"
	TxnUnknown   TxnState = "unknown" // its marker was not read
)

// Offsets are the bounds of a partition.
type Offsets struct {
	Start  int64 `json:"log_start_offset"`
	Stable int64 `json:"last_stable_offset"`
	End    int64 `json:"high_watermark"`
}

// isolated returns the topic with another isolation level.
func (t *Topic) isolated(committed bool) *Topic {
	other := *t
	other.Committed = committed
	return &other
}

// Offsets returns the bounds of a partition for both isolation levels.
func (t *Topic) Offsets(ctx context.Context, partition int32) (o Offsets, err error) {
	// End is read first. Otherwise a record that arrives in between would look like an open transaction.
	if o.End, err = t.isolated(false).listOffset(ctx, partition, latest); err != nil {
		return o, err
	}
	o.Start, o.Stable, err = t.isolated(true).Bounds(ctx, partition)
	o.End = max(o.End, o.Start)
	o.Stable = min(o.Stable, o.End)
	return o, err
}

// An OpenTxn is a transaction that has records in a partition, and no marker yet.
type OpenTxn struct {
	ProducerID  int64 `json:"producer_id"`
	FirstOffset int64 `json:"first_offset"`
}

// OpenTxns returns the open transactions of a partition, sorted by offset. It returns none if the cluster rejects
// DescribeProducers, as Kafka before 2.8 does.
func (t *Topic) OpenTxns(ctx context.Context, partition int32) (all []OpenTxn) {
	req := kmsg.NewPtrDescribeProducersRequest()
	req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: t.Name, Partitions: []int32{partition}}}
	resp, ok := t.ask(ctx, req).(*kmsg.DescribeProducersResponse)
	if !ok || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil
	}
	for _, p := range resp.Topics[0].Partitions[0].ActiveProducers {
		if p.CurrentTxnStartOffset >= 0 {
			all = append(all, OpenTxn{p.ProducerID, p.CurrentTxnStartOffset})
		}
	}
	slices.SortFunc(all, func(a, b OpenTxn) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	return all
}

// scan calls yield for each batch with offsets in [from, to). From the last stable offset on, a transactional batch is
// TxnUnknown, because a Fetch response lists only the aborted transactions before it.
func (p *pager) scan(ctx context.Context, from, to int64, yield func(b *kmsg.RecordBatch, raw []byte, state TxnState) error) error {
	for _, part := range []struct {
		from, to int64
		state    TxnState // of a transactional batch that is not listed as aborted
	}{
		{from, min(to, p.offsets.Stable), TxnCommitted},
		{max(from, p.offsets.Stable), to, TxnUnknown},
	} {
		log := p.topic.isolated(part.state == TxnCommitted)
		err := log.fetchBatches(ctx, p.partition, part.from, part.to, windowBytes, func(b *kmsg.RecordBatch, raw []byte, aborted bool) error {
			if b.FirstOffset >= part.to {
				return nil // compaction has removed the offsets before it
			}
			p.budget -= len(raw)
			switch {
			case aborted:
				return yield(b, raw, TxnAborted)
			case recordbatch.IsTransactional(b.Attributes):
				return yield(b, raw, part.state)
			}
			return yield(b, raw, NoTxn)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// decideTxns sets the state of the records that scan has left unknown. The records are sorted by offset.
func (p *pager) decideTxns(ctx context.Context, records []PageRecord) error {
	first := slices.IndexFunc(records, func(r PageRecord) bool { return r.Txn == TxnUnknown })
	if first < 0 {
		return nil
	}
	open := p.topic.OpenTxns(ctx, p.partition)
	waiting := map[int64][]*PageRecord{} // for a marker, by producer id
	for i := range records {
		r := &records[i]
		if r.Txn != TxnUnknown {
			continue
		}
		if slices.ContainsFunc(open, func(t OpenTxn) bool { return t.ProducerID == r.producerID && t.FirstOffset <= r.Offset }) {
			r.Txn = TxnOpen
			continue
		}
		waiting[r.producerID] = append(waiting[r.producerID], r)
	}
	return p.readMarkers(ctx, records[first].Offset, waiting)
}

// readMarkers gives each waiting record the state of its producer's next marker, if the budget reaches that far.
func (p *pager) readMarkers(ctx context.Context, from int64, waiting map[int64][]*PageRecord) error {
	err := p.scan(ctx, from, p.offsets.End, func(b *kmsg.RecordBatch, raw []byte, _ TxnState) error {
		if len(waiting) == 0 || p.budget <= 0 {
			return errStop
		}
		if !recordbatch.IsControl(b.Attributes) {
			return nil
		}
		state := TxnAborted
		if recordbatch.IsCommit(raw) {
			state = TxnCommitted
		}
		rest := waiting[b.ProducerID]
		for len(rest) > 0 && rest[0].Offset < b.FirstOffset {
			rest[0].Txn, rest = state, rest[1:]
		}
		waiting[b.ProducerID] = rest
		if len(rest) == 0 {
			delete(waiting, b.ProducerID)
		}
		return nil
	})
	if errors.Is(err, errStop) {
		return nil
	}
	for _, records := range waiting { // the log has no marker for them
		for _, r := range records {
			r.Txn = TxnOpen
		}
	}
	return err
}
