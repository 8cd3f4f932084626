package verdict

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
)

// A Promise is the delivery guarantee that a program claims. The empty one is the default.
type Promise string

const (
	// PromiseExactlyOnce fails for any finding. It is the default.
	PromiseExactlyOnce Promise = "exactly-once"
	// PromiseAtLeastOnce reports duplicates, and fails for lost records.
	PromiseAtLeastOnce Promise = "at-least-once"
)

// A QueryError names an invalid value of a query, and the valid ones.
type QueryError struct{ Message, Want string }

func (e *QueryError) Error() string { return e.Message + ": want " + e.Want }

// ParsePromise reads exactly-once or at-least-once.
func ParsePromise(text string) (Promise, error) {
	if p := Promise(text); p == PromiseExactlyOnce || p == PromiseAtLeastOnce {
		return p, nil
	}
	return "", &QueryError{Message: fmt.Sprintf("invalid expect %q", text), Want: fmt.Sprintf("%s or %s", PromiseExactlyOnce, PromiseAtLeastOnce)}
}

// Allows reports whether a finding keeps the promise. At least once, a record may be stored twice, or without its client
// knowing. A WrongCount may be either, see Topic.checkDistinct.
func (p Promise) Allows(k Kind) bool {
	return p == PromiseAtLeastOnce && (k.duplicates() || k == Unconfirmed || k == CommitUnconfirmed)
}

// Criteria is what a user has said about the records of a run. The zero value judges all topics as exactly once.
type Criteria struct {
	Expect   Promise
	ExpectIn map[string]Promise `json:",omitempty"` // for single topics, in place of Expect
	Ignore   []string           // patterns of topics and clients that are not judged, see Ignores and Exempts
	Identity identity.Set
	Strict   bool // see Query
}

// IdentityOf returns the identity of a topic.
func (c Criteria) IdentityOf(topic string) identity.Identity {
	id, _ := c.Identity.For(topic)
	return id
}

// QueryUnder returns a query with the criteria for all that it leaves open.
func QueryUnder(q Query, c Criteria) Query {
	if q.Expect == "" {
		q.Expect, q.expectIn = c.Expect, c.ExpectIn
	}
	q.Ignore, q.Strict = slices.Concat(q.Ignore, c.Ignore), q.Strict || c.Strict
	return q
}

// PromiseOf returns the promise that a topic was judged by.
func PromiseOf(t Topic) Promise { return t.promise }

// AllIgnored explains a run in which only ignored topics have batches.
const AllIgnored = "nothing was judged, because every record is in an ignored topic or from an ignored client"

// CheckIgnore returns an error unless the text is a pattern of path.Match, for topics or, after "client=", for client ids.
func CheckIgnore(pattern string) error {
	if _, err := path.Match(pattern, ""); err != nil || pattern == "" || pattern == clientPrefix {
		return &QueryError{Message: fmt.Sprintf("invalid ignore %q", pattern), Want: "a topic, a pattern such as '*-changelog', or client=ID"}
	}
	return nil
}

// Check returns an error if the promise or a pattern of the query is invalid.
func (q *Query) Check() (err error) {
	if q.Expect != "" {
		_, err = ParsePromise(string(q.Expect))
	}
	for _, pattern := range q.Ignore {
		err = cmp.Or(err, CheckIgnore(pattern))
	}
	return err
}

// Ignores reports whether a topic matches one of the patterns.
func Ignores(patterns []string, topic string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		match, _ := path.Match(pattern, topic)
		return match
	})
}

// surplusAllowed reports whether the topic may have more records than expected, and has. If none is expected, none is a duplicate.
func (t *Topic) surplusAllowed() bool {
	return t.promise == PromiseAtLeastOnce && t.Expected != nil && *t.Expected > 0 && t.committed > *t.Expected && t.hidden() == 0
}

// hidden returns how many expected records are missing although the number is reached, because duplicates take their place. Equal
// records may be on purpose, so they count only if there is no surplus.
func (t *Topic) hidden() int {
	if t.promise != PromiseAtLeastOnce || t.Expected == nil || t.committed < *t.Expected {
		return 0
	}
	copies := 0
	switch {
	case t.Totals[ProbablyDuplicated] > 0 && t.committed == *t.Expected:
		copies = max(t.extra, t.certainExtra)
	case t.Totals[Duplicated]+t.Totals[CommittedTwice] > 0:
		copies = t.certainExtra
	}
	return max(0, copies-int(t.committed-*t.Expected))
}

// checkDistinct reports the records that duplicates hide, as pending or as a finding.
func (t *Topic) checkDistinct() {
	n := t.hidden()
	if n == 0 {
		return
	}
	t.Findings = slices.DeleteFunc(t.Findings, func(f Finding) bool { return f.Kind == WrongCount })
	if delete(t.Totals, WrongCount); !t.final {
		t.Pending = max(t.Pending, n)
		return
	}
	t.Totals[WrongCount] = n
	advice := "look for records that the program gave up after an error, or that it never sent"
	if t.explainsShortage(n) {
		advice = ""
	}
	t.Findings = append(t.Findings, Finding{
		Kind: WrongCount, Records: n, Copies: []Copy{}, Advice: advice,
		Text: fmt.Sprintf("%s expected, and %d stored without the duplicates", text.Plural(*t.Expected, "record was", "records were"), max(0, int(*t.Expected)-n)),
	})
}
