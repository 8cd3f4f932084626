package kafkatest

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file judges a test that was not written for the faults of its suite. Such a test may end before its client has retried,
// write equal records, or send a record that the broker must reject. So only a duplicate or a loss that those faults have caused counts.

// A judgement is what the suite has to say about a topic of a test, or about a rule. With ResultPassed it is a warning.
type judgement struct {
	result verdict.Result
	test   string // "" in the log of that test, and for a rule
	text   string
}

func (j judgement) String() string {
	word := j.result.Word()
	if j.result == verdict.ResultPassed {
		word = "warning"
	}
	if j.test != "" {
		word += " in " + j.test
	}
	return word + ": " + strings.TrimSuffix(j.text, "\n")
}

const suiteAdvice = "  a test that means this calls LeaveSuite\n"

// judgeFaults returns a judgement for each topic that the rules of a suite may have damaged. wait is for a record that is lost unless
// its client retries.
func judgeFaults(s *server.Server, rules []fault.Rule, wait time.Duration) (all []judgement) {
	v, err := s.Journal.Verdict(context.Background(), verdict.Query{Final: true})
	if err == nil && wait > 0 && mayStillRetry(v, rules) {
		v, err = s.Journal.Verdict(context.Background(), verdict.Query{Final: true, Wait: wait})
	}
	if err != nil {
		return []judgement{{result: verdict.ResultUndecided, text: err.Error()}}
	}
	isStrict := s.Journal.Criteria().Strict
	for _, topic := range verdict.InGo(v, s.Config.Package).Topics {
		result := resultOfTopic(topic, rules)
		if isStrict {
			result = topic.State.Result()
		}
		if result != verdict.ResultPassed {
			all = append(all, judgement{result: result, text: topic.String() + suiteAdvice})
		} else if topic.State == verdict.Undecided || topic.State == verdict.Pending {
			all = append(all, judgement{result: result, text: verdict.Text(verdict.Report{Topics: []verdict.Topic{topic}}, result)})
		}
	}
	return all
}

// mayStillRetry reports whether a record would be lost unless its client sends it again.
func mayStillRetry(v verdict.Report, rules []fault.Rule) bool {
	for _, topic := range v.Topics {
		if slices.ContainsFunc(topic.Findings, func(f verdict.Finding) bool { return isLostBefore(f, rules) }) {
			return true
		}
	}
	return false
}

func resultOfTopic(topic verdict.Topic, rules []fault.Rule) verdict.Result {
	result := verdict.ResultPassed
	if topic.State.Passed() {
		return result // also with a higher count than expected, if that is at least once
	}
	for _, f := range topic.Findings {
		if !verdict.PromiseOf(topic).Allows(f.Kind) {
			result = verdict.Worse(result, resultOfFinding(f, rules))
		}
	}
	return result
}

func resultOfFinding(f verdict.Finding, rules []fault.Rule) verdict.Result {
	switch f.Kind {
	case verdict.WrongCount: // the test has stated the number
		return verdict.ResultFailed
	case verdict.Missing:
		if !isLostBefore(f, rules) {
			return verdict.ResultPassed
		}
	case verdict.ProbablyDuplicated:
		if isEachCopyAcknowledged(f) {
			return verdict.ResultPassed // as when a test writes a record twice, and the fault has only made it wait
		}
	case verdict.Duplicated, verdict.CommittedTwice, verdict.FalselyAcknowledged, verdict.Skipped:
	default:
		return verdict.ResultPassed
	}
	if !slices.ContainsFunc(rules, func(r fault.Rule) bool { return namesRule(f.Rule, r) }) {
		return verdict.ResultPassed
	}
	if f.Guess || f.Kind == verdict.ProbablyDuplicated {
		return verdict.ResultUndecided
	}
	return verdict.ResultFailed
}

// isLostBefore reports whether a record is missing because a rule has kept its last delivery from the broker.
// Otherwise the broker has rejected the record, as it would without the rule.
func isLostBefore(f verdict.Finding, rules []fault.Rule) bool {
	if f.Kind != verdict.Missing || len(f.Copies) == 0 {
		return false
	}
	last := f.Copies[len(f.Copies)-1]
	return slices.ContainsFunc(rules, func(r fault.Rule) bool { return fault.KeepsFromBroker(r) && namesRule(last.Rule, r) })
}

// isEachCopyAcknowledged reports whether the client has got a success for each offset of a finding.
func isEachCopyAcknowledged(f verdict.Finding) bool {
	for _, stored := range f.Copies {
		acknowledges := func(c verdict.Copy) bool {
			return c.Response == "success" && c.Partition == stored.Partition && c.Offset == stored.Offset
		}
		if stored.Offset >= 0 && !slices.ContainsFunc(f.Copies, acknowledges) {
			return false
		}
	}
	return true
}

// namesRule reports whether a rule is among the causes of a finding or a delivery.
func namesRule(causes string, r fault.Rule) bool {
	return strings.Contains("; "+causes+"; ", "; "+r.String()+"; ")
}
