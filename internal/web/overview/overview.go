// Package overview puts a verdict and its events into the words and looks that the page draws.
//
// It judges no record. Each state is that of the report, and what became of a batch is in the verdict's marks on its records.
// The headline claims a success only if nothing that is known speaks against it, see objections.
package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// A Look is how the page colors a statement. Only a finding that breaks a promise is bad.
type Look string

const (
	bad     Look = "bad"
	waiting Look = "waiting"
	warn    Look = "warn"
	plain   Look = "plain"
	good    Look = "good"
	retry   Look = "retry" // a retry that the broker has recognized
)

// looks has the looks of a topic, the worst first.
var looks = []Look{bad, waiting, warn, plain, good}

var signs = map[Look]string{bad: "✗", waiting: "…", warn: "?", plain: "–", good: "✓"}

// A Statement is some words with their look.
type Statement struct {
	Look Look   `json:"look"`
	Text string `json:"text"`
}

// An Overview is what the page shows of the verdict and the batches.
type Overview struct {
	State    verdict.State   `json:"state"`
	Headline Statement       `json:"headline"`
	Meaning  string          `json:"meaning"` // empty without topics
	Todo     []Task          `json:"todo"`
	Suite    string          `json:"suite,omitempty"` // says that --drop-acks is on
	IsOpen   bool            `json:"open"`            // the final verdict may say more
	Topics   []Topic         `json:"topics"`          // the worst first
	Passed   string          `json:"passed"`          // the heading of the topics that have passed
	Groups   []verdict.Group `json:"groups"`
	Notes    []string        `json:"notes"`
	Limits   []string        `json:"limits"`
	List     List            `json:"list"`
	Featured *Featured       `json:"featured,omitempty"`
	Examples []Example       `json:"examples"`
}

// A Topic is the verdict on a topic, with its words and pictures.
type Topic struct {
	Verdict  verdict.Topic `json:"verdict"`
	Look     Look          `json:"look"`
	Sign     string        `json:"sign"`
	Headline string        `json:"headline"` // follows the name, as in the text of the verdict
	Counts   string        `json:"counts"`   // Verdict.Counts in words
	Problems string        `json:"problems"` // how many records have which finding
	Passed   bool          `json:"passed"`   // it has committed records, and neither a finding nor a doubt
	Pictures []*Picture    `json:"pictures"` // one for each finding, nil if that lists no copies

	claim  string
	isKept bool           // it has committed records, and they are as promised
	whole  *verdict.Topic // with all findings
}

// A Query says which parts an overview has.
type Query struct {
	Findings int    // of each topic
	Topic    string // only its batches are listed; "" for all
	Notable  bool   // only batches with a fault, a retry, an error or a duplicate are listed
	Until    uint64 // only batches whose first event has at most this number are listed; 0 for all
	Feature  string // the key of the batch to feature; "" for the newest
}

// New returns the overview of a run.
func New(in *journal.Inspection, run *Run, q Query) Overview {
	r, all := &in.Report, newBatches(in)
	o := Overview{
		State: r.State, Topics: []Topic{}, Groups: append([]verdict.Group{}, r.Groups...), Notes: notesOf(r), Limits: append([]string{}, r.Limits...),
		List: all.list(q), Featured: all.featured(q.Feature), Examples: examples(), Suite: suiteLine(run, r),
	}
	objections, result := all.objections(run), run.Result
	if len(objections) > 0 {
		result = verdict.Worse(result, verdict.ResultUndecided)
	}
	for i := range r.Topics {
		o.Topics = append(o.Topics, newTopic(&r.Topics[i], result, all, q.Findings))
	}
	slices.SortStableFunc(o.Topics, func(a, b Topic) int { return cmp.Compare(a.rank(), b.rank()) })
	written := slices.DeleteFunc(slices.Clone(o.Topics), func(t Topic) bool { return t.isIdle() })
	o.Headline, o.Meaning = headlineOf(r, written), meaningOf(r, written)
	if first := slices.IndexFunc(written, func(t Topic) bool { return t.Passed }); first >= 0 {
		n := len(written) - first
		o.Passed = text.Plural(n, "topic") + " " + conjugate(o.Topics[first].claim, n)
	}
	o.Todo = append(append([]Task{}, fixesOf(written)...), objections...)
	if !run.IsFinal {
		o.IsOpen = len(objections) > 0 || slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Pending > 0 })
	}
	claimsSuccess := r.State.Passed() && (run.IsFinal || slices.ContainsFunc(written, func(t Topic) bool { return t.isKept }))
	switch {
	case r.State == verdict.NotExactlyOnce:
	case slices.ContainsFunc(objections, func(t Task) bool { return t.Label == isFailed }):
		o.Headline, o.Meaning = Statement{bad, signs[bad] + " The run has failed"}, "These records are not proven wrong. The run has failed for another reason:"
	case len(objections) > 0 && claimsSuccess:
		o.Headline, o.Meaning = Statement{warn, signs[warn] + " The run has not passed yet"}, "Nothing is proven wrong, but something is still open."
	}
	return o
}

func newTopic(v *verdict.Topic, result verdict.Result, all *batches, findings int) Topic {
	h, isKept := verdict.HeadlineOf(v, result), verdict.HeadlineOf(v, verdict.ResultPassed).IsKept
	t := Topic{
		Verdict: *v, Look: lookOf(v, h), Headline: h.Claim + h.Detail, claim: strings.ToLower(h.Claim),
		Counts: verdict.CountsText(&v.Counts), Problems: strings.Join(problemsOf(*v), ", "), Pictures: []*Picture{},
		Passed: v.State == verdict.ExactlyOnce && len(v.Doubts) == 0 && isKept, isKept: isKept, whole: v,
	}
	if t.isIdle() {
		t.Look, t.Headline, t.Counts = plain, "has no new records", ""
	}
	t.Sign = signs[t.Look]
	t.Verdict.Findings = v.Findings[:min(len(v.Findings), findings)]
	for i := range t.Verdict.Findings {
		t.Pictures = append(t.Pictures, all.pictureOfFinding(v, &v.Findings[i]))
	}
	return t
}

// isIdle reports whether a topic has passed without any batch, as when it was only read. That is no success of a producer.
func (t *Topic) isIdle() bool { return t.Passed && t.Verdict.Counts.Batches == 0 }

// rank sorts the worst topics first, then those that have passed, and the idle ones last.
func (t *Topic) rank() int {
	if t.isIdle() {
		return len(looks) + 1
	}
	if t.Passed {
		return len(looks)
	}
	return slices.Index(looks, t.Look)
}

func lookOf(t *verdict.Topic, h verdict.Headline) Look {
	switch {
	case t.State == verdict.NotExactlyOnce:
		return bad
	case t.State == verdict.Pending:
		return waiting
	case t.State == verdict.Undecided, len(t.Doubts) > 0:
		return warn
	case h.IsKept:
		return good
	}
	return plain
}

// isPartlyJudged reports whether the report is pending although none of its topics is.
func isPartlyJudged(r *verdict.Report, worst *Topic) bool {
	return r.State == verdict.Pending && worst.Look != waiting
}

// headlineOf says how many topics are like the worst one. It claims no success without the doubts about it.
func headlineOf(r *verdict.Report, topics []Topic) Statement {
	if len(topics) == 0 && len(r.Ignored) > 0 {
		return Statement{plain, "No topic is judged"}
	}
	if len(topics) == 0 {
		return Statement{plain, "Nothing was produced " + cmp.Or(verdict.Since(r), "yet")}
	}
	worst := &topics[0]
	if isPartlyJudged(r, worst) {
		return Statement{waiting, signs[waiting] + " Not everything could be judged"}
	}
	alike, doubts := 0, 0
	for i := range topics {
		if topics[i].claim == worst.claim {
			alike++
		}
		doubts += len(topics[i].Verdict.Doubts)
	}
	subject := fmt.Sprintf("%d of %d topics", alike, len(topics))
	switch {
	case len(topics) == 1 && worst.Verdict.Deleted:
		subject = worst.Verdict.Name + " (deleted)"
	case len(topics) == 1:
		subject = worst.Verdict.Name
	case alike == len(topics) && alike == 2:
		subject = "Both topics"
	case alike == len(topics):
		subject = fmt.Sprintf("All %d topics", alike)
	}
	sentence := worst.Sign + " " + subject + " " + conjugate(worst.claim, alike)
	if r.State.Passed() && doubts > 0 {
		sentence += ", with " + text.Plural(doubts, "doubt")
	}
	return Statement{worst.Look, sentence}
}

// conjugate returns a claim for a number of topics.
func conjugate(claim string, topics int) string {
	if topics == 1 {
		return claim
	}
	verb, rest, _ := strings.Cut(claim, " ")
	return cmp.Or(map[string]string{"is": "are", "has": "have"}[verb], strings.TrimSuffix(verb, "s")) + " " + rest
}

// meaningOf explains the headline.
func meaningOf(r *verdict.Report, topics []Topic) string {
	if len(r.Topics) == 0 {
		return ""
	}
	if len(topics) == 0 {
		return "No client has sent a batch. Records from this page or the HTTP API do not count."
	}
	worst, problems := &topics[0], strings.Join(problemsOf(r.Topics...), ". ")+"."
	hasProblems := problems != "."
	switch {
	case r.State == verdict.NotExactlyOnce && hasProblems:
		return problems
	case r.State == verdict.NotExactlyOnce:
		return "A strict check fails if there is a doubt."
	case r.State == verdict.Pending && worst.Verdict.Pending == 0:
		return "Nothing is proven wrong, but the verdict has limits."
	case r.State == verdict.Pending:
		return "Nothing is wrong yet. A client may still send records, or end their transaction."
	case r.State == verdict.Undecided && hasProblems:
		return "Nothing is proven wrong. " + problems
	case r.State == verdict.AtLeastOnce:
		return "No record is lost. " + problems
	case worst.Look == warn:
		return "Nothing is proven wrong. A doubt is a question that the requests leave open."
	case worst.Look == plain:
		return "Nothing is proven wrong. A topic without committed records cannot show that it keeps its promise."
	case slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Counts.Aborted > 0 }):
		return "Every committed record is stored once, and its producer knows it."
	}
	return "Every record is stored once, and its producer knows it."
}

// problemWords says for each kind of finding what is wrong with a record.
var problemWords = map[verdict.Kind]string{
	verdict.FalselyAcknowledged: "acknowledged, but not stored",
	verdict.Missing:             "missing",
	verdict.Skipped:             "skipped by a consumer group",
	verdict.Duplicated:          "stored more than once",
	verdict.ProbablyDuplicated:  "probably stored more than once",
	verdict.CommittedTwice:      "committed twice",
	verdict.NeverCommitted:      "in a transaction without a commit",
	verdict.Unconfirmed:         "stored, but the producer does not know it",
	verdict.CommitUnconfirmed:   "committed, but the producer does not know it",
	verdict.WrongCount:          "more or fewer than expected",
	verdict.Reordered:           "in another order than they were sent",
}

// problemsOf says how many records of some topics have which finding.
func problemsOf(topics ...verdict.Topic) (all []string) {
	for _, kind := range verdict.Kinds {
		records := 0
		for i := range topics {
			records += topics[i].Totals[kind]
		}
		if records > 0 {
			all = append(all, text.Plural(records, "record is", "records are")+" "+problemWords[kind])
		}
	}
	return all
}

func notesOf(r *verdict.Report) []string {
	notes := []string{}
	if r.WasReset() && len(r.Topics) > 0 {
		notes = append(notes, "the verdict is only about the records "+verdict.Since(r))
	}
	if len(r.Ignored) > 0 {
		notes = append(notes, "not judged: "+strings.Join(r.Ignored, ", "))
	}
	return append(notes, r.Notes...)
}
