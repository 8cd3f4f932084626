package services

import (
	"slices"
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

// warmUp computes, see design.ColdWork.
func (s *service) warmUp() {
	const slice = 10 * time.Millisecond
	for s.world.serial > 2 && time.Duration(s.cpu.Load()) < s.ColdWork {
		s.sleep(slice)
		s.cpu.Add(int64(slice))
	}
}

// TestSlowFirstRecord has a machine that becomes busy after the sweep has measured the program's pace. The same cells must hit the same records.
func TestSlowFirstRecord(t *testing.T) {
	cells := func(coldWork time.Duration) (all []string) {
		s := sweepDesign(t, plain(design{ColdWork: coldWork}), only("STORE/after/cut"))
		for _, c := range s.Cells {
			for _, p := range c.Problems {
				all = append(all, c.Name()+": "+p.Text)
			}
		}
		return all
	}
	want := cells(0)
	if len(want) == 0 {
		t.Fatal("no cell finds the repeated charge")
	}
	for _, coldWork := range []time.Duration{1500 * time.Millisecond, 4 * time.Second, 15 * time.Second} {
		if got := cells(coldWork); !slices.Equal(got, want) {
			t.Errorf("after %s: got %q, want %q", coldWork, got, want)
		}
	}
}
