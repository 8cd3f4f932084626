package verdict

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// SuiteCounts says how much the shared rules of a suite have tested. Ignored topics do not count.
type SuiteCounts struct {
	Hits     int `json:"hits"`     // batches that a shared rule has hit
	Retries  int `json:"retries"`  // batches that their clients have sent again, also those that an earlier test has left
	Untested int `json:"untested"` // stored records whose tests have ended before a retry

	WithoutAcks int `json:"without_acks,omitempty"` // batches with acks=0
	Exempt      int `json:"exempt,omitempty"`       // batches of exempt clients
	Spared      int `json:"spared,omitempty"`       // other batches, if no rule has hit any
}

// prepareForSuite returns the counts of a test. It makes h the history that the test answers for: with the records whose retries have come
// only now, and without those that nobody has waited for.
func prepareForSuite(h *facts.History, q Query, open map[int64]bool, exempt map[facts.Topic]exemption) *SuiteCounts {
	isIgnored := func(d facts.Delivery) bool { return !Judges(q, d.Topic.Name) }
	judged := h.Deliveries
	if slices.ContainsFunc(judged, isIgnored) {
		judged = slices.DeleteFunc(slices.Clone(judged), isIgnored)
	}
	c := &SuiteCounts{}
	c.Hits, c.Retries = q.sharing.CountHits(judged)
	for i := range judged {
		if judged[i].Response == facts.NotRequested {
			c.WithoutAcks++
		} else if c.Hits == 0 {
			c.Spared++
		}
	}
	for topic, e := range exempt {
		if Judges(q, topic.Name) {
			c.Exempt += e.batches
		}
	}
	earlier := slices.DeleteFunc(q.sharing.RetriedLate(h), isIgnored)
	c.Retries += countBatches(earlier)
	if q.Final {
		h.Deliveries = q.sharing.WithoutLateHits(h, open)
	}
	h.Deliveries = check.WithEarlier(h.Deliveries, earlier)
	return c
}

// countBatches returns the number of batches that single records are from.
func countBatches(records []facts.Delivery) int {
	type batch struct {
		request uint64
		facts.Partition
	}
	seen := map[batch]bool{}
	for _, d := range records {
		seen[batch{d.Request, d.Partition}] = true
	}
	return len(seen)
}
