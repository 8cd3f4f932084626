package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// whyOnePartition returns why a sweep has fallen back to one partition, or "".
func whyOnePartition(s *swept) string {
	if i := slices.IndexFunc(s.NotTried, func(u trial.Untried) bool { return strings.HasPrefix(u.What, "several partitions") }); i >= 0 {
		return s.NotTried[i].Why
	}
	return ""
}

func unnumbered(d *design) *design {
	d.IsUnnumbered = true
	return d
}

func TestTwoPartitions(t *testing.T) {
	// Each of the last five records needs one of the first five.
	chained := func(d design) *design {
		d.Sink, d.Key, d.Records, d.Chains = toTable, true, 10, 5
		return plain(d)
	}
	withKey := func(field string) func(*sweep.Options) { return func(o *sweep.Options) { o.InputKey = field } }
	for name, c := range map[string]struct {
		*design
		cell   string
		flags  func(*sweep.Options)
		state  result.State
		whyOne string
	}{
		"a seek in only one partition": {
			plain(design{Sink: toTable, Key: true, OnFailure: rewinds, polls: polls{RewindsOne: true}}), "mid-poll", withKey(""), result.Failed, "",
		},
		"updates without a key, and an early commit": {overwriting(upserts, design{Commits: beforeWork}), "overtaken", withKey(""), result.Failed, ""},
		"related records without a key":              {chained(design{}), "backlog", withKey(""), result.Passed, ""},
		"related records with different keys":        {chained(design{}), "backlog", withKey("id"), result.Passed, "if one partition of the input comes late"},
		"a wait for a record of the other partition": {
			plain(design{Sink: toTable, Key: true, Records: 20, saga: saga{Chains: 10, Waits: true}}), "backlog", withKey("id"), result.Passed, "stopped reading its input",
		},
		"a first Fetch of only one partition": {
			plain(design{Sink: toTable, Key: true, BeginsWithOne: true}), "backlog", withKey(""), result.Passed, "",
		},
		"a join that reads only the first partition": {
			plain(design{Sink: toTable, Key: true, Joins: true}), "backlog", withKey(""), result.Passed, "reads only one partition",
		},
		"updates with different keys, and an early commit": {
			overwriting(upserts, design{Commits: beforeWork}), "overtaken", withKey("cents"), result.Failed, "with two, ",
		},
		"updates with different keys, and a cell that needs two partitions": {
			overwriting(upserts, design{}), "partition-error", withKey("cents"), result.Passed, "with two, ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := sweepDesign(t, unnumbered(c.design), func(o *sweep.Options) {
				o.Only = []string{c.cell}
				c.flags(o)
			})
			why := whyOnePartition(s)
			if s.State() != c.state || s.Error != "" || !strings.Contains(why, c.whyOne) || (why == "") != (c.whyOne == "") {
				t.Errorf("want %s, and %q as the reason for one partition:\n%s", c.state, c.whyOne, s)
			}
			if hasTwo := len(s.TwoPartitions) > 0; hasTwo != (c.whyOne == "") {
				t.Errorf("%v have two partitions:\n%s", s.TwoPartitions, s)
			}
		})
	}
	t.Run("a given number stays", func(t *testing.T) {
		t.Parallel()
		s := sweepDesign(t, chained(design{Partitions: 2}), func(o *sweep.Options) { o.InputKey, o.Only = "id", []string{"backlog"} })
		if s.Passed() || whyOnePartition(s) != "" {
			t.Errorf("want no pass with one partition:\n%s", s)
		}
	})
}

// TestChosenPartitions compares the sweep's own choice with a single partition, for the same programs.
func TestChosenPartitions(t *testing.T) {
	tier.Need(t, tier.Full)
	for name, designOf := range map[string]func(uint64) *design{"services": designOf, "read models": readModelOf} {
		t.Run(name, func(t *testing.T) {
			simtest.Each(t, simtest.Seeds(4), func(t *testing.T, seed uint64) bool {
				single := designOf(seed)
				single.Partitions = 1
				one, chosen := sweepDesign(t, single, nil), sweepDesign(t, unnumbered(designOf(seed)), nil)
				isWrong := len(single.flaws()) > 0
				if simtest.OneSeed() {
					t.Log(one, chosen)
				}
				if !isWrong && chosen.State() == result.Failed && one.State() != result.Failed {
					t.Errorf("seed %d: a correct program fails:\n%s", seed, chosen)
				}
				if isWrong && chosen.Passed() && !one.Passed() {
					t.Errorf("seed %d: a wrong program passes:\n%s", seed, chosen)
				}
				return true
			})
		})
	}
}
