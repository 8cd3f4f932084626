package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	twiceAtOnce = "two equal requests at once"
	noKey       = "a request has no Idempotency-Key"
)

// twiceFault sends a request again while its first write is held. The second may wait for a lock that the first has.
var twiceFault = &Fault{
	Name: cell.Twice, Trouble: cell.TroubleTwice, Needs: cell.NeedsKey, Tried: twiceAtOnce, Moment: "the request came twice at once, while " + cell.TheProcess + " was about to write",
	Applies: never, // see whyNotTwice
	AtRequest: &AtRequest{
		Cells: func(l *cell.Load) ([]cell.Trial, []cell.Untried) {
			r := l.Request
			return []cell.Trial{r.Trial(r.Route, cell.NewHit(cell.Before, cell.Twice, stage.Hold, ""), *r.First).Named("request", cell.Before)}, nil
		},
		AtTrap: func(q *play.Requester) {
			q.SendTwin()
			q.Trap.Release()
		},
	},
}

func whyNotTwice(l *cell.Load) []cell.Untried {
	if !slices.ContainsFunc(l.Requests, func(r cell.RequestLoad) bool { return !r.HasKey }) {
		return nil
	}
	if l.Retries {
		return cell.NotTried(twiceAtOnce, noKey, suggestKeys(l))
	}
	return cell.NotTried(twiceAtOnce+", and a retry", noKey, phrase.JoinClauses(suggestKeys(l), "--retry tries a retry"))
}

// suggestKeys returns the flags for the names that look like a key, or "".
func suggestKeys(l *cell.Load) string {
	var flags []string
	for _, r := range l.Requests {
		if r.LikeKey != "" && len(flags) < phrase.MaxListed {
			flags = text.AppendNew(flags, "--requests-key "+text.ShellWord(r.LikeKey))
		}
	}
	if flags == nil {
		return ""
	}
	return text.JoinOr(flags) + ", if that is its key"
}
