package check

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A placed record is stored at an offset.
type placed struct {
	at     *facts.Delivery // that stored it
	offset int64
	first  *facts.Delivery // of its intent
	hash   uint64
}

// addLone notes the first record of a batch that arrived only once. Records that were sent before may precede it in the batch.
func (c *topicChecker) addLone(b *batch, index int) {
	if n := len(c.lone); n == 0 || c.lone[n-1].at != b.Delivery {
		c.lone = append(c.lone, placed{b.Delivery, b.Offset + int64(index), b.Delivery, b.Records[index].Hash})
	}
}

// A lane is what one connection, or for connection 0 one client, has stored in a partition.
type lane struct {
	partition  int32
	client     string
	connection int64
}

// newest has the two records of a lane that were first sent last, with different hashes.
type newest [2]placed

func (n *newest) add(p placed) {
	later := func(o placed) bool { return o.first == nil || p.first.Compare(&o.first.Exchange) > 0 }
	switch {
	case later(n[0]) && n[0].hash == p.hash:
		n[0] = p
	case later(n[0]):
		n[0], n[1] = p, n[0]
	case later(n[1]) && n[0].hash != p.hash:
		n[1] = p
	}
}

func (n newest) overtook(p placed) bool {
	return slices.ContainsFunc(n[:], func(o placed) bool {
		return o.first != nil && o.hash != p.hash && o.first.Compare(&p.first.Exchange) > 0
	})
}

// checkOrder finds the copies that are stored after a record which the same client first sent later. Only a record that was sent
// again can be one, because the broker keeps the order of a connection, and that of sequence numbers.
func (c *topicChecker) checkOrder(intents []Intent) {
	type candidate struct {
		placed
		send   *Send
		intent Intent // nil if it cannot be reordered
	}
	if !slices.ContainsFunc(intents, func(x Intent) bool { return len(x) > 1 }) {
		return
	}
	all := make([]candidate, 0, len(c.lone)+2*len(intents))
	for _, p := range c.lone {
		all = append(all, candidate{placed: p})
	}
	for _, x := range intents {
		for _, s := range x.Stored() {
			k := candidate{placed: placed{s.First(), s.slot.offset, x[0].First(), s.Hash}, send: s}
			if len(x) > 1 && x[0].Txn == nil && (s.First().ID < 0 || !x[0].Stored()) {
				k.intent = x
			}
			all = append(all, k)
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.offset, b.offset) })
	lanes := map[lane]newest{}
	for _, k := range all {
		overtaken := func(connection int64) bool {
			return lanes[lane{k.at.Number, k.at.Client, connection}].overtook(k.placed)
		}
		onOwn := func(s *Send) bool { return overtaken(s.First().Connection) }
		if k.intent != nil && (k.at.Lost() && overtaken(0) || onOwn(k.send) || slices.ContainsFunc(k.intent[:min(len(k.intent), maxCopies)], onOwn)) {
			if c.Reordered++; c.truth.Ordered {
				s := *k.send
				s.Rule = cmp.Or(k.first.Rule, k.intent[0].Rule)
				c.Findings = append(c.Findings, Finding{Kind: Reordered, Intent: Intent{&s}})
			}
		}
		for _, connection := range []int64{0, k.at.Connection} {
			key := lane{k.at.Number, k.at.Client, connection}
			n := lanes[key]
			n.add(k.placed)
			lanes[key] = n
		}
	}
}
