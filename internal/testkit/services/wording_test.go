package services

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// The cell overtaken kills only a program that commits the record meanwhile.
func TestHeadingNamesOnlyRealKill(t *testing.T) {
	inHeading := func(s *swept) []string { return []string{s.Cells[0].When()} }
	for commits, gist := range map[commits]string{timerFetched: "the program was killed", afterRecord: "no kill has happened"} {
		sweepDesign(t, plain(design{Key: true, Commits: commits, CommitEvery: time.Second}), only("overtaken")).want(t, says(inHeading, gist))
	}
}

func TestStallWithoutFetch(t *testing.T) {
	r := sweepDesign(t, plain(design{Key: true, OnFailure: staysStuck}), only("STORE/before/503"))
	r.want(t, says(inText, "the process stopped fetching"))
}

func TestBadRecordBesideEarlyCommit(t *testing.T) {
	r := sweepDesign(t, plain(design{Key: true, Commits: beforeWork, OnBad: dropsBatch}), only("garbage", "offset_commit/after/kill"))
	wantMistakes(t, r, cause.CommitsEarly, cause.DropsBatch)
}
