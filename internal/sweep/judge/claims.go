package judge

import (
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/lease"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// adviseOnClaim replaces the advice of a relay's problems if the relay has died while it had claimed a row of its outbox.
// For example, the relay sets the status SENDING, is killed, and after its restart polls only for NEW.
func adviseOnClaim(problems []Problem, r *recording.Recording, b *baseline.Baseline) {
	if len(problems) == 0 || unexpiredLease(r) != nil { // the claim has a time, and may still run out
		return
	}
	table, isClaimed := lease.ClaimedTable(b, r)
	if !isClaimed {
		return
	}
	advice := "a row of " + phrase.PlaceName(table) + " is still claimed by a relay that has died: store the time of each claim, and take rows again " +
		"whose claim is too old; or hold the claim as a lock in a transaction, with FOR UPDATE SKIP LOCKED"
	for i := range problems {
		p := &problems[i]
		switch {
		case p.Mistake == cause.RelayDrops, p.waitsIn == table:
			p.ReplaceAdvice(advice)
		case p.Sink != phrase.UserName(table):
		case p.Mistake == cause.LacksTransaction: // the relay's last update is no part of the request's transaction
			p.Mistake = cause.RelayDrops
			p.ReplaceAdvice(advice)
		case p.Mistake == "": // the record was sent, but its row stays at a status such as SENDING
			p.ReplaceAdvice(advice)
		}
	}
}
