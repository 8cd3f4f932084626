package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	twiceAtOnce = "two equal requests at once"
	noKey       = "a request has no Idempotency-Key"
)

// twiceFault sends a request again while its first write is held. The second may wait for a lock that the first has.
var twiceFault = &Fault{
	Name: cell.Twice, Class: cell.ClassEqualRequests, Needs: trial.NeedsKey, Tried: twiceAtOnce, Moment: "the request came twice at once, while " + trial.TheProcess + " was about to write",
	Applies: never, // see whyNotTwice
	AtRequest: &AtRequest{
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			r := profile.Request
			return []trial.Trial{r.Trial(r.Route, trial.NewHit(cell.Before, cell.Twice, trial.Hold, ""), *r.First).Named("request", cell.Before)}, nil
		},
		AtTrap: func(q *play.RequestPlayer) {
			q.SendDuplicate()
			q.Trap.Release()
		},
	},
}

func whyNotTwice(profile *trial.Profile) []trial.Untried {
	if lists.Every(profile.Requests, func(r trial.RequestProfile) bool { return r.HasKey }) {
		return nil
	}
	if profile.Retries {
		return trial.NotTried(twiceAtOnce, noKey, suggestKeys(profile))
	}
	return trial.NotTried(twiceAtOnce+", and a retry", noKey, phrase.JoinClauses(suggestKeys(profile), "--retry for a retry"))
}

// suggestKeys returns the flags for the names that look like a key, or "".
func suggestKeys(profile *trial.Profile) string {
	var flags []string
	for _, r := range profile.Requests {
		if r.LikeKey != "" && len(flags) < phrase.MaxListed {
			flags = text.AppendNew(flags, "--requests-key "+text.ShellWord(r.LikeKey))
		}
	}
	if flags == nil {
		return ""
	}
	return text.JoinOr(flags) + ", if that is its key"
}
