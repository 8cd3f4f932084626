package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file judges a cell in which the event of one request is late, and a later request is about the same entity.

const keepKeyInOrder = "while a row waits for its retry, let the relay send no later row with the same key: stop at the first failure, or send only the oldest row of each key"

// judgeLag gives the problems of a decision the lag as their cause. They count only if the run shows that the late event was overtaken.
func judgeLag(decision *Decision, r *recording.Recording, b *baseline.Baseline) {
	if r.Ending == recording.Abandoned && !r.Reached {
		return
	}
	if r.Ending == recording.Abandoned { // the application has rejected a request during the lag, which keeps the order
		decision.Outcome, decision.Note = cell.ExactlyOnce, ""
		return
	}
	if !isOvertaken(r, b) {
		if r.Cell.API == "fetch" {
			decision.Outcome, decision.Note = cell.NotReached, "the consumer has got the events in their usual order"
		}
		// Other differences may be right. For example, an order that is cancelled before its confirmation gets no refund.
		// The cell fatal finds a relay that drops the failed row.
		decision.Problems, decision.Notes, decision.SideSinks = nil, nil, nil
		return
	}
	c := causeOfLag(r, b)
	for i := range decision.Problems {
		p := &decision.Problems[i]
		if p.Outcome == cell.Undecided {
			p.AddReason(c.Text)
			continue
		}
		if !p.IsWrong {
			p.Unproven = "no work is lost or repeated"
		}
		p.IsWrong = true // also a dead letter or a stall, because nothing is wrong with the early event
		p.Mistake, p.Process, p.Reach, p.LeadsToRetry = c.Mistake, c.Process, c.Reach, false
		p.ReplaceAdvice(c.Advice)
		p.SetBecause(phrase.Say(c.Text))
		p.Story = lagStory(r, b)
	}
}

// isOvertaken reports whether the event of the second request has come before that of the first: in their topic, or else at their consumer.
func isOvertaken(r *recording.Recording, b *baseline.Baseline) bool {
	lag := r.Requests.Lag
	if lag == (trial.Lag{}) || lag.Second >= len(r.Requests.Exchanges) {
		return false // the run has ended before the second request
	}
	if lag.IsAtRelay() {
		positionOf := func(request int) int {
			return b.App.Comparer.Position(b.App.Whole.Steps, request, lag.Topic, r.Outputs)
		}
		second := positionOf(lag.Second)
		return second >= 0 && second < positionOf(lag.First)
	}
	fetchOf := func(request int, delivers func(*trace.Act) bool) int {
		return slices.IndexFunc(r.Acts, func(a trace.Act) bool {
			return a.Instance == lag.Instance && a.Ended >= r.Requests.Exchanges[request].Began && delivers(&a)
		})
	}
	first := fetchOf(lag.First, func(a *trace.Act) bool { return deliversLate(a, r) })
	second := fetchOf(lag.Second, func(a *trace.Act) bool { return deliversEarly(a, r) })
	if second < 0 {
		return false
	}
	return first < 0 || second < first // a consumer that waits for the first event in its poll loop never fetches it
}

// deliversLate reports whether an act is a fetch with records of the topic or partition that lags.
func deliversLate(a *trace.Act, r *recording.Recording) bool {
	lag := r.Requests.Lag
	if !lag.OfPartition {
		return recording.Delivers(a, lag.Topic, r.Name)
	}
	_, has := a.Ranges[trace.Partition{Topic: naming.InRun(phrase.UserName(lag.Topic), r.Name), Partition: lag.Partition}]
	return has
}

// deliversEarly reports whether an act is a fetch with records that can overtake those.
func deliversEarly(a *trace.Act, r *recording.Recording) bool {
	lag := r.Requests.Lag
	return recording.Delivers(a, lag.SecondTopic, r.Name) && !(lag.OfPartition && deliversLate(a, r))
}

func causeOfLag(r *recording.Recording, b *baseline.Baseline) cause.Cause {
	lag := r.Requests.Lag
	first, second, who := b.App.Requests[lag.First], b.App.Requests[lag.Second], phrase.NameOf(r.Cell.Process)
	if lag.IsAtRelay() {
		return cause.Cause{
			Text:    fmt.Sprintf("%s sent the event of %s before it retried that of %s, which has the same key", who, second, first),
			Mistake: cause.Reorders, Process: r.Cell.Process, Advice: keepKeyInOrder,
		}
	}
	if lag.OfPartition {
		return cause.Cause{
			Text: fmt.Sprintf("%s got the event of %s before that of %s, because they do not have the same key, and are in different partitions of %s",
				who, second, first, phrase.PlaceName(lag.Topic)),
			Mistake: cause.NeedsOrder, Process: r.Cell.Process,
			Advice: "give related events the id of their entity as the key; if the topic has one partition in production, use --topic " + phrase.UserName(lag.Topic) + ":1",
		}
	}
	return cause.Cause{
		Text: fmt.Sprintf("%s got the event of %s from %s before that of %s from %s, because Kafka keeps order only within a partition",
			who, second, phrase.PlaceName(lag.SecondTopic), first, phrase.PlaceName(lag.Topic)),
		Mistake: cause.NeedsOrder, Process: r.Cell.Process, Advice: lagAdvice,
	}
}

// lagStory returns the steps from the first request to the end of the second, or nil if a trace is incomplete.
func lagStory(r *recording.Recording, b *baseline.Baseline) *story.Story {
	lag, run := r.Requests.Lag, story.NewRun(r.Acts, &r.Trace)
	if run == nil || b.Usual == nil {
		return nil
	}
	path := func(of *recording.Recording, run *story.Run, usual *story.Path) *story.Path {
		exchanges := of.Requests.Exchanges
		p := run.Between(exchanges[lag.First].Began, exchanges[lag.Second].Ended, recording.WritesTo(lag.Topic, of.Name), usual)
		p.NameTopics(of.Name)
		return p
	}
	usual := path(b.App.Usual, b.Usual, nil)
	told := story.Tell(lag.Label+", then "+b.App.Requests[lag.Second].String(), "", usual, path(r, run, usual), story.Other)
	told.MarkOvertaking(func(a *trace.Act) bool {
		if a.Ended < r.Requests.Exchanges[lag.Second].Began {
			return false
		}
		if lag.IsAtRelay() {
			return a.Applied && recording.WritesTo(lag.Topic, r.Name)(a)
		}
		return a.Instance == lag.Instance && deliversEarly(a, r)
	})
	return told
}
