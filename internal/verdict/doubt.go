package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
)

// A DoubtKind is a kind of doubt.
type DoubtKind string

// The kinds of doubts.
const (
	// DoubtEqual records equal an earlier one, after a fault or a replay, or from another connection.
	DoubtEqual DoubtKind = check.DoubtEqual
	// DoubtReplaced records failed, and an equal one is stored, or after a replay one with their key.
	DoubtReplaced DoubtKind = check.DoubtReplaced
	// DoubtAborted records were aborted after an error, and no equal ones were committed later.
	DoubtAborted DoubtKind = check.DoubtAborted
	// DoubtWaited records waited for long while their client wrote others.
	DoubtWaited DoubtKind = check.DoubtWaited
	// DoubtUnheard records are stored, and their client may have given up before it learned that.
	DoubtUnheard DoubtKind = check.DoubtUnheard
	// DoubtReadAgain records were sent to a consumer group twice.
	DoubtReadAgain DoubtKind = check.DoubtReadAgain
	// DoubtPassed records were never sent to a consumer group that went past them, maybe on purpose.
	DoubtPassed DoubtKind = check.DoubtPassed
	// DoubtUnacknowledged means that a client with acks=0 may have written records that left no trace.
	DoubtUnacknowledged DoubtKind = check.DoubtUnacknowledged
	// DoubtBeforeRestart records equal a record from before the broker's restart with --data.
	DoubtBeforeRestart DoubtKind = check.DoubtBeforeRestart
	// DoubtGap records got a sequence number in their client, and never arrived with it.
	DoubtGap DoubtKind = check.DoubtGap
)

// A Doubt is a question that the facts leave open. It makes its topic Undecided, unless it is excused.
type Doubt struct {
	Kind      DoubtKind `json:"kind"`
	Records   int       `json:"records"`
	Text      string    `json:"text"`       // what would make "exactly once" untrue
	DecidedBy string    `json:"decided_by"` // what would answer the question, such as --identity
	// Excused means that correct programs commonly have this doubt in such a run. Then only Query.Strict counts it.
	Excused bool `json:"excused,omitempty"`

	needs Needs // of DecidedBy
}

// A Group is what one consumer group did with one topic.
type Group struct {
	Name     string `json:"group"`
	Topic    string `json:"topic"`
	Consumed int    `json:"consumed"` // records that it was sent, each counted once
	// ReadAgain is the number of records that it was sent more than once, and Why the reason.
	ReadAgain int    `json:"read_again"`
	Why       string `json:"why,omitempty"`
	Skipped   int    `json:"skipped"` // records that it went past and was never sent
	Lag       int    `json:"lag"`     // records after its committed offsets
	// Share means that it is a share group. Its Lag is the records that it has neither accepted nor rejected.
	Share    bool `json:"share,omitempty"`
	Rejected int  `json:"rejected,omitempty"` // records that a share group has rejected
}

// doubtTexts has the sentences of each kind of doubt, in the order of the report.
var doubtTexts = []struct {
	kind      DoubtKind
	one, many string // follow the number of records
	rest      string
	unless    string // what would make "exactly once" untrue, in a few words
	onlyExtra bool   // at worst, a record is stored twice or without its client knowing
}{
	{DoubtPassed, "record was", "records were", "never sent to group %q, which went past them: after a seek, or after retention had removed them",
		"a consumer group skipped input by mistake", false},
	{DoubtAborted, "record was", "records were", "aborted after an error, and no equal ones were committed later",
		"aborted records were needed", false},
	{DoubtGap, "record", "records", "got a sequence number and never arrived: given up in the client and lost, or sent again?",
		"a record that never arrived was not sent again", false},
	{DoubtReplaced, "record", "records", "failed, and a similar one is stored: the same record, or another?",
		"a record that failed was not sent again", false},
	{DoubtUnacknowledged, "", "", "with acks=0, records leave no trace that a client wrote to a connection as it ended",
		"records with acks=0 were lost", false},
	{DoubtReadAgain, "record was", "records were", "sent to group %q twice, and may have been processed twice",
		"input was processed twice", true},
	{DoubtEqual, "record equals", "records equal", "an earlier one: on purpose, or written twice?",
		"equal records are duplicates", true},
	{DoubtBeforeRestart, "record equals", "records equal", "one from before the broker's restart: on purpose, or written twice?",
		"a record from before the restart was written again", true},
	{DoubtWaited, "record", "records", "waited for long while the client wrote others: written again with another value?",
		"a record was written again with another value", true},
	{DoubtUnheard, "record is", "records are", "stored, but the client may have given up before it learned that",
		"the client gave up before a late response", true},
}

// describeDoubts writes the sentences of the doubts that matter for a promise.
func describeDoubts(found map[string]*check.Doubt, promise Promise, c circumstances) []Doubt {
	all := []Doubt{}
	for _, t := range doubtTexts {
		d := found[string(t.kind)]
		if d == nil || t.onlyExtra && promise == PromiseAtLeastOnce {
			continue
		}
		if t.kind == DoubtGap && c.count == countFails {
			continue // it names no record, so the wrong count says all
		}
		sentence := t.rest
		if d.Ambiguous {
			sentence = "never sent to group %q, which went past them, unless they were counted for another group with the same client id"
		}
		if strings.Contains(sentence, "%q") {
			sentence = fmt.Sprintf(sentence, d.Group)
		}
		if d.Records > 0 {
			sentence = text.Plural(d.Records, t.one, t.many) + " " + sentence
		} else if d.Resumed {
			sentence = "a transaction failed across the broker's restart, and its consumer group went on"
		} else if t.kind == DoubtAborted {
			sentence = "a transaction failed before its first record, and its consumer group went on"
		}
		if d.Example != nil && d.Example.Name() != "" {
			sentence += " (" + choose(d.Records, "", "such as ") + d.Example.Name() + ")"
		}
		by := c.decidedBy(t.kind)
		all = append(all, Doubt{Kind: t.kind, Records: d.Records, Text: sentence, DecidedBy: by.text, Excused: c.excuse(t.kind, d.Provoked), needs: by.needs})
	}
	return all
}

// unless says in one phrase what would make the state of a topic untrue. It is empty without doubts.
func unless(doubts []Doubt) string {
	var causes []string
	for _, t := range doubtTexts {
		if slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Kind == t.kind }) {
			causes = append(causes, t.unless)
		}
	}
	if len(causes) == 0 {
		return ""
	}
	return " unless " + strings.Join(causes, ", or ")
}

// rewinds says why a group read input again.
var rewinds = [...]string{
	check.RewindSeek: "after a consumer went back", check.RewindReset: "after OFFSET_OUT_OF_RANGE",
	check.RewindCommit: "after a failed commit", check.RewindJoin: "after a restart or a rebalance",
}

func describeGroup(g *check.Group) Group {
	d := Group{Name: g.Name, Topic: g.Topic.Name, Consumed: g.Consumed, ReadAgain: g.ReadAgain, Skipped: g.Passed, Lag: g.Lag}
	for _, s := range g.Skips {
		d.Skipped += s.Records
	}
	if g.ReadAgain > 0 {
		d.Why = rewinds[g.Why]
	}
	return d
}

// String is one line, such as: group "billing" consumed 100 records of orders: 20 read again after a failed commit, 0 skipped, lag 0.
func (g Group) String() string {
	if g.Share {
		return fmt.Sprintf("share group %q consumed %s of %s: %d read again, %d rejected, lag %d",
			g.Name, text.Plural(g.Consumed, "record", "records"), text.Printable(g.Topic), g.ReadAgain, g.Rejected, g.Lag)
	}
	return fmt.Sprintf("group %q consumed %s of %s: %s, %d skipped, lag %d",
		g.Name, text.Plural(g.Consumed, "record", "records"), text.Printable(g.Topic), strings.TrimSpace(fmt.Sprintf("%d read again %s", g.ReadAgain, g.Why)), g.Skipped, g.Lag)
}
