package check

import (
	"slices"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// This file decides how much a program has seen of the faults that a suite shares between its tests. A hit on a batch is one of these:
//
//   - cured: an idempotent producer has got an acknowledgement for the same batch within AppTimeout, or the error that the broker
//     has for it in any case. It counts as no fault. So does a hit in a transaction that the program aborts within that time.
//   - a slow retry: the records were acknowledged later, or without idempotence. It counts against equal records, and against input
//     that is read again soon after.
//   - a fault like any other: the rule delays, or the records were never acknowledged. So is a rule for another API.

// Sharing has the fault rules that a test shares with others.
type Sharing struct {
	Rules []SharedRule
	// IsSuite means that the test was not written for the verdict. Its own faults then count for nothing.
	IsSuite bool
}

// A SharedRule is a fault rule of a suite.
type SharedRule struct {
	Text            string
	Delays          bool // a client may give up although the response comes in the end
	KeepsFromBroker bool // the broker does not handle the requests that it hits
}

// Find returns the shared rules among those of a text such as facts.Exchange.Rule.
func (s Sharing) Find(rules string) (found []SharedRule) {
	for _, r := range s.Rules {
		if rules != "" && facts.NamesRule(rules, r.Text) {
			found = append(found, r)
		}
	}
	return found
}

// Has reports whether Find returns any rule.
func (s Sharing) Has(rules string) bool { return len(s.Find(rules)) > 0 }

// A sameBatch is what the attempts of one batch have in common. Without idempotence that is only its first record.
type sameBatch struct {
	facts.Partition
	facts.Producer
	sequence, records int32
	hash              uint64
}

func sameBatchOf(b *batch) sameBatch {
	same := sameBatch{Partition: b.Partition, Producer: b.Producer, sequence: b.Sequence, records: b.Count}
	if b.ID < 0 && len(b.Records) > 0 {
		same = sameBatch{Partition: facts.Partition{Topic: b.Topic}, Producer: b.Producer, hash: b.Records[0].Hash}
	}
	return same
}

// attemptsOfHits returns the attempts of each batch that a shared rule has hit, from that hit until it has a result.
func (s Sharing) attemptsOfHits(all []*batch) (hits [][]*batch) {
	open := map[sameBatch]int{}
	for _, b := range all {
		same := sameBatchOf(b)
		i, isOpen := open[same]
		if !isOpen && !s.Has(b.Rule) {
			continue
		}
		if !isOpen {
			i, open[same], hits = len(hits), len(hits), append(hits, nil)
		}
		hits[i] = append(hits[i], b)
		if hasResult(b) {
			delete(open, same)
		}
	}
	return hits
}

// CountHits returns the number of batches that a shared rule has hit, and how many of them were sent again after the last hit.
func (s Sharing) CountHits(deliveries []facts.Delivery) (hits, retries int) {
	all := s.attemptsOfHits(batchesOf(deliveries))
	for _, attempts := range all {
		if last := attempts[len(attempts)-1]; !s.Has(last.Rule) {
			retries++
		}
	}
	return len(all), retries
}

// hasResult reports whether the client has no reason to send a batch again.
func hasResult(b *batch) bool { return b.Response == facts.Success || isRejectedForGood(b) }

// isRejectedForGood reports whether the broker itself has given an error that no retry cures, as for a record that is too large.
func isRejectedForGood(b *batch) bool {
	isBehindAnother := b.Code == kerr.OutOfOrderSequenceNumber.Code
	return b.Response == facts.Failure && b.Rule == "" && !b.Retriable() && !isBehindAnother
}

// discountSharedFaults leaves only those faults in the checker's history that the program may have seen.
func (c *checker) discountSharedFaults(all []*batch) {
	sharing := c.truth.Sharing
	if len(sharing.Rules) == 0 && !sharing.IsSuite {
		return
	}
	seen := *c.History
	c.History, seen.FirstFault = &seen, time.Time{}
	for source, at := range seen.FirstFaults {
		isShared := sharing.Has(source.Rule)
		if isShared && !source.AtProduce || !isShared && !sharing.IsSuite {
			c.addFault(facts.Exchange{Arrived: at})
		}
	}
	aborts := abortsIn(c.TxnRequests)
	for _, attempts := range sharing.attemptsOfHits(all) {
		if aborts.endOnPurpose(attempts) {
			c.cure(attempts)
		} else {
			c.discountHit(attempts)
		}
	}
}

func (c *checker) addFault(e facts.Exchange) {
	if c.FirstFault.IsZero() || e.Compare(&c.firstFault) < 0 {
		c.FirstFault, c.firstFault = e.Arrived, e
	}
}

func (c *checker) discountHit(attempts []*batch) {
	first, last := attempts[0], attempts[len(attempts)-1]
	if !c.hasResultAsWithoutRule(attempts) {
		c.addFault(first.Exchange)
		return
	}
	if isIdempotent := first.ID >= 0; !isIdempotent {
		c.slowRetries.add(first, last)
		return
	}
	if last.Responded.Sub(first.Arrived) >= AppTimeout {
		c.slowRetries.add(first, last)
		c.result.HasSlowRetry = true
	}
	c.cure(attempts)
}

// aborts has the requests to abort a transaction, by transactional id and in the order of their arrival.
type aborts map[string][]*facts.Exchange

func abortsIn(requests []facts.TxnRequest) aborts {
	all := aborts{}
	for i := range requests {
		if r := &requests[i]; r.Op == facts.OpAbort {
			all[r.TxnID] = append(all[r.TxnID], &r.Exchange)
		}
	}
	for _, ofOne := range all {
		slices.SortFunc(ofOne, (*facts.Exchange).Compare)
	}
	return all
}

// endOnPurpose reports whether the transaction of a batch was aborted before its client could have passed an error on to the
// program. For example, a test sends a record and rolls back without a flush.
func (a aborts) endOnPurpose(attempts []*batch) bool {
	first := attempts[0]
	if slices.ContainsFunc(attempts, func(b *batch) bool { return !b.Retriable() }) {
		return false
	}
	own := a[first.TxnID]
	next := sort.Search(len(own), func(i int) bool { return own[i].Compare(&first.Exchange) > 0 })
	return next < len(own) && own[next].Arrived.Sub(first.Arrived) < AppTimeout
}

// cure makes the rule the cause of no finding about the records of a hit.
func (c *checker) cure(attempts []*batch) {
	for _, b := range attempts {
		if c.truth.Sharing.Has(b.Rule) {
			plain := *b.Delivery
			plain.Rule = ""
			b.Delivery = &plain
		}
	}
}

// hasResultAsWithoutRule reports whether the client has sent a batch again until it got the response that the rule has replaced.
func (c *checker) hasResultAsWithoutRule(attempts []*batch) bool {
	first, last := attempts[0], attempts[len(attempts)-1]
	if c.truth.Sharing.Has(last.Rule) {
		return false // also with a success, because throttle or pause disturb the client in other ways
	}
	isStored := slices.ContainsFunc(attempts, func(b *batch) bool { return b.Offset >= 0 })
	if last.Response != facts.Success && (isStored || !isRejectedForGood(last)) {
		return false
	}
	for _, b := range attempts {
		if slices.ContainsFunc(c.truth.Sharing.Find(b.Rule), func(r SharedRule) bool { return r.Delays }) {
			return false
		}
		if b.ID >= 0 && !haveSameRecords(first, b) {
			return false // the client has given the sequence numbers to other records
		}
	}
	return true
}

func haveSameRecords(a, b *batch) bool {
	return slices.EqualFunc(a.Records, b.Records, func(x, y facts.Record) bool { return x.Hash == y.Hash })
}

// slowRetries has the hits that were not cured, although their records were acknowledged in the end.
type slowRetries struct {
	hashes map[uint64]bool // of their records
	waits  []wait          // sorted by from
}

// A wait is the time from a hit to the acknowledgement.
type wait struct {
	from  time.Time
	until time.Time // the latest end of this wait and all earlier ones
	rule  string    // of the wait that ends then
}

// add takes the hits in the order of their arrival.
func (s *slowRetries) add(hit, acknowledged *batch) {
	if s.hashes == nil {
		s.hashes = map[uint64]bool{}
	}
	for i := range hit.Records {
		s.hashes[hit.Records[i].Hash] = true
	}
	w := wait{hit.Arrived, acknowledged.Responded, hit.Rule}
	if n := len(s.waits); n > 0 && s.waits[n-1].until.After(w.until) {
		w.until, w.rule = s.waits[n-1].until, s.waits[n-1].rule
	}
	s.waits = append(s.waits, w)
}

// has reports whether a slow retry has a record that equals that of a send.
func (s *slowRetries) has(send *Send) bool { return s.hashes[send.Hash] }

// ruleBetween returns the rule of a retry that was under way at some time between from and to, or "".
func (s *slowRetries) ruleBetween(from, to time.Time) string {
	begun := sort.Search(len(s.waits), func(i int) bool { return s.waits[i].from.After(to) })
	if begun == 0 || s.waits[begun-1].until.Before(from) {
		return ""
	}
	return s.waits[begun-1].rule
}

// provokesReplay reports whether a fault may have made a group read input again at a time.
func (c *checker) provokesReplay(at time.Time) bool {
	return c.faultBefore(at) || c.slowRetries.ruleBetween(at.Add(-2*AppTimeout), at) != ""
}

// findProvoked sets Provoked of all doubts. Outside a suite, any fault counts against all of them.
func (c *checker) findProvoked() {
	isFaulted := !c.FirstFault.IsZero()
	for name, t := range c.result.Topics {
		for kind, d := range t.Doubts {
			switch {
			case isFaulted && !c.truth.Sharing.IsSuite:
				d.Provoked = true
			case kind == DoubtReadAgain:
				d.Provoked = slices.ContainsFunc(c.result.Groups, func(g *Group) bool { return g.Topic == name && g.provoked })
			case kind == DoubtEqual || kind == DoubtReplaced:
				d.Provoked = slices.ContainsFunc(d.Intents, c.mayRepeatAfterFault)
			default:
				d.Provoked = isFaulted
			}
		}
	}
}

// mayRepeatAfterFault reports whether a record was written after a fault, or equals one of a slow retry.
func (c *checker) mayRepeatAfterFault(x Intent) bool {
	last := x.Last()
	return c.slowRetries.has(last) || !c.FirstFault.IsZero() && last.First().Compare(&c.firstFault) > 0
}
