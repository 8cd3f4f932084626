package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// judgeWaits says which waits of a script have run out, and what that leaves open.
func judgeWaits(decision *Decision, r *recording.Recording) {
	for _, sentence := range r.Overdue {
		decision.Note = phrase.JoinClauses(decision.Note, sentence)
	}
	a := r.Absence
	isNamed := slices.ContainsFunc(decision.Problems, func(p Problem) bool { return p.IsWrong && p.Mistake == cause.StaysOut })
	switch {
	case a == nil:
	case r.StaysOutOfGroup() && !isNamed:
		decision.Notes = append(decision.Notes, note.Note{
			Name: note.Rebalance, Text: "after a rebalance the member never joins its group again, so it cannot commit; to do: " + cause.RejoinAdvice,
		})
	case !r.StaysOutOfGroup() && a.Waited < a.Timeout: // it has only been slow
		for i := range decision.Problems {
			if p := &decision.Problems[i]; p.IsWrong {
				p.Unproven = fmt.Sprintf("the sweep has removed the member after %s, and Kafka would have waited %s for its join", a.Waited, a.Timeout)
			}
		}
	}
}
