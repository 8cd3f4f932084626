package result

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

func TestOneMistakeIsOneCause(t *testing.T) {
	lost := Breaking(judge.Problem{Outcome: cell.Lost, Mistake: cause.CommitsEarly, Cause: "committed before the effect"})
	wrong := Breaking(judge.Problem{Outcome: cell.WrongValue, Mistake: cause.CommitsEarly, Cause: "committed before the update"})
	if lost.CauseKey() != wrong.CauseKey() {
		t.Error("one mistake has two causes")
	}
	if lost.Mistake, wrong.Mistake = "", ""; lost.CauseKey() == wrong.CauseKey() {
		t.Error("two problems without a mistake have one cause")
	}
}

func TestWarningsWithOneKeyAreOneCause(t *testing.T) {
	key := func(key, advice string) string {
		return (&Problem{Problem: judge.Problem{Outcome: cell.Undecided, Key: key, Advice: advice}}).CauseKey()
	}
	if bank := key("orders", "check bank"); bank != key("orders", "check currency") || bank == key("refunds", "check bank") {
		t.Errorf("the cause %q does not follow the key", bank)
	}
}

func TestAdviceIsGivenOnce(t *testing.T) {
	p := Problem{Problem: judge.Problem{Advice: "set acks=all"}}
	if first, again := p.Lines(""), p.Lines(p.Lines("")); strings.Count(first, p.Advice) != 1 || again != "" {
		t.Errorf("got %q, and %q after a report that has the advice", first, again)
	}
}
