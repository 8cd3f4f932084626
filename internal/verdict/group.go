package verdict

import "slices"

// A group is the copies of equal records in doubt, sorted by arrival.
type group struct {
	copies     []recordCopy
	content    uint64 // hash of the records
	stored     int    // equal records in the topic, 0 if they were not counted, see SetEqual
	wanted     bool   // the application writes equal records on purpose, see SetEqual
	expiring   bool   // it is in Tracker.expiring
	incomplete bool   // a copy in doubt was left out, because there were more than MaxEqual
}

func byArrival(a, b recordCopy) int { return a.Arrived.Compare(b.Arrived) }

// replaces reports whether o has the same delivery as c, and c knows more about it.
func (c *recordCopy) replaces(o recordCopy) bool {
	return (c.assumed || o.assumed || o.maybeUnread || c.maybeUnread) && o.Connection == c.Connection && o.Partition == c.Partition && o.offset() == c.offset()
}

// isConfirmedBy reports whether o has the same sequence number as c, and got a success.
func (c *recordCopy) isConfirmedBy(o recordCopy) bool {
	return o.Response == Success && follows(c, &o) == sameSequence
}

// repeats reports whether c can replace the last copy, because neither is stored and they differ only in
// time. That saves memory if a client with many requests in flight sends each record many times.
func (g *group) repeats(c *recordCopy) bool {
	if len(g.copies) < 2 || c.offset() >= 0 {
		return false
	}
	last := &g.copies[len(g.copies)-1]
	return last.offset() < 0 && last.Response == c.Response && last.txn == c.txn && !last.Arrived.After(c.Arrived) && compare(last, c) >= sameTimestamp
}

// shrink removes copies from a group that has too many:
//   - the oldest records that are not in doubt, up to a quarter of all copies, because late copies of newer records may
//     still arrive; the last copy stays if late copies of the same record may arrive;
//   - the copies in the middle of other records with very many;
//   - if there are no such copies, the oldest one.
func (g *group) shrink(at moment) {
	var copies []recordCopy
	dropped := 0
	for _, x := range g.intents() {
		left, state := x.copies, x.judge(at)
		if state.retention < judgeLater && dropped < len(g.copies)/4 {
			kept := 0
			if state.retention == forgetLater && len(left) > 1 && x.last().offset() >= 0 {
				kept = 1
			}
			dropped += len(left) - kept
			left = left[len(left)-kept:]
		}
		if state.retention >= judgeLater && len(left) > largeGroup {
			left = append(shorten(left[:len(left)-1]), x.last())
			before, _, _ := x.countStored()
			after, _, _ := (&intent{copies: left}).countStored()
			left[0].leftOut += int32(before - after)
		}
		for _, c := range left {
			copies = append(copies, *c)
		}
	}
	slices.SortStableFunc(copies, byArrival)
	if len(copies) == len(g.copies) {
		copies, g.incomplete = copies[1:], true
	}
	g.copies = copies
}
