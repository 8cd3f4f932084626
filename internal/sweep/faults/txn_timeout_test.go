package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestTxnTimeoutCells(t *testing.T) {
	for name, c := range map[string]struct {
		profile    trial.Profile
		apis       []string
		isNotTried bool
	}{
		"no transactions":          {profile: trial.Profile{Workload: ended.Workload{Produces: 3, Commits: 3}}},
		"offsets in a transaction": {profile: trial.Profile{Workload: ended.Workload{TxnEnds: 3}, TxnCommits: 3}, apis: []string{"txn_offset_commit", "end_txn"}},
		"only records":             {profile: trial.Profile{Workload: ended.Workload{TxnEnds: 3}}, apis: []string{"end_txn"}},
		"a real cluster":           {profile: trial.Profile{Workload: ended.Workload{TxnEnds: 3, Upstream: true}}, isNotTried: true},
		"an application": {isNotTried: true, profile: trial.Profile{Requests: []trial.RequestProfile{
			{Label: "POST /", Route: "POST", Processes: []trial.ProcessProfile{{Produces: 1, TxnEnds: 1}}},
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			plan, left := Plan(&c.profile)
			var apis []string
			for _, planned := range plan {
				if planned.Fault == faultTxnTimeout {
					apis = append(apis, planned.API)
				}
			}
			if !slices.Equal(apis, c.apis) {
				t.Errorf("cells at %q, want %q", apis, c.apis)
			}
			if got := slices.ContainsFunc(left, func(u trial.Untried) bool { return u.What == txnTimeoutTried }); got != c.isNotTried {
				t.Errorf("listed as not tried: %t, want %t", got, c.isNotTried)
			}
		})
	}
}
