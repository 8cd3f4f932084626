package suite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Counts says how much the rules of a suite have tested.
type Counts struct {
	verdict.SuiteCounts
	TestsWithoutRules int `json:"tests_without_rules,omitempty"`
}

// add adds other counts, or subtracts them if sign is -1.
func (c *Counts) add(other Counts, sign int) {
	c.Hits += sign * other.Hits
	c.Retries += sign * other.Retries
	c.Untested += sign * other.Untested
	c.WithoutAcks += sign * other.WithoutAcks
	c.Exempt += sign * other.Exempt
	c.Spared += sign * other.Spared
	c.TestsWithoutRules += sign * other.TestsWithoutRules
}

// whyNoRetry returns why a suite that has written records shows nothing about retries, or "".
func (c *Counts) whyNoRetry() string {
	switch {
	case c.Hits > 0 && c.Retries == 0:
		return "no client sent a batch again, so no retry was tested. Wait for the result of each send, and let the producer retry"
	case c.Hits > 0, c.Spared > 0:
		return ""
	case c.WithoutAcks > 0:
		return "the tests only wrote with acks=0, so there was no ack to drop. Use acks=all"
	case c.Exempt > 0:
		return "only ignored clients wrote records, so no retry was tested. Give the code under test a client id that is not ignored"
	}
	return ""
}

// summary returns the last line of a suite with these rules. It says what was tested, and what was not.
func (c *Counts) summary(rules []fault.Rule) string {
	faults := slices.DeleteFunc(slices.Clone(rules), func(r fault.Rule) bool { return r.IsObserver() })
	parts := []string{c.hitsText(faults)}
	count := func(n int, one, many string) {
		if n > 0 {
			parts = append(parts, text.Plural(n, one, many))
		}
	}
	count(c.WithoutAcks, "batch had acks=0", "batches had acks=0")
	count(c.Exempt, "batch came from an ignored client", "batches came from ignored clients")
	count(c.TestsWithoutRules, "test ran without these faults", "tests ran without these faults")
	if !slices.ContainsFunc(faults, func(r fault.Rule) bool { return !isForProduce(r) }) {
		parts = append(parts, "redelivery to consumers was not tested")
	}
	return strings.Join(parts, "; ")
}

func (c *Counts) hitsText(faults []fault.Rule) string {
	did, didNot := "dropped acks for ", "dropped no acks"
	if slices.ContainsFunc(faults, func(r fault.Rule) bool { return isForProduce(r) && r.Action != fault.Nack }) {
		did, didNot = "injected faults into ", "injected faults into no batch"
	}
	did += text.Plural(c.Hits, "batch", "batches")
	switch {
	case c.Hits == 0:
		return didNot
	case c.Retries == 0:
		return did + "; none was retried"
	case c.Retries < c.Hits:
		return fmt.Sprintf("%s; %s retried; %s untested, because no retry came in time",
			did, text.Plural(c.Retries, "was", "were"), text.Plural(c.Hits-c.Retries, "is", "are"))
	case c.Hits == 1:
		return did + "; it was retried"
	case c.Hits == 2:
		return did + "; both were retried"
	}
	return fmt.Sprintf("%s; all %d were retried", did, c.Hits)
}
