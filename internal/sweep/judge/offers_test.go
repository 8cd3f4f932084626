package judge

import (
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
)

func TestWithdrawIgnore(t *testing.T) {
	for name, isKept := range map[string]bool{"ledger": false, "ledger.cents": false, "ledger_log": true} {
		t.Run(name, func(t *testing.T) {
			p := Problem{Sink: "ledger"}
			p.Advice, p.Offer = offerIgnore("check it", "if so", name)
			want := "check it"
			if isKept {
				want = p.Advice
			}
			p.WithdrawIgnore()
			if p.Advice != want || strings.Contains(p.Advice, "--ignore "+name) != isKept {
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
	for _, c := range []struct{ flag, without, with, instead string }{
		{"--wait", waitsIn("later", 0).Advice, waitsIn("later", time.Second).Advice, "1s"},
		{"--abort-transactions", openTransaction(false).Advice, openTransaction(true).Advice, "--timeout"},
	} {
		if !strings.Contains(c.without, c.flag) || strings.Contains(c.with, c.flag) || !strings.Contains(c.with, c.instead) {
			t.Errorf("got %q without %s, and %q with it", c.without, c.flag, c.with)
		}
	}
}
