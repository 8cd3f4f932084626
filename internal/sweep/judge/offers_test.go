package judge

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
)

func TestWithdrawIgnore(t *testing.T) {
	for name, want := range map[string]string{
		"ledger":       "check it",
		"ledger.cents": "check it",
		"ledger_log":   "check it; if so, use --ignore ledger_log",
	} {
		t.Run(name, func(t *testing.T) {
			p := Problem{Sink: "ledger"}
			p.Advice, p.Offer = offerIgnore("check it", "if so", name)
			p.WithdrawIgnore()
			if p.Advice != want {
				t.Errorf("got %q, want %q", p.Advice, want)
			}
		})
	}
	t.Run("whatever the words are", func(t *testing.T) {
		const quote = "it has logged: use --ignore ledger"
		p := Problem{Sink: "ledger"}
		p.SetBecause(phrase.Say(quote).With(phrase.Clause{Text: "leave the table out", Ignores: "ledger"}))
		p.WithdrawIgnore()
		if p.Because != quote {
			t.Errorf("got %q", p.Because)
		}
	})
	t.Run("after the advice was replaced", func(t *testing.T) {
		p := Problem{Sink: "ledger"}
		p.Advice, p.Offer = offerIgnore("check it", "if so", "ledger")
		p.ReplaceAdvice("commit later")
		p.WithdrawIgnore()
		if p.Advice != "commit later" {
			t.Errorf("got %q", p.Advice)
		}
	})
}

func TestGivenFlagIsNotOffered(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{waitsIn("later", 0).Advice, `find out why nothing takes them from "later"; if that only takes longer, use --wait`},
		{waitsIn("later", time.Second).Advice, `find out why nothing takes them from "later"; if that only takes longer, wait longer than 1s`},
		{openTransaction(false).Advice, "use --abort-transactions, or raise --timeout above the transaction's timeout"},
		{openTransaction(true).Advice, "raise --timeout above the transaction's timeout"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
