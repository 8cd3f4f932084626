package verdict

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file writes the verdict of a suite. Its tests often have a topic each, so the text goes by client and cause, and not by topic.

const (
	namesShown  = 3  // of topics, groups, or the tests of earlier copies
	testsShown  = 10 // that were running at the time of the damage
	causesShown = 10
)

// NameTests returns a report whose findings name their tests. running returns the tests that were running at a time.
func NameTests(r Report, running func(time.Time) []string) Report {
	r.Topics = slices.Clone(r.Topics)
	for i := range r.Topics {
		t := &r.Topics[i]
		t.Findings = slices.Clone(t.Findings)
		for n := range t.Findings {
			f := &t.Findings[n]
			if len(f.Copies) == 0 {
				continue
			}
			f.Tests, f.EarlierTests = running(f.blamed().Time), running(f.Copies[0].Time)
			if slices.ContainsFunc(f.EarlierTests, func(name string) bool { return slices.Contains(f.Tests, name) }) {
				for _, name := range f.EarlierTests { // they overlap, so any of them may have sent it
					f.Tests = text.AppendNew(f.Tests, name)
				}
				f.EarlierTests = nil
			}
		}
	}
	return r
}

// blamed returns the copy that has done the damage. The finding must have copies.
func (f *Finding) blamed() *Copy {
	for i, c := range slices.Backward(f.Copies) {
		if c.Offset >= 0 || !f.Kind.duplicates() {
			return &f.Copies[i]
		}
	}
	return &f.Copies[0]
}

// ClientOf returns the id of the client that has done the damage of a finding, or "".
func ClientOf(f *Finding) string {
	if len(f.Copies) == 0 {
		return ""
	}
	return f.blamed().Client
}

// A cause has the findings of all topics that one mistake of one client explains.
type cause struct {
	example *Finding
	topic   *Topic // of the example

	records               int
	isPartial             bool // a topic has more findings than it lists
	isProved              bool // in at least one topic
	topics, tests, before []string
}

// causesOf groups the findings that break a promise, the worst kind first.
func causesOf(topics []Topic) (all []*cause) {
	type key struct {
		kind                       Kind
		client, rule, advice, text string
	}
	byKey := map[key]*cause{}
	for i := range topics {
		t := &topics[i]
		for n := range t.Findings {
			f := &t.Findings[n]
			if t.State.Passed() || t.promise.Allows(f.Kind) {
				continue
			}
			k := key{kind: f.Kind, client: ClientOf(f), rule: f.Rule, advice: f.Advice}
			if len(f.Copies) == 0 {
				k.text = t.Name + f.Text // a wrong count, or a group that skipped records
			}
			if byKey[k] == nil {
				byKey[k] = &cause{example: f, topic: t}
				all = append(all, byKey[k])
			}
			byKey[k].add(t, f)
		}
	}
	slices.SortStableFunc(all, func(a, b *cause) int { return compareKinds(a.example.Kind, b.example.Kind) })
	return all
}

func (c *cause) add(t *Topic, f *Finding) {
	c.records += f.Records
	c.isProved = c.isProved || t.Totals[f.Kind] > t.unproven[f.Kind]
	c.isPartial = c.isPartial || len(t.Findings) == MaxFindings
	if n := len(c.topics); n == 0 || c.topics[n-1] != t.Name {
		c.topics = append(c.topics, t.Name)
	}
	for _, name := range f.Tests {
		c.tests = text.AppendNew(c.tests, name)
	}
	for _, name := range f.EarlierTests {
		c.before = text.AppendNew(c.before, name)
	}
}

// deeds says what a client did, for each kind of finding that has copies. %s is a number of records.
var deeds = map[Kind]string{
	FalselyAcknowledged: "got acks for %s that the broker does not have",
	Missing:             "lost %s",
	Duplicated:          "stored %s more than once",
	ProbablyDuplicated:  "probably stored %s more than once",
	CommittedTwice:      "committed %s twice",
	NeverCommitted:      "never committed %s",
	Unconfirmed:         "never got an ack for %s",
	CommitUnconfirmed:   "never got an ack for the commit of %s",
	Reordered:           "stored %s out of order",
}

func (c *cause) headline() string {
	if len(c.example.Copies) == 0 {
		return "in " + topicsText(c.topics)
	}
	records := text.Plural(c.records, "record", "records")
	if c.isPartial {
		records = "at least " + records
	}
	deed := fmt.Sprintf(deeds[c.example.Kind], records)
	if c.example.Kind == Missing && !c.isProved {
		deed = "may have " + deed
	}
	return fmt.Sprintf("client %q %s in %s", ClientOf(c.example), deed, topicsText(c.topics))
}

func (c *cause) write(b *strings.Builder) {
	f, example := c.example, ""
	if len(c.topics) > 1 {
		example = "for example, in " + text.Printable(c.topic.Name) + ", "
	} else if c.records > f.Records {
		example = "for example, "
	}
	fmt.Fprintf(b, "%s\n  %s  %s%s\n", c.headline(), strings.ReplaceAll(string(f.Kind), "_", " "), example, f.Text)
	if len(c.tests) > 0 {
		fmt.Fprintf(b, "    during %s\n", testsText(c.tests, testsShown))
	}
	if len(c.before) > 0 {
		fmt.Fprintf(b, "    first sent during %s, which ended before the retry\n", testsText(c.before, namesShown))
	}
	if f.Rule != "" {
		fmt.Fprintf(b, "    caused by %q (seed %d)\n", f.Rule, c.topic.Seed)
	}
	if f.Advice != "" {
		fmt.Fprintf(b, "    to do: %s\n", f.Advice)
	}
	if c.topic.DecidedBy != "" {
		fmt.Fprintf(b, "    decided by %s\n", c.topic.DecidedBy)
	}
}

// A remark is a doubt, a note or a limit. Of those that are alike, the text has only the first.
type remark struct {
	label, text string
	topics      []string
}

// remarksOf groups the doubts by kind, and the notes and limits by their words.
func remarksOf(topics []Topic) (all []*remark) {
	byKey := map[string]*remark{}
	add := func(t *Topic, key, label, sentence string) {
		if byKey[key] == nil {
			byKey[key] = &remark{label: label, text: sentence}
			all = append(all, byKey[key])
		}
		byKey[key].topics = append(byKey[key].topics, t.Name)
	}
	for i := range topics {
		t := &topics[i]
		for _, d := range t.Doubts {
			add(t, string(d.Kind), "doubt", d.Text+"\n    decided by "+d.DecidedBy)
		}
		for _, note := range t.Notes {
			add(t, withoutNumber(note), "note", note)
		}
		for _, limit := range t.Limits {
			add(t, withoutNumber(limit), "limit", limit)
		}
		if t.State == Pending || t.State == NotExactlyOnce && !t.failed() { // no finding says why it has not passed
			h := HeadlineOf(t, t.State.Result())
			add(t, h.Claim, "result", "it "+h.Claim+h.Detail)
		}
	}
	return all
}

var leadingNumber = text.Regexp(`^\d+ (records?|batch(es)?) (is |are |was |were )?`)

func withoutNumber(sentence string) string { return leadingNumber().ReplaceAllString(sentence, "") }

func (r *remark) write(b *strings.Builder) {
	fmt.Fprintf(b, "%s for %s: %s\n", r.label, topicsText(r.topics[:1]), r.text)
	if len(r.topics) > 1 {
		fmt.Fprintf(b, "    the same for %s\n", topicsText(r.topics[1:]))
	}
}

// writeForSuite writes each cause once. It lists the topics that have passed only if the whole run has.
func writeForSuite(b *strings.Builder, topics []Topic, ofRun Result) {
	causes := causesOf(topics)
	for _, c := range causes[:min(len(causes), causesShown)] {
		c.write(b)
	}
	if more := len(causes) - causesShown; more > 0 {
		fmt.Fprintf(b, "and %s\n", text.Plural(more, "more problem", "more problems"))
	}
	for _, r := range remarksOf(topics) {
		r.write(b)
	}
	if ofRun == ResultPassed {
		writePassed(b, topics, ExactlyOnce, "exactly once")
		writePassed(b, topics, AtLeastOnce, "at least once")
	}
}

func writePassed(b *strings.Builder, topics []Topic, state State, how string) {
	var names []string
	for i := range topics {
		if t := &topics[i]; t.State == state && t.committed > 0 && len(t.Notes) == 0 { // a note names records that were not judged
			names = append(names, t.Name)
		}
	}
	if len(names) > 0 {
		fmt.Fprintf(b, "every record is stored %s in %s\n", how, topicsText(names))
	}
}

// troubledGroups returns the first consumer groups that have skipped or repeated records in a topic that has not passed.
func troubledGroups(r *Report) (troubled []Group) {
	for _, g := range r.Groups {
		if g.ReadAgain+g.Skipped == 0 || len(troubled) == namesShown {
			continue
		}
		if slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Name == g.Topic && !t.State.Passed() }) {
			troubled = append(troubled, g)
		}
	}
	return troubled
}

func topicsText(names []string) string {
	return choose(len(names), "topic ", "topics ") + text.Printable(text.JoinAnd(text.FirstFew(names, namesShown)))
}

// testsText quotes the names, because those of some runners are sentences.
func testsText(names []string, shown int) string {
	var quoted []string
	for _, name := range names {
		quoted = append(quoted, strconv.Quote(name))
	}
	return choose(len(names), "test ", "tests ") + text.JoinAnd(text.FirstFew(quoted, shown))
}
