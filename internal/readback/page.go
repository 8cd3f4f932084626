package readback

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// pageBytes is the size of the batches that are read to find the records of a page, and again to find their markers.
	pageBytes = 32 << 20

	// windowBytes is the size of the batches that are read at once.
	windowBytes = 1 << 20

	// maxMerged is the number of records that are read to find the newest ones of several partitions.
	maxMerged = 2000
)

// A PageQuery selects the records of a page.
type PageQuery struct {
	From, Before int64 // the records have offsets in [From, Before)
	Last         bool  // the page has the last of them, and not the first
	Limit        int   // the number of records, at least 1

	// Matches makes the page a search, which may read the whole topic. It may be nil.
	Matches func(Record) bool
}

// A Page is a number of records. Markers and the gaps of a compacted topic do not count.
type Page struct {
	Records    []PageRecord `json:"records"`
	Earlier    *int64       `json:"earlier,omitempty"`    // Before of the previous page; nil at the start, and for several partitions
	Later      *int64       `json:"later,omitempty"`      // From of the next page; nil at the end, and for several partitions
	Incomplete bool         `json:"incomplete,omitempty"` // pageBytes were read before the page was full
}

// A PageRecord is a record with the state of its transaction.
type PageRecord struct {
	Record
	Txn      TxnState `json:"transaction,omitempty"`
	HeldBack bool     `json:"held_back,omitempty"` // only an earlier open transaction hides it from read_committed

	producerID int64
}

// Page reads a page of t.Partitions, sorted by partition and offset. The last records of several partitions are
// sorted by time.
func (t *Topic) Page(ctx context.Context, q PageQuery) (Page, error) {
	if len(t.Partitions) == 1 {
		return t.partitionPage(ctx, t.Partitions[0], q, pageBytes)
	}
	var all Page
	for _, partition := range t.Partitions {
		part := q
		if q.Last {
			part.Limit = max(1, min(q.Limit, maxMerged/len(t.Partitions)))
		} else {
			part.Limit -= len(all.Records)
		}
		if part.Limit == 0 {
			break
		}
		page, err := t.partitionPage(ctx, partition, part, pageBytes/len(t.Partitions))
		if err != nil {
			return Page{}, err
		}
		all.Records = append(all.Records, page.Records...)
		all.Incomplete = all.Incomplete || page.Incomplete
	}
	if q.Last {
		slices.SortStableFunc(all.Records, func(a, b PageRecord) int {
			return cmp.Or(a.Timestamp.Compare(b.Timestamp), cmp.Compare(a.Offset, b.Offset))
		})
		all.Records = lastOf(all.Records, q.Limit)
	}
	return all, nil
}

func lastOf(records []PageRecord, n int) []PageRecord { return records[max(0, len(records)-n):] }

// A pager reads one page of one partition.
type pager struct {
	PageQuery // with offsets that the partition has
	topic     *Topic
	partition int32
	offsets   Offsets
	budget    int // bytes that may still be read
}

// errStop ends a scan early.
var errStop = errors.New("enough is read")

func (t *Topic) partitionPage(ctx context.Context, partition int32, q PageQuery, budget int) (page Page, err error) {
	p := &pager{PageQuery: q, topic: t, partition: partition, budget: budget}
	if q.Matches != nil {
		p.budget = math.MaxInt
	}
	if p.offsets, err = t.Offsets(ctx, partition); err != nil {
		return page, err
	}
	end := p.offsets.End
	if t.Committed {
		end = p.offsets.Stable
	}
	p.From, p.Before = max(q.From, p.offsets.Start), min(q.Before, end)
	if q.Last {
		page, err = p.readLast(ctx)
	} else {
		page, err = p.readFirst(ctx)
	}
	if err != nil {
		return page, err
	}
	if page.Earlier == nil && p.From > p.offsets.Start {
		page.Earlier = &p.From
	}
	if page.Later == nil && p.Before < end {
		page.Later = &p.Before
	}
	p.budget = max(budget, windowBytes)
	err = p.decideTxns(ctx, page.Records)
	for i := range page.Records {
		r := &page.Records[i]
		r.HeldBack = r.Offset >= p.offsets.Stable && (r.Txn == NoTxn || r.Txn == TxnCommitted)
	}
	return page, err
}

// readFirst reads the first records.
func (p *pager) readFirst(ctx context.Context) (page Page, err error) {
	err = p.scan(ctx, p.From, p.Before, func(b *kmsg.RecordBatch, raw []byte, state TxnState) error {
		if p.budget+len(raw) <= 0 { // a page reads at least one batch, however large
			page.Later, page.Incomplete = &b.FirstOffset, len(page.Records) < p.Limit
			return errStop
		}
		if !p.shows(b, state) {
			return nil
		}
		return p.eachRecord(pageBatch{raw, b.ProducerID, state}, func(r PageRecord) error {
			if len(page.Records) == p.Limit {
				page.Later = &r.Offset
				return errStop
			}
			page.Records = append(page.Records, r)
			return nil
		})
	})
	if errors.Is(err, errStop) {
		err = nil
	}
	return page, err
}

// readLast reads the last records. A log can only be read forwards, so it reads windows of offsets, from the end to the
// start. The windows grow to cross a gap in few steps, and shrink where they have more than windowBytes.
func (p *pager) readLast(ctx context.Context) (page Page, err error) {
	wanted := p.Limit + 1 // one more shows whether there is an earlier page
	to, width := p.Before, int64(wanted)
	for to > p.From && len(page.Records) < wanted {
		if p.budget <= 0 && to < p.Before { // a page reads at least one window
			page.Earlier, page.Incomplete = &to, len(page.Records) < p.Limit
			return page, nil
		}
		width = min(width, to-p.From)
		batches, start, err := p.readWindow(ctx, to-width, to)
		if errors.Is(err, errStop) {
			width = max(1, width/2)
			continue
		}
		if err != nil {
			return page, err
		}
		if page.Records, err = p.prepend(batches, page.Records, wanted); err != nil {
			return page, err
		}
		to, width = start, 2*width
	}
	if len(page.Records) == wanted {
		page.Records = page.Records[1:]
		page.Earlier = &page.Records[0].Offset
	}
	return page, nil
}

// A pageBatch is a batch whose records a page shows.
type pageBatch struct {
	raw        []byte
	producerID int64
	state      TxnState
}

// readWindow returns the batches with offsets in [from, to). start is from, or the base offset of a batch that begins
// earlier. The error is errStop if there are several batches with more than windowBytes.
func (p *pager) readWindow(ctx context.Context, from, to int64) (batches []pageBatch, start int64, err error) {
	start, size := from, 0
	err = p.scan(ctx, from, to, func(b *kmsg.RecordBatch, raw []byte, state TxnState) error {
		if size > windowBytes {
			return errStop
		}
		start, size = min(start, b.FirstOffset), size+len(raw)
		if p.shows(b, state) {
			batches = append(batches, pageBatch{bytes.Clone(raw), b.ProducerID, state})
		}
		return nil
	})
	return batches, start, err
}

// prepend puts the last records of batches before later, until there are n records.
func (p *pager) prepend(batches []pageBatch, later []PageRecord, n int) ([]PageRecord, error) {
	for _, b := range slices.Backward(batches) {
		if len(later) == n {
			break
		}
		var records []PageRecord
		err := p.eachRecord(b, func(r PageRecord) error {
			records = lastOf(append(records, r), n-len(later))
			return nil
		})
		if err != nil {
			return nil, err
		}
		later = append(records, later...)
	}
	return later, nil
}

// shows reports whether the page may have records of a batch.
func (p *pager) shows(b *kmsg.RecordBatch, state TxnState) bool {
	if recordbatch.IsControl(b.Attributes) {
		return false
	}
	return state != TxnAborted || !p.topic.Committed
}

// eachRecord calls yield with a copy of each record of a batch that the query selects.
func (p *pager) eachRecord(b pageBatch, yield func(PageRecord) error) error {
	return recordbatch.Each(b.raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error {
		if r.Offset < p.From || r.Offset >= p.Before {
			return nil
		}
		record := newRecord(p.partition, &r)
		if p.Matches != nil && !p.Matches(record) {
			return nil
		}
		record.ownBytes()
		return yield(PageRecord{Record: record, Txn: b.state, producerID: b.producerID})
	})
}
