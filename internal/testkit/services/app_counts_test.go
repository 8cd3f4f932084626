package services

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

var appSeeds = simulation{
	name: "model_applications", title: "applications", inCI: 6, first: 2000001, seeds: 300,
	maxWrongPasses: 4, maxCorrectFails: 1, never: []mistake{damageUnreported, noVerdict, falseKindBreak, wrongLabel},
}

func (d *appDesign) hasWorkerFlaw() bool {
	return d.Books != "" && !d.Idempotent || d.Commits == beforeWork || d.Commits == timerFetched || d.OnFailure == skipsFailure || d.OnFailure == retriesAside
}

// flawedProcess returns the process with the only flaw of a design.
func (d *appDesign) flawedProcess() string {
	switch {
	case d.hasWorkerFlaw():
		return "worker"
	case d.hasRelay() && (d.MarksEarly || d.IgnoresError):
		return "relay"
	}
	return "api"
}

func (d *appDesign) hasKeyFlaw() bool { return d.Idempotency != "" && d.Idempotency != keyWithWork }

func (d *appDesign) mistakeIn(f *result.Finding) mistake {
	if f.Advice == "" {
		return noAdvice
	}
	for _, a := range appAdvice {
		if strings.HasPrefix(f.Advice, a.begins) && a.helps(d) {
			return ""
		}
	}
	return wrongAdvice
}

func TestApplications(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	appSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		s := sweepApp(t, appDesignOf(seed))
		return s, s.score()
	})
}
