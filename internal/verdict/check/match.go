package check

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// maxOpen is the number of unacknowledged sends of a class that are matched exactly, which takes cubic time. In a class
// with more, they are matched in the order of arrival, and a record that seems to be missing is a doubt.
const maxOpen = 200

// An Intent is a record that the application meant to write once: a send and its repeats.
type Intent []*Send

// Last returns the last send.
func (x Intent) Last() *Send { return x[len(x)-1] }

// Stored returns the sends that readers see, one for each offset.
func (x Intent) Stored() (all []*Send) {
	seen := map[slot]bool{}
	for _, s := range x {
		if s.Stored() && !seen[s.slot] {
			seen[s.slot], all = true, append(all, s)
		}
	}
	return all
}

func (x Intent) visible() bool { return slices.ContainsFunc(x, (*Send).Stored) }

func (x Intent) givenUp() bool { return x.Last().belief == withdrawn && !x.visible() }

func (x Intent) leftOpen() bool {
	return slices.ContainsFunc(x, func(s *Send) bool { return s.Fate == facts.Undecided })
}

// intents splits a class into intents. exact is false if there were too many open sends.
func intents(class []*Send) (all []Intent, exact bool) {
	if len(class) == 1 {
		return []Intent{class}, true
	}
	var open []*Send
	for _, s := range class {
		if s.needsRepeat() {
			open = append(open, s)
		}
	}
	if exact = len(open) <= maxOpen; exact {
		match(class, open)
	} else {
		matchInOrder(class, true)
		matchInOrder(class, false)
	}
	for _, s := range class {
		if s.prev == nil {
			var x Intent
			for ; s != nil; s = s.next {
				x = append(x, s)
			}
			all = append(all, x)
		}
	}
	return all, exact
}

// mayRepeat reports whether the client can have sent b because of what happened to a.
func mayRepeat(a, b *Send) bool {
	x, y := a.First(), b.First()
	switch {
	case x.Request == y.Request:
		return false
	case a.Txn != nil && x.Response == facts.Success && (a.Txn == b.Txn || y.Arrived.Before(a.Outcome.Arrived)):
		return false // nothing had gone wrong yet
	case x.Compare(&y.Exchange) > 0: // a was read from an old connection after its retry
		return x.Lost() && x.Connection < y.Connection && b.belief == acked && a.Time == b.Time
	case x.Connection != y.Connection || a.Txn != b.Txn, rewound(a, b):
		return true
	}
	return x.Response == facts.Failure && !y.Arrived.Before(x.Responded) || y.Arrived.Sub(x.Arrived) >= ClientTimeout
}

// findReconnected finds the batches without idempotence whose client has lost a batch on an earlier connection.
func findReconnected(all []*batch) {
	first := map[string]int64{} // by client id: the first connection with such a loss
	isLost := func(b *batch) bool { return b.ID < 0 && b.Response == facts.Closed }
	for _, b := range all {
		if earlier, known := first[b.Client]; isLost(b) && (!known || b.Connection < earlier) {
			first[b.Client] = b.Connection
		}
	}
	for _, b := range all {
		b.reconnected = isLost(b) && first[b.Client] < b.Connection
	}
}

// rewound reports whether b can be a again, although both were lost on one connection. A client without idempotence that learns
// of the end of its previous connection goes back to its oldest batch, and repeats those that it has sent on the new one, too.
// It does not know whether a is stored. If b is stored, to take it for a repeat could accuse a client that writes equal records.
func rewound(a, b *Send) bool {
	x, y := a.First(), b.First()
	lostTogether := x.Connection == y.Connection && x.Response == facts.Closed && b.Copies[0].batch.reconnected
	return lostTogether && !b.Stored() && sameStamp(a, b)
}

func sameStamp(a, b *Send) bool { return a.Time == b.Time && a.First().Client == b.First().Client }

// match gives as many open sends as possible a repeat of their own (a maximum bipartite matching), first those with the
// same timestamp. So a send that is left without one proves that some record of the class was not sent again.
func match(class, open []*Send) {
	type search struct {
		of      *Send
		stamped bool
	}
	found := map[search][]*Send{}
	candidates := func(a *Send, stamped bool) []*Send {
		all, known := found[search{a, stamped}]
		for i := 0; !known && i < len(class) && len(all) < len(open); i++ { // the others cannot take so many
			if b := class[i]; (!stamped || sameStamp(a, b)) && mayRepeat(a, b) {
				all = append(all, b)
			}
		}
		found[search{a, stamped}] = all
		return all
	}
	var augment func(a *Send, stamped bool, seen map[*Send]bool) bool
	augment = func(a *Send, stamped bool, seen map[*Send]bool) bool {
		for _, steal := range []bool{false, true} {
			for _, b := range candidates(a, stamped) {
				if (b.prev != nil) != steal || seen[b] {
					continue
				}
				if seen[b] = true; !steal || augment(b.prev, stamped, seen) {
					a.next, b.prev = b, a
					return true
				}
			}
		}
		return false
	}
	for _, urgent := range []bool{true, false} { // a send that has a repeat keeps one, so those come first that would be findings
		for _, stamped := range []bool{true, false} {
			for _, a := range open {
				if a.next == nil && urgent == (a.belief == unacked) {
					augment(a, stamped, map[*Send]bool{})
				}
			}
		}
	}
}

// matchInOrder gives each send to the oldest open one, if it fits. With stamped, only sends with the same timestamp are compared.
func matchInOrder(class []*Send, stamped bool) {
	waiting := map[int64][]*Send{}
	for _, b := range class {
		var key int64
		if stamped {
			key = b.Time
		}
		queue := waiting[key]
		if len(queue) > 0 && b.prev == nil && mayRepeat(queue[0], b) {
			queue[0].next, b.prev, queue = b, queue[0], queue[1:]
		}
		if b.next == nil && b.needsRepeat() {
			queue = append(queue, b)
		}
		waiting[key] = queue
	}
}
