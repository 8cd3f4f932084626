// Package services measures how often a sweep is wrong. It sweeps a model service in virtual time. The seed chooses the design, and so says
// whether it is correct, and a ledger says what each run has really lost or doubled.
// The seed also chooses a style, so that the model shares no words with the sweep.
package services

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

func TestMain(m *testing.M) { simtest.Main(m) }

// fullRun is the number of services that .ci/full sweeps.
const fullRun = 1000

var ceilings = []ceiling{
	{correctFails, correctPrograms, 3, 0},
	{correctUndecided, correctPrograms, 25, 1},
	{wrongPasses, wrongPrograms, 25, 1},
	{damagePasses, wrongPrograms, 5, 0},
	{damageUnreported, wrongPrograms, 0, 0},
	{noVerdict, programs, 16, 0},
	{falseBreak, cells, 70, 0},
	{falseKindBreak, cells, 12, 0},
	{missedPollLoss, cells, 10, 2},
	{missedOtherLoss, cells, 340, 4},
	{missedRepeat, cells, 45, 10},
	{missedAmount, cells, 12, 0},
	{undecided, cells, 165, 4},
	{wrongAdvice, findings, 22, 1},
	{noAdvice, findings, 45, 3},
	{extraFinding, failingPrograms, 70, 2},
	{falseNote, programs, 0, 0},
	{wrongLabel, correctPrograms, 3, 0},
}

func TestServices(t *testing.T) {
	countMistakes(t, 16, fullRun, ceilings, func(t *testing.T, seed uint64) (*swept, score) {
		d := designOf(seed)
		s := sweepDesign(t, d, nil)
		all := s.score()
		if !d.StaysBroken && slices.ContainsFunc(s.Notes, func(n note.Note) bool { return n.Name == "moved" }) {
			all.add(falseNote, "moved")
		}
		return s, all
	})
}
