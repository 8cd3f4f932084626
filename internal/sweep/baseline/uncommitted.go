package baseline

import (
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// HasWaitedInVain reports whether a run without faults has waited as long as any run does, and has seen neither a commit nor late work.
// The later runs without faults then need not wait as long.
func HasWaitedInVain(r *recording.Recording, t pace.Timers) bool {
	if r.Survey == nil || r.Silence < t.Silent {
		return false
	}
	if len(r.Trace.Commits) > 0 {
		return false // such as the commit that Kafka Streams makes every 30 s
	}
	if CountOutputs(r.Outputs) == 0 {
		return false // nothing would show that a later run has come as far
	}
	return r.Survey.Pace.Silence < t.Quiet // otherwise it may write on a timer, which can be due much later in another run
}
