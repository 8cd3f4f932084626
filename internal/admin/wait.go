package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// The pause between two checks of a condition grows from firstPause to maxPause.
	firstPause = 2 * time.Millisecond
	maxPause   = 100 * time.Millisecond

	// checkTimeout is how long one check may take.
	checkTimeout = 5 * time.Second

	// maxListed is the number of groups or partitions that an error names.
	maxListed = 10
)

// A Condition returns an error that says what is missing, or nil if nothing is.
type Condition func(context.Context) (missing error)

// Wait checks a condition until it holds. If ctx ends first, the error says what was missing last, and wraps that of ctx.
// The first check ignores ctx, so that there is something to say.
func Wait(ctx context.Context, holds Condition) error {
	check := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		return holds(ctx)
	}
	missing := check(context.WithoutCancel(ctx))
	for pause := firstPause; missing != nil; pause = min(2*pause, maxPause) {
		select {
		case <-ctx.Done():
			return &waitError{missing, ctx.Err()}
		case <-time.After(pause):
		}
		if err := check(ctx); err == nil || !expired(ctx) { // else the error may be only about ctx
			missing = err
		}
	}
	return nil
}

// expired also looks at the deadline, because connections notice it before the timer of ctx does.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && !time.Now().Before(deadline)
}

type waitError struct{ missing, ended error }

func (e *waitError) Error() string { return "gave up waiting: " + e.missing.Error() }
func (e *waitError) Unwrap() error { return e.ended }

// Assigned holds if a group is stable with at least so many members, and they have all partitions of the topics that they read.
func Assigned(client *kgo.Client, name string, members int) Condition {
	return func(ctx context.Context) error {
		g, err := lookup(ctx, client, name, nil)
		if err != nil {
			return err
		}
		clients := g.clients()
		var free []string
		for _, p := range g.Partitions {
			if _, ok := clients[wire.TopicPartition{Topic: p.Topic, Partition: p.Partition}]; !ok && slices.Contains(g.topics, p.Topic) {
				free = append(free, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
			}
		}
		switch {
		case len(g.Members) < members:
			return fmt.Errorf("group %q has %d of %d members", name, len(g.Members), members)
		case g.State != "Stable":
			return fmt.Errorf("group %q is in state %s", name, g.State)
		case len(free) > 0:
			return fmt.Errorf("no member of group %q has %s", name, shortList(free))
		case len(clients) == 0:
			return fmt.Errorf("the members of group %q have no partitions: do their topics %q exist?", name, g.topics)
		}
		return nil
	}
}

// Consumed holds if no record of a topic comes after the committed offsets of a group. The lag alone cannot decide that: it is 0
// for a group that has begun at the end, and it counts the transaction markers that other clients of a real cluster have caused.
func Consumed(client *kgo.Client, name string, log *readback.Topic, lag LagFunc) Condition {
	return func(ctx context.Context) error {
		g, err := lookup(ctx, client, name, lag, log.Name)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(g.unknown, func(p partitionError) bool { return p.topic == log.Name }); i >= 0 {
			return fmt.Errorf("the end of %s-%d is not known: %w", log.Name, g.unknown[i].partition, g.unknown[i].err)
		}
		var behind []string
		exists := false
		for _, p := range g.Partitions {
			if p.Topic != log.Name {
				continue
			}
			exists = true
			if p.Committed != NoOffset && p.Lag == 0 {
				continue
			}
			rest := *log
			rest.Partitions, rest.From = []int32{p.Partition}, max(0, p.Committed)
			switch err := rest.Each(ctx, func(int32, *kmsg.RecordBatch, *recordbatch.Record) error { return errEnough }); {
			case errors.Is(err, errEnough) && p.Committed == NoOffset:
				behind = append(behind, fmt.Sprintf("%s-%d (lag %d, no commit)", p.Topic, p.Partition, p.Lag))
			case errors.Is(err, errEnough):
				behind = append(behind, fmt.Sprintf("%s-%d (lag %d)", p.Topic, p.Partition, p.Lag))
			case err != nil:
				return err
			}
		}
		switch {
		case !exists:
			return fmt.Errorf("there is no topic %q", log.Name)
		case len(behind) > 0:
			return fmt.Errorf("group %q in state %s has not committed the end of %s", name, g.State, shortList(behind))
		}
		return nil
	}
}

// errEnough ends the reading of a topic.
var errEnough = errors.New("enough records")

// HasRecords holds if a topic has at least n records. Each check reads only the new ones.
func HasRecords(log *readback.Topic, n int) Condition {
	rest, count := *log, 0
	rest.Starts = map[int32]int64{}
	return func(ctx context.Context) error {
		err := rest.Each(ctx, func(partition int32, _ *kmsg.RecordBatch, r *recordbatch.Record) error {
			rest.Starts[partition] = r.Offset + 1
			if count++; count >= n {
				return errEnough
			}
			return nil
		})
		switch {
		case errors.Is(err, errEnough):
			return nil
		case err == nil && count < n:
			return fmt.Errorf("topic %q has %d of %d records", log.Name, count, n)
		}
		return err
	}
}

// lookup returns a group. Its partitions include those of the topics.
func lookup(ctx context.Context, client *kgo.Client, name string, lag LagFunc, topics ...string) (*Group, error) {
	admin := kadm.NewClient(client)
	groups, err := describeGroups(ctx, client, name)
	if err != nil {
		return nil, err
	}
	if len(groups) == 0 {
		return nil, unknownGroup(ctx, admin, name)
	}
	return &groups[0], addOffsets(ctx, admin, groups, lag, topics...)
}

func unknownGroup(ctx context.Context, admin *kadm.Client, name string) error {
	listed, _ := admin.ListGroups(ctx) // without them the error is shorter
	var others []string
	for _, other := range listed.Groups() {
		others = append(others, fmt.Sprintf("%q", other))
	}
	if len(others) == 0 {
		return notFound("there is no group %q", name)
	}
	return notFound("there is no group %q, only %s", name, shortList(others))
}

func shortList(all []string) string { return text.ListFew(all, maxListed) }
