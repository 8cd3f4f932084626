package services

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// The cell overtaken kills only a program that commits the record meanwhile.
func TestHeadingNamesOnlyRealKill(t *testing.T) {
	for commits, isKilled := range map[commits]bool{timerFetched: true, afterRecord: false} {
		r := sweepDesign(t, plain(design{Key: true, Commits: commits, CommitEvery: time.Second}), only("overtaken"))
		if when := r.Cells[0].When(); strings.Contains(when, "killed") != isKilled {
			t.Errorf("with commits %s, the cell says %q", commits, when)
		}
	}
}

func TestStallWithoutFetch(t *testing.T) {
	r := sweepDesign(t, plain(design{Key: true, OnFailure: staysStuck}), only("STORE/before/503"))
	if !strings.Contains(r.String(), "the process stopped fetching") {
		t.Error(r)
	}
}

func TestBadRecordBesideEarlyCommit(t *testing.T) {
	r := sweepDesign(t, plain(design{Key: true, Commits: beforeWork, OnBad: dropsBatch}), only("garbage", "offset_commit/after/kill"))
	wantMistakes(t, r, cause.CommitsEarly, cause.DropsBatch)
}
