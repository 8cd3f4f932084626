// Package verdict has the report that users read: states, findings, doubts, and their sentences.
//
// NewReport passes the facts that the journal has recorded to package check, and describes the result. The exported
// fields of Report and Query, and their JSON, are part of the public API.
//
// The package imports neither the broker nor the journal.
package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DefaultRetryTimeout is how long a client may take to send a record again, more than any
// stock client's request timeout. After that an open question is a finding.
const DefaultRetryTimeout = 65 * time.Second

// A Run is all that a report is made of.
type Run struct {
	Seed     uint64
	WasReset bool // after batches had arrived
	History  facts.History
	Log      facts.Log
	Shares   []facts.Share
	Topics   []Observed // deleted ones first
	Empty    []string   // declared topics without records
	Cluster  ClusterCounts

	ProducerTag producer.Tag // the report leaves it out of producer ids

	OpenConnections map[int64]bool // only for the verdict of a suite
}

// Observed is what the journal knows about a topic, besides the history and the log.
type Observed struct {
	facts.Topic
	Counts            Counts
	Produced          bool // a batch arrived for it
	Deleted           bool
	SeveralPartitions bool
	InFlight          int     // records that the broker is handling
	Expected          *uint64 // number of records, nil if unknown
	Complete          bool    // it has the same records as in a run without faults
	Uncompared        int     // acknowledged records that the history no longer has
	Expired           int     // stored records that were older than retention.ms when they arrived
	Stuck             bool    // a partition had no leader, because its only replica was down
	DirtyReader       string  // the client id of a consumer that was sent aborted records, "" for none
	Hiding            []OpenTransaction
	Unscanned         string // why not all records were compared by their identity, "" if they were

	Finished          bool // a client has finished a write from before the broker's start, by a retry or a commit
	UncomparedEarlier int  // records from before the start that later ones were not compared with

	Unstored      []Reported // records that the program has reported as written, and that the log lacks
	UnstoredError error      // why the log could not be searched for them, or nil
}

// An OpenTransaction keeps consumers with read_committed from reading later records.
type OpenTransaction struct {
	ID        string // "" if all its records are from before the start
	Partition int32
	Offset    int64 // of its first record
	Hidden    int   // later records that are committed
}

// NewReport checks a run, and describes the topics that q names. A topic without batches is left out, unless there
// is something to say about it.
func NewReport(run *Run, q Query) Report {
	truth := check.Truth{Records: map[facts.Topic]int{}, Complete: map[facts.Topic]bool{}, Ordered: q.Ordered, Sharing: sharingOf(q)}
	for _, o := range run.Topics {
		if o.Expected != nil {
			truth.Records[o.Topic] = int(*o.Expected)
		}
		truth.Complete[o.Topic] = o.Complete
	}
	history := run.History
	exempt := removeExempt(&history, q.Ignore)
	var suite *SuiteCounts
	if q.sharing != nil && q.sharing.IsSuite { // also for a strict query
		suite = prepareForSuite(&history, q, run.OpenConnections, exempt)
	}
	result := check.Check(&history, run.Log, truth)
	groups := map[facts.Topic][]*check.Group{}
	for _, g := range result.Groups {
		groups[g.Topic] = append(groups[g.Topic], g)
	}
	shares := describeShares(run.Shares, run.Log)
	r := Report{Seed: run.Seed, Topics: []Topic{}, Cluster: run.Cluster, Suite: suite, final: q.Final, wasReset: run.WasReset, resumed: run.History.Resumed}
	ignored := func(name string) bool { return q.Topics == nil && Ignores(q.Ignore, name) }
	for i := range run.Topics {
		o := &run.Topics[i]
		if ignored(o.Name) && (o.Produced || o.Expected != nil) {
			r.Ignored = append(r.Ignored, o.Name)
		}
		if !Judges(q, o.Name) {
			continue
		}
		for _, g := range groups[o.Topic] {
			r.Groups = append(r.Groups, describeGroup(g))
		}
		for _, g := range shares[o.Topic] {
			r.Groups = append(r.Groups, *g)
		}
		t := newTopic(run, o, cmp.Or(result.Topics[o.Topic], &check.Topic{}), groups[o.Topic], outputsOf(o.Topic, groups, run.Log), q)
		if result.HasSlowRetry && t.State == Undecided {
			t.Notes = append(t.Notes, slowRetryNote)
		}
		if exempt[o.Topic].isAll && o.Expected == nil && len(t.Findings)+len(t.Doubts) == 0 && q.Topics == nil {
			r.Ignored = append(r.Ignored, o.Name)
			continue
		}
		t.note(exempt[o.Topic].batches, "batch", "batches", "of ignored clients went unchecked")
		asked := q.Topics != nil && t.read
		if o.Produced || o.Expected != nil || asked || len(t.Findings)+len(t.Doubts)+len(t.Notes) > 0 {
			r.Topics = append(r.Topics, t)
		}
		if r.Suite != nil {
			r.Suite.Untested += t.untested
		}
	}
	for _, name := range run.Empty {
		if q.Topics == nil && !ignored(name) && len(r.Topics)+len(r.Groups) > 0 {
			r.Notes = append(r.Notes, fmt.Sprintf("topic %s was declared, and stayed empty", text.Printable(name)))
		}
	}
	if run.History.Resumed && len(r.Topics) > 0 {
		r.Notes = append(r.Notes, "the verdict is only about the records since the broker's restart")
	}
	slices.SortStableFunc(r.Topics, func(a, b Topic) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortStableFunc(r.Groups, func(a, b Group) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Topic, b.Topic)) })
	r.Ignored = slices.Compact(slices.Sorted(slices.Values(r.Ignored)))
	r.Summarize()
	return r
}

// Judges reports whether a query asks for the verdict on a topic.
func Judges(q Query, topic string) bool {
	if q.Topics != nil {
		return slices.Contains(q.Topics, topic)
	}
	return !Ignores(q.Ignore, topic)
}

// ExpiredText says what is wrong with the records of Observed.Expired, and what helps.
const ExpiredText = "older than the topic's retention.ms on arrival, and so due for deletion at once: " +
	"leave the timestamp to the client, or set message.timestamp.type=LogAppendTime"

func newTopic(run *Run, o *Observed, found *check.Topic, groups []*check.Group, outputs []string, q Query) Topic {
	promise := cmp.Or(q.expectIn[o.Name], q.Expect)
	t := Topic{
		Name: o.Name, Deleted: o.Deleted, Seed: run.Seed, Counts: o.Counts, Expected: o.Expected, Pending: found.Pending + o.InFlight,
		Totals: map[Kind]int{}, Findings: []Finding{},
		severalPartitions: o.SeveralPartitions, promise: promise, final: q.Final, strict: q.Strict,
		committed: uint64(run.Log.Visible[o.Topic]), read: len(groups) > 0, finished: o.Finished,
	}
	if IsOfSuite(q) {
		found, groups = t.keepSharedDamage(found, groups, sharingOf(q), run.OpenConnections)
	}
	t.addFindings(found, groups)
	c := circumstances{
		topic: o.Name, outputs: outputs, others: othersOf(o.Topic, groups, run.Log), hasEqual: found.HasEqual,
		hasLag: slices.ContainsFunc(groups, func(g *check.Group) bool { return g.Lag > 0 }), count: t.countState(),
	}
	t.Doubts = describeDoubts(found.Doubts, promise, c)
	t.mayRepeat = promise == PromiseAtLeastOnce && (found.Doubts[check.DoubtEqual] != nil || found.Doubts[check.DoubtBeforeRestart] != nil)
	t.shortenProducerIDs(run.ProducerTag)
	t.addUnstored(o.Unstored)
	if o.UnstoredError != nil {
		t.Limits = append(t.Limits, "the records that the program has reported as written were not looked up: "+o.UnstoredError.Error())
	}
	if !q.Ordered {
		t.note(found.Reordered, "record is", "records are", "after records that the client sent later: a retry changed the order (--ordered makes this a finding)")
	}
	if o.Complete {
		t.note(found.Overruled, "record is", "records are", "doubtful after a fault, but the topic has exactly the same records as without faults")
	} else {
		t.note(found.Overruled, "record is", "records are", "equal to others that a fault affected, but the topic has the expected number of records")
	}
	t.note(o.Expired, "record was", "records were", ExpiredText)
	for _, x := range o.Hiding {
		name := fmt.Sprintf("transaction %q", x.ID)
		if x.ID == "" {
			name = "a transaction from before the start"
		}
		t.Notes = append(t.Notes, fmt.Sprintf("%s is open since offset %d of partition %d, and hides %s from consumers with read_committed",
			name, x.Offset, x.Partition, text.Plural(x.Hidden, "later record", "later records")))
	}
	if o.DirtyReader != "" {
		t.Notes = append(t.Notes, fmt.Sprintf("consumer %q may have read aborted records: it needs isolation.level=read_committed", o.DirtyReader))
	}
	if o.Stuck {
		t.Notes = append(t.Notes, "no other broker could lead a partition while its broker was down, because it has one replica")
	}
	if o.Uncompared > 0 {
		t.Limits = append(t.Limits, text.Plural(o.Uncompared, "acknowledged record was", "acknowledged records were")+" not compared with later ones, because there were too many: --identity compares them")
	}
	if o.UncomparedEarlier > 0 {
		t.Limits = append(t.Limits, text.Plural(o.UncomparedEarlier, "older record", "older records")+" from before the broker's restart may have been written again: only the last ones were compared")
	}
	if found.Unreadable != "" {
		t.incomplete = true
		t.Limits = append(t.Limits, fmt.Sprintf("transaction %q could not be judged, because its records cannot be read any more: keep the records until the verdict", found.Unreadable))
	}
	if run.History.Incomplete && o.Produced {
		t.incomplete = true
		t.Limits = append(t.Limits, "later records could not be judged, because too many earlier ones had failed")
	}
	if o.Unscanned != "" {
		t.Limits = append(t.Limits, o.Unscanned)
	}
	t.describeScan(run.Log.Scans[o.Topic])
	t.summarize()
	if t.isSuspected() {
		t.setAnswer(c.decidedBy(DoubtEqual))
	} else if t.hasUnproven() {
		t.setAnswer(t.decidesUnproven())
	}
	if q.withMarks {
		t.marks = newMarks(o.Topic, found, t.Doubts)
	}
	return t
}

// note adds a note that begins with a number, unless that is 0.
func (t *Topic) note(n int, one, many, s string) {
	if n > 0 {
		t.Notes = append(t.Notes, text.Plural(n, one, many)+" "+s)
	}
}

// Contents sums up the records of a topic. Topics with the same records have the same sum, in any order and with any timestamps.
type Contents struct{ Records, Sum uint64 }

// Add adds a record. It never fails.
func (c *Contents) Add(_ int32, _ *kmsg.RecordBatch, r *recordbatch.Record) error {
	c.Records++
	c.Sum += facts.HashContent(r)
	return nil
}
