package judge

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
)

// This file judges the kill after the last record of the first topic. After its restart, a join may wait for a record of that topic.

// hungAtTopicEnd is the problem of a program that has not finished after that kill. detail says what is left.
func hungAtTopicEnd(b *baseline.Baseline, detail string) Problem {
	topic := phrase.TopicList([]string{b.Spec.Input.Index.Input(b.Profile.TopicEnd.Record).Topic})
	return Problem{
		Outcome: cell.Hung, IsWrong: true, Text: "the program did not finish after a restart at which " + topic + " had no records left: " + detail,
		Advice: "if it waits for a record of " + topic + ", let it go on when it has read that topic to its end offset, or after some time",
	}
}

// doubtAtTopicEnd marks the problems in which the program has not finished. No run can tell a join that is stuck from one that
// gives a silent topic five minutes.
func doubtAtTopicEnd(problems []Problem, b *baseline.Baseline) {
	for i := range problems {
		p := &problems[i]
		if p.awaitsInput || p.waitsIn != "" { // the join keeps its records in memory, or in a table
			hung := hungAtTopicEnd(b, p.Text)
			p.Outcome, p.IsWrong, p.Text, p.Cause, p.Advice = hung.Outcome, hung.IsWrong, hung.Text, "", hung.Advice
		}
		if p.Outcome == cell.Hung {
			p.Unproven = "a correct program may wait longer than the run for a silent topic"
		}
	}
}
