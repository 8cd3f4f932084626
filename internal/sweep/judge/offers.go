package judge

import (
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
)

// This file has the advice that offers a flag.

// offerWait suggests --wait, or a higher value if the command has that flag.
func offerWait(given time.Duration) string {
	if given > 0 {
		return "wait longer than " + given.String()
	}
	return "use --wait"
}

// An IgnoreOffer is what it takes to withdraw --ignore from some advice. It is zero for advice without that flag.
type IgnoreOffer struct {
	Pattern     string
	OtherAdvice string // the advice without the offer
}

// offerIgnore ends some advice, which may be "", with a clause such as: if that may differ, use --ignore ledger.
func offerIgnore(advice, condition, name string) (string, IgnoreOffer) {
	offer := phrase.OfferIgnore(condition, name)
	return phrase.JoinClauses(advice, offer.Text), IgnoreOffer{Pattern: offer.Ignores, OtherAdvice: advice}
}

// WithdrawIgnore removes the clauses that offer --ignore for the problem's own output, or for one of its fields.
func (p *Problem) WithdrawIgnore() {
	isOwn := func(pattern string) bool { return strings.HasPrefix(pattern+".", p.Sink+".") }
	if kept := lists.Filter(p.Reasons, func(c phrase.Clause) bool { return !isOwn(c.Ignores) }); len(kept) < len(p.Reasons) {
		p.SetBecause(kept)
	}
	if isOwn(p.Offer.Pattern) {
		p.ReplaceAdvice(p.Offer.OtherAdvice)
	}
}
