// Package fault injects faults into the requests between Kafka clients and a broker. A
// fault is described by one line of text such as
//
//	disconnect after produce attempt=1 times=all
//
// [Parse] turns it into a [Rule]. An [Injector] applies rules to requests and responses.
//
// A rule decides whether a request reaches the broker and what the client receives. It
// never changes what the broker did: wire.Reply.Result is always the broker's own response.
//
// The package knows nothing about topics, logs or producer state. It sees only requests
// and responses, as a proxy in front of any Kafka cluster would.
package fault

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
)

const (
	// MaxRuleLength is the length of the longest rule, in bytes.
	MaxRuleLength = 4096

	// MaxDelay is the longest delay of one request, and the longest time that a rule applies for.
	MaxDelay = 24 * time.Hour

	// UntilReleased as Rule.Delay holds a request or response until Injector.Release is called.
	UntilReleased time.Duration = math.MaxInt64

	// MaxNameLength is the length of the longest name of a rule, in bytes.
	MaxNameLength = 100

	// All as Rule.Times lets a rule fire without limit.
	All = math.MaxInt
)

// An Action is what a rule does to a request or its response.
type Action uint8

const (
	// DelayOnly does nothing after the delay.
	DelayOnly Action = iota
	// Drop drops the request or response and all later ones of the connection, and keeps
	// the connection open. It never lets a later response pass, because no network does that, and clients treat it as
	// a protocol violation. After a dropped response, later requests are still handled.
	Drop
	// Disconnect closes the connection.
	Disconnect
	// Error returns Rule.Code to the client.
	Error
	// Throttle makes the client wait for Rule.Throttle, as a broker does when a client exceeds its
	// quota.
	Throttle
	// Crash crashes the broker that handles the request, see Rule.Crash.
	Crash
	// Move lets another broker lead the partitions, or coordinate the group or transaction.
	Move
	// Kill kills the program, see Injector.Kill.
	Kill
	// Pause stops the program for Rule.Pause, see Injector.Pause.
	Pause
	// Outage rejects a batch and its retries until the client gives up, or for Rule.Outage. With After, the batch is stored first,
	// and the connection is closed.
	Outage
	// Lag returns no records for the matching partitions of each Fetch, for Rule.Lag or until Injector.Release is called.
	Lag
	// Observe only counts the matching requests, also those on which another rule fires.
	Observe
	// Hide lets the client's next Metadata response lack the topic of a Produce request, and provokes that Metadata request.
	Hide
	// Nack returns NOT_LEADER_OR_FOLLOWER for a batch, and names the same broker as the new leader. With After, it applies only
	// to a batch that the broker has stored for the first time, and returns REQUEST_TIMED_OUT if the request has acks=1.
	Nack
)

// These actions can come before another one.
const (
	delayWord = "delay"
	holdWord  = "hold"
)

var actionWords = []string{Drop: "drop", Disconnect: "disconnect", Error: "error", Throttle: "throttle", Crash: "crash", Move: "move", Kill: "kill", Pause: "pause", Outage: "outage", Lag: "lag", Observe: "observe", Hide: "hide", Nack: "nack"}

// String returns the action as a rule spells it, "" for DelayOnly.
func (a Action) String() string { return wordOrNumber(actionWords, int(a)) }

// A Phase is when a rule acts.
type Phase uint8

const (
	// Before the broker handles the request.
	Before Phase = iota
	// After the broker has handled the request. Only what the client receives is changed.
	After
)

var phaseWords = []string{Before: "before", After: "after"}

// String returns the phase as a rule spells it.
func (p Phase) String() string { return wordOrNumber(phaseWords, int(p)) }

// wordOrNumber returns words[i], or i as a number if i is out of range. Injector.Add parses the text and rejects it.
func wordOrNumber(words []string, i int) string {
	if i < len(words) {
		return words[i]
	}
	return strconv.Itoa(i)
}

// A Rule is one fault. [Parse] and [Injector.Add] return rules in canonical form: with
// sorted lists, merged ranges and defaults filled in.
type Rule struct {
	Delay    time.Duration // 0 for none, UntilReleased for the action hold
	Action   Action
	Code     int16         // of a Kafka error, for the action Error
	Throttle time.Duration // for the action Throttle
	Pause    time.Duration // for the action Pause
	Outage   time.Duration // for the action Outage: the longest that it lasts
	Lag      time.Duration // for the action Lag: the longest that it lasts
	Crash    cluster.Crash // for the action Crash
	Lose     bool          // for the action Crash after Produce: no follower has the batches
	Phase    Phase
	API      int16 // the key of a served API, or AllAPIs

	// Conditions. An empty one matches everything. All of them must match the same batch,
	// or the same partition, of a request.
	Topic     []string // names with * and ?
	Partition Ranges
	Node      Ranges   // ids of the brokers that clients send their requests to
	Client    []string // client ids with * and ?
	Group     []string // ids of consumer groups with * and ?
	Txn       []string // transactional ids with * and ?
	Producer  Ranges   // producer ids; -1 for none
	Attempt   Ranges   // how often the batch was sent, counted from 1
	Batch     []string // "new" or "retry"; a retry may have other bytes than the first attempt
	Acks      []string // "0", "1" or "all"
	Sequence  Ranges   // sequence numbers of the records in a batch
	Offset    Ranges   // offsets of the records in a batch, or the offset that a Fetch reads from

	// Schedule, counted in matching requests.
	Nth    int           // the first match to fire on; 1 by default
	Every  int           // fire only on multiples of this match; 1 by default
	For    time.Duration // fire only for this time after the first firing; 0 for no limit
	Times  int           // how often to fire, or All; by default All with Every, For or Observe, else 1
	Chance float64       // the probability of firing, 0 < Chance <= 1; 1 by default

	Name string // "" for none
}

// String returns the rule in canonical form. Parse returns the same rule for it.
func (r Rule) String() string {
	var b strings.Builder
	b.WriteString(r.actionText())
	b.WriteString(" " + r.Phase.String() + " " + r.api())
	for i := range keys {
		if value := keys[i].write(&r); value != "" {
			b.WriteString(" " + keys[i].name + "=" + value)
		}
	}
	return b.String()
}

// MarshalText returns String.
func (r Rule) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText calls Parse.
func (r *Rule) UnmarshalText(text []byte) error {
	rule, err := Parse(string(text))
	if err != nil {
		return err
	}
	*r = rule
	return nil
}

// actionText returns the part of the rule before the phase, such as "delay 1s, drop".
func (r *Rule) actionText() string {
	var words []string
	if r.Delay == UntilReleased {
		words = append(words, holdWord)
	} else if r.Delay > 0 {
		words = append(words, delayWord+" "+durationText(r.Delay))
	}
	switch r.Action {
	case DelayOnly:
	case Error:
		words = append(words, r.Action.String()+" "+codeName(r.Code))
	case Throttle:
		words = append(words, r.Action.String()+" "+durationText(r.Throttle))
	case Pause:
		words = append(words, r.Action.String()+" "+durationText(r.Pause))
	case Outage:
		words = append(words, r.Action.String()+" "+durationText(r.Outage))
	case Lag:
		words = append(words, r.Action.String()+" "+durationText(r.Lag))
	case Crash:
		words = append(words, r.crashText())
	default:
		words = append(words, r.Action.String())
	}
	return strings.Join(words, ", ")
}

func durationText(d time.Duration) string { return text.Duration(d) }

// api returns the API as a rule spells it, such as init_producer_id.
func (r *Rule) api() string {
	if r.API == AllAPIs {
		return allAPIsWord
	}
	api, ok := wire.Lookup(r.API)
	if !ok {
		return strconv.Itoa(int(r.API)) // Add parses the text and rejects it
	}
	return api.SnakeName()
}

// A Range is the integers from First to Last, both included.
type Range struct{ First, Last int64 }

func (r Range) contains(n int64) bool { return r.First <= n && n <= r.Last }

// String returns the range as a rule spells it, such as 3 or 3..5.
func (r Range) String() string {
	if r.First == r.Last {
		return strconv.FormatInt(r.First, 10)
	}
	return strconv.FormatInt(r.First, 10) + ".." + strconv.FormatInt(r.Last, 10)
}

// Ranges is a set of integers.
type Ranges []Range

// String returns the set as a rule spells it, such as 0,3..5.
func (rs Ranges) String() string {
	words := make([]string, len(rs))
	for i, r := range rs {
		words[i] = r.String()
	}
	return strings.Join(words, ",")
}

// overlaps reports whether the set has any number of o.
func (rs Ranges) overlaps(o Range) bool {
	return slices.ContainsFunc(rs, func(r Range) bool { return r.First <= o.Last && o.First <= r.Last })
}

// canonical sorts the ranges and merges adjacent ones.
func (rs Ranges) canonical() Ranges {
	slices.SortFunc(rs, func(a, b Range) int { return cmp.Compare(a.First, b.First) })
	var merged Ranges
	for _, r := range rs {
		end := len(merged) - 1
		// Last+1 could overflow. First-1 cannot, because an earlier range begins no later.
		if end >= 0 && (r.First <= merged[end].Last || r.First-1 == merged[end].Last) {
			merged[end].Last = max(merged[end].Last, r.Last)
			continue
		}
		merged = append(merged, r)
	}
	return merged
}

// quoteIfNeeded quotes a value that Parse would not read as one word.
func quoteIfNeeded(word string) string {
	if word == "" || closingQuotes(word) != "" || strings.HasSuffix(word, ";") || strings.ContainsFunc(word, func(r rune) bool {
		return endsWord(r) || r == unicode.ReplacementChar || !strconv.IsPrint(r)
	}) {
		return strconv.Quote(word)
	}
	return word
}
