package verdict

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
)

// SuiteCounts says how much the shared rules of a suite have tested.
type SuiteCounts struct {
	Hits     int `json:"hits"`     // batches that a shared rule has hit
	Retries  int `json:"retries"`  // those of them that their clients have sent again
	Untested int `json:"untested"` // stored records whose tests have ended before a retry

	TestsWithoutRule int `json:"-"` // they have left the suite, or have a rule in its place
}

// Add adds the counts of a test, which may be nil.
func (c *SuiteCounts) Add(of *SuiteCounts) {
	if of != nil {
		c.Hits += of.Hits
		c.Retries += of.Retries
		c.Untested += of.Untested
		c.TestsWithoutRule += of.TestsWithoutRule
	}
}

// String returns the last line of a suite.
func (c SuiteCounts) String() string {
	return fmt.Sprintf("the suite's rules have hit %s: %s, %s, %s without them", text.Plural(c.Hits, "batch", "batches"),
		text.Plural(c.Retries, "retry", "retries"), text.Plural(c.Untested, "untested record", "untested records"),
		text.Plural(c.TestsWithoutRule, "test", "tests"))
}

// NoRetry says why a whole suite is undecided if HasTestedNoRetry.
const NoRetry = "no client has sent a batch again, so the suite has tested no retry; decided by waiting for the result of each send"

// HasTestedNoRetry reports whether the rules have hit batches, and none was sent again.
func (c SuiteCounts) HasTestedNoRetry() bool { return c.Hits > 0 && c.Retries == 0 }

// WhySuiteTestedNothing returns why the report on a whole suite shows nothing about retries, or "".
func WhySuiteTestedNothing(r *Report) string {
	hasAcks := slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Counts.Batches > t.Counts.NotRequested })
	hasAcks0 := slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Counts.NotRequested > 0 })
	switch {
	case r.Suite.HasTestedNoRetry():
		return NoRetry
	case r.Suite.Hits == 0 && hasAcks0 && !hasAcks:
		return "no batch had an acknowledgement to drop; decided by acks=all in place of acks=0"
	}
	return ""
}
