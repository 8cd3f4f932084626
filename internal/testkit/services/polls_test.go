package services

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// polls has the mistakes that show only while a service has several records. The zero value has none.
type polls struct {
	CommitsHighest bool // its pool commits the highest finished offset
	RewindsOne     bool // with rewinds, only the partition of the failed record
	DropsFetch     bool // it drops the records of a Fetch in which a partition has an error
}

// rewind seeks back to the rest of a poll, whose first record has failed.
func (s *service) rewind(rest []*kgo.Record) {
	failed := rest[0]
	s.mustRewind, s.open, s.taken[failed.Partition] = false, nil, failed.Offset
	if s.RewindsOne {
		rest = rest[:1]
	}
	for _, r := range slices.Backward(rest) {
		s.consumer.positions[r.Partition] = r.Offset
	}
	s.sleep(backoff)
}

func hasFailedPartition(resp kmsg.Response) bool {
	return slices.ContainsFunc(resp.(*kmsg.FetchResponse).Topics, func(t kmsg.FetchResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.FetchResponseTopicPartition) bool { return p.ErrorCode != 0 })
	})
}

// A pollKind names one mistake of polls, and its correction.
type pollKind string

const (
	poolCommits pollKind = "pool"
	pollRewinds pollKind = "rewind"
	fetchErrors pollKind = "fetch"
)

// pollsOf returns a design with one mistake of polls for an odd seed, and with its correction for an even seed.
func pollsOf(seed uint64) (*design, pollKind) {
	r, isWrong := rand.New(rand.NewPCG(seed, 6)), seed%2 == 1
	kind := []pollKind{poolCommits, pollRewinds, fetchErrors}[seed/4%3]
	for {
		d := anyDesign(r).refine(r, styleOf(seed))
		commitsFinished := d.Commits == afterRecord || d.Commits == timerDone
		writesDirectly := d.Sink != toFile && !d.hasOutbox()
		if d.flaws() != nil || !commitsFinished || !writesDirectly {
			continue
		}
		d.Joins, d.StaysBroken, d.Partitions = false, false, simtest.OneOf(r, 2, 3)
		switch kind {
		case poolCommits:
			d.Works, d.CommitsHighest = inPool, isWrong
		case pollRewinds:
			d.Works, d.OnFailure, d.RewindsOne = inLine, rewinds, isWrong
		case fetchErrors:
			d.DropsFetch = isWrong
		}
		return d, kind
	}
}

// pollRun is the number of services of TestPolls in .ci/full.
const pollRun = 48

var pollCeilings = []ceiling{
	{correctFails, correctPrograms, 0, 0},
	{correctUndecided, correctPrograms, 1, 1},
	{falseBreak, cells, 0, 0},
	{wrongAdvice, findings, 10, 6},
	{noAdvice, findings, 0, 0},
	{extraFinding, failingPrograms, 2, 2},
	{wrongLabel, correctPrograms, 0, 0},
	{in(poolCommits, wrongPasses), in(poolCommits, wrongPrograms), 2, 2},
	{in(pollRewinds, wrongPasses), in(pollRewinds, wrongPrograms), 6, 2},
	{in(fetchErrors, wrongPasses), in(fetchErrors, wrongPrograms), 8, 2},
}

func TestPolls(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	countMistakes(t, 12, pollRun, pollCeilings, func(t *testing.T, seed uint64) (*swept, score) {
		d, kind := pollsOf(seed)
		s := sweepDesign(t, d, nil)
		return s, scoreIn(kind, s)
	})
}
