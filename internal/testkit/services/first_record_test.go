package services

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (s *service) hasInput() bool {
	resp, err := s.request(fixture.ListOffsetsRequest(4, s.world.topic(s.input), 0, simtest.Latest))
	return err == nil && resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset > 0
}

func TestServiceThatNeedsRecord(t *testing.T) {
	for name, c := range map[string]struct {
		design design
		with   func(*sweep.Options)
		passes bool
	}{
		"right":          {design{Sink: toBalance, Key: true, Partitions: 2}, nil, true},
		"with --timeout": {design{Sink: toTopic, Commits: inTransaction}, func(o *sweep.Options) { o.Quick, o.Timeout = true, 2*time.Minute }, true},
		"commits first":  {design{Key: true, Commits: beforeWork}, only("offset_commit/after/kill"), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.design.NeedsRecord = true
			if s := sweepDesign(t, plain(c.design), c.with); s.Passed() != c.passes || s.Undecided > 0 || len(s.Cells) == 0 {
				t.Errorf("want only decided cells; pass: %t:\n%s", c.passes, s)
			}
		})
	}
}
