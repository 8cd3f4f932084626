package judge

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestCommitsBehindWork(t *testing.T) {
	write := func(input int, at float64) trace.Act {
		return trace.Act{Ended: at, Writes: true, Applied: true, Carries: trace.Carries{Inputs: []int{input}}}
	}
	for name, c := range map[string]struct {
		commit       trace.Commit
		afterRestart int
		want         bool
	}{
		"the retried record is committed last": {trace.Commit{Offset: 1, Seconds: 3}, 1, true},
		"the restart does new work":            {trace.Commit{Offset: 1, Seconds: 3}, 2, false},
		"no commit follows the work":           {trace.Commit{Offset: 1, Seconds: 1.5}, 1, false},
		"all work is committed":                {trace.Commit{Offset: 2, Seconds: 3}, 1, false},
	} {
		r := &recording.Recording{
			Fed: []trace.Location{{}, {Offset: 1}, {Offset: 2}}, Trace: trace.State{Commits: []trace.Commit{c.commit}},
			Acts: []trace.Act{write(1, 1), write(0, 2), {Event: trace.Event{Kind: trace.Stopped, Seconds: 40}}, write(c.afterRestart, 41)},
		}
		if got := commitsBehindWork(r); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
