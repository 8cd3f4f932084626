package verdict

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// An answer says what would decide a doubt.
type answer struct {
	text  string
	needs Needs
}

// Needs says which flags the answers name that a running broker cannot take, so that the clients have to run again.
type Needs struct {
	Identity bool `json:"identity,omitempty"` // --identity
	Effects  bool `json:"effects,omitempty"`  // --input with --effects
}

func (n *Needs) add(other Needs) {
	n.Identity, n.Effects = n.Identity || other.Identity, n.Effects || other.Effects
}

// NeedsOf returns what all answers of a report need.
func NeedsOf(r Report) (all Needs) {
	for _, t := range r.Topics {
		all.add(t.needs)
		for _, d := range t.Doubts {
			all.add(d.needs)
		}
	}
	return all
}

func (t *Topic) setAnswer(a answer) { t.DecidedBy, t.needs = a.text, a.needs }

// These are the answers that name no topic.
var (
	byPromise = answer{text: "--expect at-least-once if duplicates are harmless"}
	byEffects = answer{"--input with --effects, to compare what the program has done", Needs{Effects: true}}
	byCount   = answer{text: "the wrong count, above"}
	byReading = answer{text: "a check of your own that each record is stored, because a duplicate may take the place of a lost one in the count"}
)

// decidedBy names the flags that answer a doubt in this run.
func (c circumstances) decidedBy(kind DoubtKind) answer {
	switch kind {
	case DoubtUnheard:
		return answer{text: "the program's own result"}
	case DoubtBeforeRestart:
		return byPromise
	case DoubtAborted, DoubtUnacknowledged, DoubtGap:
		return c.byOwnCount()
	case DoubtReplaced:
		return c.byOwnCount(byIdentity(c.topic))
	case DoubtPassed:
		if len(c.outputs) == 0 {
			return byEffects
		}
		return byRecords(c.others...)
	case DoubtReadAgain:
		if len(c.outputs) == 0 {
			return either(byPromise, byEffects)
		}
		byNumber := byRecords(c.others...)
		if c.hasLag {
			byNumber.text += " once the group has no lag"
		}
		return either(byNumber, byIdentity(c.others...), byPromise)
	}
	return c.byOwnCount(byIdentity(c.topic), byPromise)
}

// byOwnCount answers a doubt that the number of records in its topic decides. It does not ask for a number that the user has given.
func (c circumstances) byOwnCount(otherAnswers ...answer) answer {
	switch c.count {
	case countFails:
		return byCount
	case hasCopies:
		if len(otherAnswers) == 0 {
			return byReading
		}
		return either(otherAnswers...)
	}
	return either(append([]answer{byRecords(c.topic)}, otherAnswers...)...)
}

func either(answers ...answer) answer {
	var texts []string
	var needs Needs
	for _, a := range answers {
		texts = append(texts, a.text)
		needs.add(a.needs)
	}
	return answer{strings.Join(texts, ", or "), needs}
}

// byRecords leaves the number to the user, because the number of this run would approve its damage.
func byRecords(topics ...string) answer {
	var flags []string
	for _, topic := range topics {
		flags = append(flags, "--records "+text.Printable(topic)+"=N")
	}
	return answer{text: text.JoinAnd(flags) + " with the right number"}
}

func byIdentity(topics ...string) answer {
	identity := "key"
	if len(topics) == 1 {
		identity = text.Printable(topics[0]) + ":key"
	}
	return answer{"--identity " + identity + " if each record has its own key", Needs{Identity: true}}
}
