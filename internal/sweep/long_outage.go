package sweep

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file lets the long outage of a whole sweep last until the client gives up.

// waitForClient returns how long that may take, and for which client. It is 0 if the outage does not wait.
func (o *Options) waitForClient(b *baseline.Baseline) (time.Duration, verdict.Library) {
	if o.Quick || o.Outage > 0 {
		return 0, verdict.Library{}
	}
	return ended.UntilGivenUp(b.Profile.Producers)
}

// announceWait says before the first cell that some may take minutes. No request shows the client's limit, so they may also end at once.
func (s *session) announceWait(b *baseline.Baseline, trials []trial.Trial) {
	if !slices.ContainsFunc(trials, func(t trial.Trial) bool { return t.AwaitsClient }) {
		return
	}
	wait, client := s.options.waitForClient(b)
	shorter := "a shorter limit"
	if client.DeliveryLimit != "" {
		shorter = "a limit such as " + client.DeliveryLimit
	}
	s.notice(fmt.Sprintf("long-outage waits until the client gives up, at most %s; to save time, give the client %s, or leave that untested with --outage %s",
		text.Duration(wait), shorter, text.Duration(ended.RealOutage)))
}
