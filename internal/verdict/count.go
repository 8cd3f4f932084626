package verdict

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
)

// The advice for a WrongCount is a guess at its cause. So there is none if the cause is known.
const (
	adviceOnShortage = notAwaited + "call flush()" + orClose
	notAwaited       = "look for a send that was not awaited: "
	orClose          = " or close the producer before the program ends; or for records that the program gave up after an error"
	adviceOnSurplus  = "look for records that the application writes twice, or for another program that writes to the topic; with --identity, the verdict names the duplicates"
)

// countFinding describes a wrong count. The topic must have its other findings.
func (t *Topic) countFinding(c *check.Count) Finding {
	f := Finding{
		Kind: WrongCount, Records: max(c.Want-c.Have, c.Have-c.Want),
		Text: fmt.Sprintf("%s expected, and %d stored", text.Plural(c.Want, "record was", "records were"), c.Have),
	}
	switch distinct := c.Have - c.Extra; {
	case t.explainsShortage(c.Want - distinct):
	case c.Have > c.Want:
		f.Advice = adviceOnSurplus
	default:
		f.Advice, f.AdviceInGo = adviceOnShortage, notAwaited+"flush"+orClose
	}
	if c.Extra > 0 {
		f.Text += ", of which " + text.Plural(c.Extra, "is a copy", "are copies")
	}
	return f
}

// explainsShortage reports whether records are lacking, and other findings account for all of them.
func (t *Topic) explainsShortage(lacking int) bool {
	return lacking > 0 && lacking <= t.Totals[Missing]+t.Totals[FalselyAcknowledged]+t.Totals[NeverCommitted]
}

// LacksRecords reports whether a topic has fewer records than expected. At least once, duplicates do not count.
func LacksRecords(t Topic) bool {
	return t.hasWrongCount() && (t.committed < *t.Expected || t.hidden() > 0)
}

// HasTooMany reports whether a topic has more records than expected, and its promise does not allow that.
func HasTooMany(t Topic) bool {
	return t.Expected != nil && t.committed > *t.Expected && t.promise != PromiseAtLeastOnce
}

// HasSurplus is HasTooMany, unless the duplicates that were found explain the number.
func HasSurplus(t Topic) bool { return t.hasWrongCount() && HasTooMany(t) }

// hasOnlySurplus reports whether a topic has more records than expected, and no duplicate hides a missing one.
func (t *Topic) hasOnlySurplus() bool {
	return t.Expected != nil && t.committed > *t.Expected && t.hidden() == 0
}

func (t *Topic) hasWrongCount() bool {
	return t.Totals[WrongCount] > 0 && t.Expected != nil
}

// AfterFailure returns the report for a program that has ended with an error. That explains too few records, but not too many.
func AfterFailure(r Report) Report {
	r.Topics = slices.Clone(r.Topics)
	for i := range r.Topics {
		findings := slices.Clone(r.Topics[i].Findings)
		for n, f := range findings {
			if f.Kind == WrongCount && !r.Topics[i].hasOnlySurplus() {
				findings[n].Advice, findings[n].AdviceInGo = "", ""
			}
		}
		r.Topics[i].Findings = findings
	}
	return r
}
