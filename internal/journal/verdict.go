package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// replicationTime is how long other brokers may take to get records that the leader has acknowledged with acks=1. Before that, the
// log seems to end earlier.
const replicationTime = time.Second

// waitStep is how often a verdict that waits looks again.
const waitStep = 20 * time.Millisecond

// maxScans is the number of verdicts that compare identities at a time, because each
// reads the log and may take 250 MB. Further ones wait.
const maxScans = 2

// maxCompared is the largest topic, in records, that is searched for equal records without an identity. One topic takes about
// 50 MB and half a second.
const maxCompared = 1_000_000

// Verdict draws the verdict on the topics that q names. Before, it waits up to a second
// for the Produce requests that are being handled. The error is that of ctx, or says what is invalid in q.
func (j *Journal) Verdict(ctx context.Context, q verdict.Query) (verdict.Report, error) {
	if err := q.Check(); err != nil {
		return verdict.Report{}, err
	}
	began := time.Now()
	if q.Wait > 0 && len(j.Topics()) > 0 {
		q.Asked = began // else it waits for the first records
	}
	for checked, counted := false, false; ; {
		upTo := j.AwaitInFlight(ctx)
		r := j.report(q, upTo, false)
		if err := ctx.Err(); err != nil {
			return verdict.Report{}, err
		}
		if !counted && j.countEqual(ctx, &r, false) {
			counted = true // only once, because clients may go on writing records again
			continue
		}
		if r.State == verdict.Pending && !checked {
			checked = true
			if j.checkUncommitted(ctx, false) {
				continue
			}
		}
		if left := q.Wait - time.Since(began); r.State == verdict.Pending && left > 0 {
			wait(ctx, min(left, waitStep))
			continue
		}
		if q.Final {
			if r.State == verdict.Pending && q.Wait > 0 && j.options.Finish != nil {
				j.options.Finish(ctx)
				upTo = j.AwaitInFlight(ctx)
			}
			j.checkUncommitted(ctx, true)
			if r = j.report(q, upTo, true); j.countEqual(ctx, &r, true) {
				r = j.report(q, upTo, true)
			}
		}
		return r, j.judgeIdentity(ctx, q, &r)
	}
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// countEqual counts the stored records that equal those that were probably written again. It reports whether there are any
// that it had not counted before. Then the report has to be drawn again.
func (j *Journal) countEqual(ctx context.Context, r *verdict.Report, final bool) (counted bool) {
	if r.State != verdict.NotExactlyOnce && r.State != verdict.AtLeastOnce && !final || j.beginScan(ctx) != nil {
		return false
	}
	defer j.endScan()
	for i := range r.Topics {
		t := &r.Topics[i]
		var tracked *verdict.Tracked
		var equal *verdict.EqualRecords
		j.withLock(func() {
			if tracked = j.tracker.Topic(t.Name); tracked != nil && j.state.criteria.IdentityOf(t.Name) == verdict.IdentityNone {
				equal = tracked.Uncounted(final)
			}
		})
		if equal == nil {
			continue
		}
		if t.Counts.Records <= maxCompared {
			j.readCounted(t.Name, false).Each(ctx, equal.Add) //nolint:errcheck // what was read so far is enough
		}
		if ctx.Err() != nil {
			return false
		}
		equal.CountChanged()
		j.withLock(func() { tracked.SetEqual(equal) })
		counted = true
	}
	return counted
}

// Contents reads the committed records of a topic.
func (j *Journal) Contents(ctx context.Context, topic string) (c verdict.Contents, err error) {
	err = j.readCounted(topic, true).Each(ctx, c.Add)
	return c, err
}

// CompareContents compares a topic with its contents without faults. If they are the same, nothing is duplicated or missing, whatever the
// clients did. Errors of the log are ignored: then the verdict relies on what the clients did.
func (j *Journal) CompareContents(ctx context.Context, topic string, want verdict.Contents) {
	if have, err := j.Contents(ctx, topic); err != nil || have != want {
		return
	}
	j.withLock(func() {
		if t := j.tracker.Topic(topic); t != nil {
			t.SetComplete()
		}
	})
}

// report draws the verdict now. Requests that are still being handled keep a topic
// pending.
func (j *Journal) report(q verdict.Query, upTo uint64, final bool) verdict.Report {
	j.mu.Lock()
	defer j.mu.Unlock()
	q.Final, q.Ordered = final || j.closed, q.Ordered || j.options.Ordered
	q.Expect, q.Ignore = cmp.Or(q.Expect, j.state.criteria.Expect), slices.Concat(q.Ignore, j.state.criteria.Ignore)
	r := j.tracker.Report(q, time.Now(), j.inFlight.topics(upTo), j.pauseLocked)
	j.state.cluster.addTo(&r)
	for i := range r.Topics {
		if t := &r.Topics[i]; t.Counts.NotRequested > 0 && len(j.state.fired) > 0 {
			t.Notes = append(t.Notes, "with acks=0, records leave no trace that a client wrote to a connection as it ended: --records tells whether any are missing")
		}
	}
	r.Limits = append(r.Limits, j.state.describeLimits()...)
	if j.state.untrackedBatches > 0 {
		r.Undecided()
	}
	return r
}

// judgeIdentity looks for records that have the same identity. If none is set and a fault has fired, the final verdict
// has a note on records that may be repeated.
func (j *Journal) judgeIdentity(ctx context.Context, q verdict.Query, r *verdict.Report) error {
	criteria, fired := j.Criteria(), false
	j.withLock(func() { fired = len(j.state.fired) > 0 || j.state.cluster.ClusterCounts != verdict.ClusterCounts{} })
	if criteria.Identity.Empty() && !(fired && q.Final) {
		return nil
	}
	if err := j.beginScan(ctx); err != nil {
		return err
	}
	defer j.endScan()
	for i := range r.Topics {
		t := &r.Topics[i]
		id := criteria.IdentityOf(t.Name)
		if id == verdict.IdentityNone {
			if !fired || !q.Final || t.Deleted || t.Counts.Records > maxCompared {
				continue
			}
			repeats := t.NewRepeats()
			if err := j.readCounted(t.Name, true).Each(ctx, repeats.Add); err == nil {
				repeats.AddNotes()
			}
			continue
		}
		if t.Deleted {
			t.Limits = append(t.Limits, "the records of a deleted topic are not compared by "+string(id))
			continue
		}
		found := verdict.NewIdentities(id)
		err := j.readCounted(t.Name, true).Each(ctx, found.Add)
		if unread := (*readback.Error)(nil); errors.As(err, &unread) {
			t.Limits = append(t.Limits, err.Error())
		} else if err != nil {
			return err
		}
		t.Apply(found)
	}
	r.Summarize()
	return ctx.Err()
}

// beginScan waits until fewer than maxScans verdicts read the log.
func (j *Journal) beginScan(ctx context.Context) error {
	select {
	case j.scans <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (j *Journal) endScan() { <-j.scans }

func (s *state) describeLimits() (all []string) {
	add := func(n uint64, format string, args ...any) {
		if n > 0 {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	add(s.producers.forgotten, "%d producers were forgotten because there were more than %d: their retries may count as new batches", s.producers.forgotten, maxProducers)
	add(s.untrackedBatches, "%d batches for partitions beyond the first %d were not judged", s.untrackedBatches, maxPartitions)
	add(s.unknownTopic, "%d batches for unknown topic ids were not judged", s.unknownTopic)
	return all
}
