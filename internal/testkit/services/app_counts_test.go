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

// appAdvice has the beginning of each advice that a report may give, and whether following it corrects a mistake of the design. Any other is wrong.
var appAdvice = []struct {
	begins string
	helps  func(*appDesign) bool
}{
	{"write the event to an outbox table", func(d *appDesign) bool { return !d.hasRelay() && !d.hasWorkerFlaw() && !d.hasKeyFlaw() }},
	{"commit the offset only after the work is stored", func(d *appDesign) bool { return d.hasWorkerFlaw() && d.Idempotent }},
	{"an outage outlasts a few attempts", func(d *appDesign) bool { return d.hasWorkerFlaw() && d.Idempotent }},
	{"let the relay mark or delete a row only after", func(d *appDesign) bool { return d.hasRelay() && (d.MarksEarly || d.IgnoresError) }},
	{"store the idempotency key in the same transaction", func(d *appDesign) bool { return d.Idempotency == keyBefore || d.Idempotency == keyAfter }},
	{"give the idempotency key a unique constraint", (*appDesign).hasKeyFlaw},
	{"respond only after the broker has acknowledged", func(d *appDesign) bool {
		return d.RespondsEarly || d.IgnoresError || d.RetriesSend > 0 || d.Flow == queueInMemory
	}},
	{"respond only after the work is stored", func(d *appDesign) bool { return d.Flow == queueInMemory }},
	{"send the same key and value in each attempt", func(d *appDesign) bool { return d.Flow == sendThenCommit }},
	{"turn on idempotence", (*appDesign).hasAvoidableRepeats},
	{"a record may come again: make the effect idempotent", func(d *appDesign) bool { return !d.Idempotent }},
	{"do not repeat the work because a later step has failed", func(d *appDesign) bool { return !d.Idempotent }},
	{"a call that fails may have had its effect: make it idempotent", func(d *appDesign) bool { return !d.Idempotent }},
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
