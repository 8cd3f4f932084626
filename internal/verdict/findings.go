package verdict

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// A problem is a row of records with the same wrong result. Its method finding describes it for people.
type problem struct {
	kind    Kind
	guess   bool
	copies  []attempt   // of the first record, in the order of arrival
	last    *check.Send // of the last record
	txn     *check.Transaction
	records int
}

// An attempt is one delivery of a record.
type attempt struct {
	check.Copy
	send *check.Send
}

// returnedOffset is the offset in the broker's response, which may be that of another record.
func (a *attempt) returnedOffset() int64 {
	if a.Offset < 0 {
		return -1
	}
	return a.Offset + int64(a.Index)
}

// stored reports whether readers see this copy.
func (a *attempt) stored() bool { return a.There && a.Fate == facts.Visible }

// decisive returns the exchange that informed the client. In a transaction that is the commit, unless the batch itself failed.
func (a *attempt) decisive() *facts.Exchange {
	if x := a.send.Txn; x != nil && x.Commit != nil && a.Response == facts.Success {
		return x.Commit
	}
	return &a.Exchange
}

func (a *attempt) cause() string { return cmp.Or(a.decisive().Rule, a.Rule) }

func newProblem(f *check.Finding) *problem {
	p := &problem{kind: Kind(f.Kind), guess: f.Guess, last: f.Intent.Last(), txn: f.Transaction(), records: 1}
	for _, s := range f.Intent {
		for _, c := range s.Copies {
			p.copies = append(p.copies, attempt{c, s})
		}
	}
	slices.SortStableFunc(p.copies, func(a, b attempt) int { return a.Compare(&b.Exchange) })
	return p
}

// addFindings counts all findings, and describes the first MaxFindings.
func (t *Topic) addFindings(found *check.Topic, groups []*check.Group) {
	var explained []check.Finding
	repeats := found.Repeats
	for _, f := range found.Findings {
		kind := Kind(f.Kind)
		if kind.duplicates() {
			copies := len(f.Intent.Stored()) - 1
			if t.extra += copies; kind != ProbablyDuplicated {
				t.certainExtra += copies
			}
		}
		if f.Repeat != nil && newProblem(&f).unprovoked() { // the repeat names the identity, which says more
			repeats = append(repeats, f.Repeat)
			continue
		}
		t.Totals[kind]++
		explained = append(explained, f)
	}
	for _, p := range merge(explained) {
		t.Findings = append(t.Findings, p.finding(t.severalPartitions))
	}
	t.addRepeats(repeats)
	add := func(f Finding) {
		f.Copies = []Copy{}
		t.Totals[f.Kind] += f.Records
		t.Findings = append(t.Findings, f)
	}
	for _, lost := range found.Lost {
		t.committed -= min(t.committed, uint64(lost.Len()))
		add(lostFinding(lost))
	}
	for _, g := range groups {
		for _, s := range g.Skips {
			add(skipFinding(g.Name, s))
		}
	}
	if found.Count != nil {
		add(t.countFinding(found.Count))
	}
	slices.SortStableFunc(t.Findings, func(a, b Finding) int { return compareKinds(a.Kind, b.Kind) })
	t.Findings = t.Findings[:min(len(t.Findings), MaxFindings)]
}

func (t *Topic) shortenProducerIDs(tag producer.Tag) {
	for _, f := range t.Findings {
		for i := range f.Copies {
			f.Copies[i].ProducerID = tag.Short(f.Copies[i].ProducerID)
		}
	}
}

func compareKinds(a, b Kind) int {
	if a == b {
		return 0
	}
	return slices.Index(Kinds, a) - slices.Index(Kinds, b)
}

func lostFinding(lost check.Lost) Finding {
	n := lost.Len()
	return Finding{
		Kind: FalselyAcknowledged, Records: n, Advice: "use acks=all, and min.insync.replicas=2 for the topic",
		Text: fmt.Sprintf("%s acknowledged and lost later: a new leader of partition %d did not have %s %s",
			text.Plural(n, "record was", "records were"), lost.Partition, choose(n, "offset", "offsets"), span(lost.From, n)),
	}
}

func skipFinding(group string, s check.Skip) Finding {
	why := "it had no committed offset, and started again at the end"
	if s.OutOfRange {
		why = "it got OFFSET_OUT_OF_RANGE, and went on at a later offset"
	}
	return Finding{
		Kind: Skipped, Records: s.Records, First: fmt.Sprintf("group %q", group), Rule: s.Rule,
		Text: fmt.Sprintf("group %q committed %s that it was never sent, at %s %s of partition %d: %s",
			group, text.Plural(s.Records, "record", "records"), choose(s.Len(), "offset", "offsets"), span(s.From, s.Len()), s.Partition, why),
		Advice: "set auto.offset.reset to earliest, or to none and handle the error",
	}
}

// merge sorts findings, and joins those of the same kind about adjacent records. It returns at most MaxFindings.
func merge(all []check.Finding) (merged []*problem) {
	slices.SortStableFunc(all, compareFindings)
	for i := range all {
		p := newProblem(&all[i])
		switch n := len(merged); {
		case n > 0 && merged[n-1].continuedBy(p):
			merged[n-1].records, merged[n-1].last = merged[n-1].records+1, p.last
		case n == MaxFindings:
			return merged
		default:
			merged = append(merged, p)
		}
	}
	return merged
}

// compareFindings sorts the worst kind first, then by transaction or by offset.
func compareFindings(f, o check.Finding) int {
	if f.Kind != o.Kind {
		return compareKinds(Kind(f.Kind), Kind(o.Kind))
	}
	a, b := attempt{Copy: f.Intent[0].Copies[0]}, attempt{Copy: o.Intent[0].Copies[0]}
	if x, y := f.Transaction(), o.Transaction(); f.Kind == check.NeverCommitted {
		return cmp.Or(cmp.Compare(x.ID, y.ID), x.Began.Compare(y.Began), a.Compare(&b.Exchange))
	}
	return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.returnedOffset(), b.returnedOffset()), a.Compare(&b.Exchange), cmp.Compare(a.Index, b.Index))
}

// continuedBy reports whether o follows p: the same happened to the next record.
func (p *problem) continuedBy(o *problem) bool {
	switch {
	case p.kind != o.kind || p.guess != o.guess:
		return false
	case p.kind == NeverCommitted:
		return p.txn == o.txn
	case len(p.copies) != len(o.copies):
		return false
	}
	for i := range p.copies {
		c, next := &p.copies[i], &o.copies[i]
		if c.Number != next.Number || c.Connection != next.Connection && c.Client != next.Client || c.cause() != next.cause() ||
			c.stored() != next.stored() || c.Response != next.Response || c.Code != next.Code || c.Producer != next.Producer {
			return false
		}
		if offset := c.returnedOffset(); offset >= 0 && offset+int64(p.records) != next.returnedOffset() || offset < 0 && next.returnedOffset() >= 0 {
			return false
		}
		if c.ID >= 0 && producer.LastSequence(c.Sequence(), int32(p.records)+1) != next.Sequence() {
			return false
		}
	}
	return true
}

// A position is where a record is stored.
type position struct {
	partition int32
	offset    int64
}

// stored returns the copies that are stored, each offset once: a retry that the broker recognized has the offset of the first copy.
func (p *problem) stored() (all []*attempt) {
	seen := map[position]bool{}
	for i := range p.copies {
		c := &p.copies[i]
		if at := (position{c.Number, c.returnedOffset()}); c.stored() && !seen[at] {
			seen[at], all = true, append(all, c)
		}
	}
	return all
}

// listCopies returns at most MaxCopies copies, the stored ones first of all.
func (p *problem) listCopies() (all []Copy) {
	spare := MaxCopies - len(slices.DeleteFunc(slices.Clone(p.copies), func(a attempt) bool { return !a.stored() }))
	for i := range p.copies {
		a := &p.copies[i]
		if !a.stored() {
			if spare--; spare < 0 {
				continue
			}
		}
		c := Copy{
			Time: a.Arrived, Client: a.Client, Connection: a.Connection, Partition: a.Number, Offset: -1,
			ProducerID: a.ID, Epoch: a.Epoch, Sequence: -1, Response: responses[a.Response], Rule: a.Rule,
		}
		if a.stored() || a.There && p.kind == NeverCommitted {
			c.Offset = a.returnedOffset()
		}
		if a.ID >= 0 {
			c.Sequence = a.Sequence()
		}
		if a.Response == facts.Failure {
			c.Response = wire.ErrorText(a.Code)
		}
		if all = append(all, c); len(all) == MaxCopies {
			break
		}
	}
	return all
}

// responses has the text for each Response but Failure.
var responses = [...]string{facts.Success: "success", facts.Closed: "connection_closed", facts.Dropped: "dropped", facts.NotRequested: "not_requested"}

// cause returns the fault rule that caused the finding. For a duplicate it is the first rule that made
// the client send the record again. For other findings it is the last rule that fired on the record.
func (p *problem) cause() (rule string) {
	if last := &p.copies[len(p.copies)-1]; p.kind == Missing && last.cause() == "" && wire.IsDenial(last.Code) {
		return "" // the ACLs reject the record, whatever has happened to earlier attempts
	}
	var onStored, derived string
	for i := range p.copies {
		c := &p.copies[i]
		derived = cmp.Or(derived, c.send.Rule)
		if rule = cmp.Or(c.cause(), rule); c.stored() {
			onStored = cmp.Or(c.cause(), onStored)
		}
	}
	if e := p.copies[len(p.copies)-1].AfterMetadata(); e != nil && p.kind == FalselyAcknowledged {
		return e.Rule
	}
	if p.kind.duplicates() {
		first, before := p.repeated(), ""
		for i := first; i < len(p.copies)-1; i++ {
			before = cmp.Or(before, p.copies[i].cause())
		}
		return cmp.Or(before, p.copies[first].send.Rule, p.copies[0].cause(), derived, rule)
	}
	if p.txn != nil && p.txn.Delayed != nil && p.kind != Missing && p.kind != NeverCommitted {
		rule = cmp.Or(p.txn.Delayed.Rule, rule)
	} else if p.kind == Unconfirmed {
		rule = cmp.Or(onStored, rule)
	}
	if p.txn != nil {
		derived = cmp.Or(derived, p.txn.Rule)
	}
	return cmp.Or(rule, derived)
}

// repeated returns the index of the copy after which the client wrote a duplicated record again: the first stored copy, or in a
// transaction its last retry.
func (p *problem) repeated() int {
	first := slices.IndexFunc(p.copies, func(a attempt) bool { return a.stored() })
	for i, c := range p.copies {
		if c.send.Txn != nil && c.send == p.copies[first].send && c.stored() {
			first = i
		}
	}
	return first
}
