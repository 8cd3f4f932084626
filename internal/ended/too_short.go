package ended

import (
	"cmp"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TooShort describes a fault that has ended before the client's timeout, and so has tested nothing.
type TooShort struct {
	What, Why string
	Needs     time.Duration // the length that fits the client; 0 if none does
	IsEndless bool          // the client never gives up by default, so the program may have no such case
}

// A client of which nothing is known gets librdkafka's defaults, which are the longest.
const (
	longestRequestTimeout = time.Minute
	longestDeliveryLimit  = 5 * time.Minute
)

// A fault that fits a client lasts so much longer than its timeout.
const (
	delayMargin  = 5 * time.Second
	outageMargin = time.Minute
)

// outageFor returns the length of an outage in which a client with its default settings gives up, unless it never does.
func outageFor(client verdict.Library) time.Duration {
	return cmp.Or(max(0, client.GivesUpAfter), longestDeliveryLimit) + outageMargin
}

// A Producer is a client that writes to a topic.
type Producer struct {
	Library      verdict.Library
	IsIdempotent bool
}

// UntilGivenUp returns the length of an outage in which each producer gives up that ever does, and the library that needs it. It is 0 if none does.
func UntilGivenUp(all []Producer) (length time.Duration, slowest verdict.Library) {
	for _, p := range all {
		if !p.Library.RetriesForEver(p.IsIdempotent) && outageFor(p.Library) > length {
			length, slowest = outageFor(p.Library), p.Library
		}
	}
	return length, slowest
}

// NotGivenUp describes the long outage of a cell that a client has outlasted.
func NotGivenUp(c cell.Cell, r *fault.Retrying) TooShort {
	s := TooShort{What: "a send that the client gives up", Why: "it was still retrying when the outage ended"}
	client := verdict.LibraryOf(r.Software, r.Client)
	s.IsEndless = client.RetriesForEver(!r.Plain)
	if s.IsEndless {
		s.Why += ", and by default it never gives up"
	}
	if r.HitLimit {
		s.Why += "; so many retries have ended the outage early, so raise its backoff, or send fewer or smaller records"
	}
	if !s.IsEndless && !r.HitLimit {
		s.Needs = longerThan(lengthOf(c), outageFor(client))
	}
	switch {
	case client.DeliveryLimit == "":
	case s.IsEndless:
		s.Why += "; if you ship it with a limit, such as " + client.DeliveryLimit + ", the outage has to be longer than that"
	default:
		s.Why += "; a limit such as " + client.DeliveryLimit + " saves time, but tests other settings than you ship"
	}
	return s
}

// NotTimedOut describes the delay of a cell in which the client has simply waited. ok is false for any other run.
func NotTimedOut(c cell.Cell, end End, o cell.Outcome, client verdict.Library) (s TooShort, ok bool) {
	if c.Fault != cell.Delay || o != cell.ExactlyOnce || end.SentAgain {
		return s, false
	}
	return TooShort{
		What: "a response that comes after the client's timeout", Why: "the delay has caused no retry",
		Needs: longerThan(lengthOf(c), cmp.Or(client.RequestTimeout, longestRequestTimeout)+delayMargin),
	}, true
}

// longerThan returns the length for a client's default, unless that was tried. Then the program has raised its timeout.
func longerThan(tried, forDefault time.Duration) time.Duration {
	if tried < forDefault {
		return forDefault
	}
	return min(2*tried, fault.MaxDelay)
}

// lengthOf returns how long the delay or the outage of a cell lasts.
func lengthOf(c cell.Cell) time.Duration {
	rule, _ := fault.Parse(c.Rule) // the broker has accepted it
	return max(rule.Delay, rule.Outage)
}
