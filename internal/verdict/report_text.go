package verdict

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// linesShown is the number of findings of a kind that String prints.
const linesShown = 20

func compareCopies(a, b Copy) int {
	return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
}

// offsetsHold returns text such as "offsets 41 to 43 and 57 to 59 hold" for a row of records. copies are those of
// the first record. more copies are only counted.
func offsetsHold(copies []Copy, records, more int, severalPartitions bool) string {
	var places []string
	for _, c := range copies {
		place := span(c.Offset, records)
		if severalPartitions {
			place += fmt.Sprintf(" (partition %d)", c.Partition)
		}
		places = append(places, place)
	}
	places = text.AppendMore(places, more)
	if len(places) == 1 {
		return choose(records, "offset "+places[0]+" holds", "offsets "+places[0]+" hold")
	}
	return "offsets " + text.JoinAnd(places) + " hold"
}

// span is the offsets of records in a row: 41, or 41 to 43.
func span(first int64, records int) string {
	return choose(records, fmt.Sprint(first), fmt.Sprintf("%d to %d", first, first+int64(records)-1))
}

func choose[N int | int32 | uint64](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// NothingProduced is the first line of a report without topics.
const NothingProduced = "no batch was produced\n"

// Since says from when on a report counts, such as "since the last reset". It is empty if there were no records before that.
func Since(r *Report) string {
	switch {
	case r.wasReset:
		return "since the last reset"
	case r.resumed:
		return "since the start"
	}
	return ""
}

// String is the verdict on each topic, and what it does not cover.
func (r Report) String() string { return Text(r, r.State.Result()) }

// Text is Report.String for a run with a result of its own. An undecided run calls no topic exactly once, because a doubt about
// one topic may be damage in another.
func Text(r Report, result Result) string {
	var b strings.Builder
	groups, ignored := r.Groups, strings.Join(r.Ignored, ", ")
	if r.Suite != nil {
		writeForSuite(&b, r.Topics, result)
		groups, ignored = troubledGroups(&r), text.ListFew(r.Ignored, namesShown)
	} else {
		for i := range r.Topics {
			b.WriteString(r.Topics[i].text(result))
		}
	}
	if len(r.Ignored) > 0 {
		fmt.Fprintf(&b, "not judged: %s\n", ignored)
	} else if since := Since(&r); len(r.Topics) == 0 && since != "" {
		fmt.Fprintf(&b, "no batch was produced %s\n", since)
	} else if len(r.Topics) == 0 {
		b.WriteString(NothingProduced)
	}
	for _, g := range groups {
		fmt.Fprintln(&b, g)
	}
	for _, n := range r.Notes {
		fmt.Fprintf(&b, "note: %s\n", n)
	}
	if c := r.Cluster; c != (ClusterCounts{}) {
		fmt.Fprintf(&b, "brokers: %s, %s\n", text.Plural(c.Crashes, "crash", "crashes"), text.Plural(c.LeadersMoved, "leader moved", "leaders moved"))
	}
	for _, l := range r.Limits {
		fmt.Fprintf(&b, "limit: %s\n", l)
	}
	return b.String()
}

// String is one line for a topic without findings. Otherwise each finding has a line,
// and its cause and what to do follow below.
func (t Topic) String() string { return t.text(t.State.Result()) }

func (t *Topic) text(ofRun Result) string {
	var b strings.Builder
	name := text.Printable(t.Name)
	if t.Deleted {
		name += " (deleted)"
	}
	h := HeadlineOf(t, ofRun)
	fmt.Fprintf(&b, "%s %s%s\n", name, h.Claim, h.Detail)
	for _, kind := range Kinds {
		t.write(&b, kind)
	}
	if t.DecidedBy != "" {
		fmt.Fprintf(&b, "    decided by %s\n", t.DecidedBy)
	}
	for _, d := range t.Doubts {
		fmt.Fprintf(&b, "  doubt  %s\n    decided by %s\n", d.Text, d.DecidedBy)
	}
	for _, n := range t.Notes {
		fmt.Fprintf(&b, "  note  %s\n", n)
	}
	if n := t.Counts.Unknown; n > 0 {
		fmt.Fprintf(&b, "  limit  the cluster did not respond to %s, and its log could not be read\n", text.Plural(n, "batch", "batches"))
	}
	for _, l := range t.Limits {
		fmt.Fprintf(&b, "  limit  %s\n", l)
	}
	return b.String()
}

// A Headline is the state of a topic in words. Claim and Detail follow its name.
type Headline struct {
	Claim  string // such as: is exactly once
	Detail string // begins with a space or a colon, or is empty
	IsKept bool   // the claim is that the topic has kept its promise
}

// HeadlineOf returns the headline of a topic in a run with a result. It never claims a state without the doubts about it.
func HeadlineOf(t *Topic, ofRun Result) Headline {
	promise, doubts := "exactly once", unless(t.Doubts)
	if t.State == AtLeastOnce || t.State == NotExactlyOnce && t.promise == PromiseAtLeastOnce {
		promise = "at least once"
	}
	h := Headline{Claim: "is " + promise, Detail: doubts, IsKept: true}
	if ofRun == ResultUndecided && t.State == ExactlyOnce {
		h = Headline{Claim: "has no finding"}
	}
	seed, counts := fmt.Sprintf(" (seed %d)", t.Seed), ": "+t.Counts.summary()
	switch {
	case t.State == NotExactlyOnce && t.strict && !t.failed():
		return Headline{Claim: "fails the strict check", Detail: seed + ": it is " + promise + doubts}
	case t.State == NotExactlyOnce:
		return Headline{Claim: "is not " + promise, Detail: seed}
	case t.State == Undecided:
		return t.undecidedHeadline(ofRun, seed)
	case t.State == Pending && t.Pending == 0:
		return Headline{Claim: "is pending", Detail: ": not everything could be judged"}
	case t.State == Pending:
		return Headline{Claim: "is pending", Detail: ": a client may still send " + text.Plural(t.Pending, "record", "records")}
	case t.finished: // it has records, although the counts may show none
	case t.Counts.Batches == 0 && t.read:
		counts = ": it was only read"
	case t.Counts.Batches == 0:
		return Headline{Claim: "has no records"}
	case t.Counts.Records == t.Counts.Aborted:
		return Headline{Claim: "has no committed records", Detail: counts}
	}
	h.Detail += counts
	return h
}

// undecidedHeadline has the word UNDECIDED only if that is the result of the run, too.
func (t *Topic) undecidedHeadline(ofRun Result, seed string) Headline {
	state, counts := "in doubt", t.Counts.summary()
	if ofRun == ResultUndecided {
		state = ofRun.Word()
	}
	if t.Counts.Batches == 0 && t.read {
		counts = "it was only read"
	}
	return Headline{Claim: "is " + state, Detail: seed + ": " + counts}
}

// write writes the first findings of a kind. If findings in a row have the same cause or advice, it writes that once,
// after the last one.
func (t *Topic) write(b *strings.Builder, kind Kind) {
	var all []Finding
	for _, f := range t.Findings {
		if f.Kind == kind {
			all = append(all, f)
		}
	}
	shown := all[:min(len(all), linesShown)]
	for i, f := range shown {
		fmt.Fprintf(b, "  %s  %s\n", strings.ReplaceAll(string(kind), "_", " "), f.Text)
		last := i+1 == len(shown)
		if more := len(all) - len(shown); last && more > 0 {
			fmt.Fprintf(b, "    and %d more, %s in all\n", more, text.Plural(t.Totals[kind], "record", "records"))
		}
		if f.Rule != "" && (last || shown[i+1].Rule != f.Rule) {
			fmt.Fprintf(b, "    caused by %q\n", f.Rule)
		}
		if f.Advice != "" && (last || shown[i+1].Advice != f.Advice) {
			fmt.Fprintf(b, "    to do: %s\n", f.Advice)
		}
	}
}

func (c *Counts) summary() string {
	parts := []string{fmt.Sprintf("%s in %s", text.Plural(c.Records, "record", "records"), text.Plural(c.Batches, "batch", "batches"))}
	parts = appendCount(parts, c.Aborted, "record aborted", "records aborted")
	parts = appendCount(parts, c.ResponsesLost, "response lost", "responses lost")
	parts = appendCount(parts, c.FalseErrors, "response replaced by an error", "responses replaced by an error")
	parts = appendCount(parts, c.Duplicates, "retry recognized", "retries recognized")
	parts = appendCount(parts, c.NotRequested, "batch sent with acks=0", "batches sent with acks=0")
	return strings.Join(parts, ", ")
}

// CountsText returns all counts in words. It begins with those that a headline has.
func CountsText(c *Counts) string {
	parts := []string{c.summary()}
	parts = appendCount(parts, uint64(c.Producers), "idempotent producer", "idempotent producers")
	parts = appendCount(parts, c.OutOfOrder, "out of order", "out of order")
	parts = appendCount(parts, c.Fenced, "fenced", "fenced")
	parts = appendCount(parts, c.Rejected, "rejected", "rejected")
	parts = appendCount(parts, c.NotReceived, "stopped by a fault rule", "stopped by a fault rule")
	parts = appendCount(parts, c.Unknown, "unknown outcome", "unknown outcomes")
	return strings.Join(parts, ", ")
}

// appendCount appends a count in words, unless it is 0.
func appendCount(parts []string, n uint64, one, many string) []string {
	if n == 0 {
		return parts
	}
	return append(parts, text.Plural(n, one, many))
}
