// Package services measures how often a sweep is wrong. It sweeps a model service in virtual time. The seed chooses the design, and so says
// whether it is correct, and a ledger says what each run has really lost or doubled.
// The seed also chooses a style, so that the model shares no words with the sweep.
package services

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

func TestMain(m *testing.M) { simtest.Main(m) }

var serviceSeeds = simulation{
	name: "services", title: "services", inCI: 16, first: 2000001, seeds: 1000,
	maxWrongPasses: 12, maxCorrectFails: 3, never: []mistake{damageUnreported, falseNote},
}

func TestServices(t *testing.T) {
	serviceSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		d := designOf(seed)
		s := sweepDesign(t, d, nil)
		all := s.score()
		if !d.StaysBroken && s.movesLate() {
			all.add(falseNote, "moved")
		}
		return s, all
	})
}
