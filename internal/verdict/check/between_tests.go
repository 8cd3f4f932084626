package check

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// This file is about a client that outlives a test. The history of the test may end before a retry, and that of the next test may begin with it.

// maxUnconfirmed is the number of records that StillUnconfirmed returns. It forgets the oldest.
const maxUnconfirmed = 10_000

// A sameRecord is what a client's retry has in common with its first attempt. The topic has no generation, because a reset changes that.
type sameRecord struct {
	topic, client string
	hash          uint64
	time          int64
}

func sameRecordOf(d *facts.Delivery, r *facts.Record) sameRecord {
	return sameRecord{d.Topic.Name, d.Client, r.Hash, r.Time}
}

// StillUnconfirmed returns History.Unconfirmed for the history that follows h.
func StillUnconfirmed(h *facts.History) (all []facts.Delivery) {
	open := map[sameRecord]facts.Delivery{}
	for _, b := range batchesOf(h.Unconfirmed, h.Deliveries) {
		isAtRisk := mayBeStoredAgain(b)
		if !isAtRisk && len(open) == 0 {
			continue
		}
		for i := range b.Records {
			same := sameRecordOf(b.Delivery, &b.Records[i])
			if b.Response == facts.Success {
				delete(open, same)
			} else if isAtRisk {
				open[same] = oneRecordOf(b.Delivery, i)
			}
		}
	}
	for _, d := range open {
		all = append(all, d)
	}
	slices.SortFunc(all, func(a, b facts.Delivery) int {
		return cmp.Or(a.Compare(&b.Exchange), cmp.Compare(a.Offset, b.Offset))
	})
	return all[max(0, len(all)-maxUnconfirmed):]
}

// mayBeStoredAgain reports whether a fault may make a client repeat a batch that is stored.
func mayBeStoredAgain(b *batch) bool {
	switch {
	case b.Rule == "", b.Offset < 0:
		return false
	case b.TxnID != "":
		return false // a transaction is idempotent, and judged as a whole
	}
	return b.Response != facts.NotRequested
}

func oneRecordOf(d *facts.Delivery, i int) facts.Delivery {
	one := *d
	one.Offset, one.Count, one.Records = d.Offset+int64(i), 1, []facts.Record{d.Records[i]}
	return one
}

// RetriedLate returns the records of h.Unconfirmed that a shared rule has hit, and that arrived again with their old timestamps.
// An equal record with another timestamp is a new one: the test before has waited for a retry in vain.
func (s Sharing) RetriedLate(h *facts.History) (earlier []facts.Delivery) {
	open := map[sameRecord]facts.Delivery{}
	for _, d := range h.Unconfirmed {
		if s.Has(d.Rule) {
			open[sameRecordOf(&d, &d.Records[0])] = d
		}
	}
	for n := 0; n < len(h.Deliveries) && len(open) > 0; n++ {
		retry := &h.Deliveries[n]
		for i := range retry.Records {
			same := sameRecordOf(retry, &retry.Records[i])
			if d, isOpen := open[same]; isOpen {
				d.Topic = retry.Topic
				earlier = append(earlier, d)
				delete(open, same)
			}
		}
	}
	return earlier
}

// WithEarlier returns the deliveries that a test answers for, given the result of RetriedLate. A retry without idempotence is a second
// copy, so the first one is added. One that the broker has recognized is removed, or it could pass for the repeat of an equal record.
func WithEarlier(deliveries, earlier []facts.Delivery) (all []facts.Delivery) {
	if len(earlier) == 0 {
		return deliveries
	}
	isRetried := map[facts.Place]bool{}
	for _, d := range earlier {
		if d.ID < 0 {
			all = append(all, d)
		} else {
			isRetried[facts.Place{Partition: d.Partition, Offset: d.Offset}] = true
		}
	}
	for _, d := range deliveries {
		if !d.Recognized || !isRetried[facts.Place{Partition: d.Partition, Offset: d.Offset}] {
			all = append(all, d)
		}
	}
	return all
}

// WithoutLateHits returns the deliveries of h without the batches that nobody has waited for: a shared rule has hit them after the verdict
// was asked for, and their client, whose connection is open, has had no result yet. A producer that never stops always has such a batch.
func (s Sharing) WithoutLateHits(h *facts.History, isOpen map[int64]bool) []facts.Delivery {
	if h.Asked.IsZero() {
		return h.Deliveries
	}
	isLate := map[*facts.Delivery]bool{}
	for _, attempts := range s.attemptsOfHits(batchesOf(h.Deliveries)) {
		first, last := attempts[0], attempts[len(attempts)-1]
		mayRetry := last.Lost() || isOpen[last.Connection]
		if first.Arrived.After(h.Asked) && !hasResult(last) && mayRetry {
			for _, b := range attempts {
				isLate[b.Delivery] = true
			}
		}
	}
	if len(isLate) == 0 {
		return h.Deliveries
	}
	var kept []facts.Delivery
	for i := range h.Deliveries {
		if !isLate[&h.Deliveries[i]] {
			kept = append(kept, h.Deliveries[i])
		}
	}
	return kept
}
