package result_test

import (
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestFaultThatIsTooShort(t *testing.T) {
	const rdkafka, java = "librdkafka 2.16", "apache-kafka-java 4.1"
	outage := func(length string, client fault.Retrying) *recording.Recording {
		run := endedRun(cell.New("produce", cell.After, cell.LongOutage, "second", "outage "+length+" after produce"))
		run.Outlasted = &client
		return run
	}
	delay := func(length, software string, sentAgain bool) *recording.Recording {
		run := endedRun(cell.New("produce", cell.After, cell.Delay, cell.First, "delay "+length+" after produce"))
		run.HitSoftware, run.SentAgain = software, sentAgain
		return run
	}
	for name, c := range map[string]struct {
		run      *recording.Recording
		flags    []string // of each entry that is not tried
		untested int
		outage   time.Duration
	}{
		"librdkafka":                   {outage("25s", fault.Retrying{Software: rdkafka}), []string{"--outage 6m"}, 1, 6 * time.Minute},
		"Java":                         {outage("25s", fault.Retrying{Software: java}), []string{"--outage 3m"}, 1, 3 * time.Minute},
		"Java with a raised limit":     {outage("4m", fault.Retrying{Software: java}), []string{"--outage 8m"}, 1, 8 * time.Minute},
		"an unknown client":            {outage("25s", fault.Retrying{}), []string{"--outage 6m"}, 1, 6 * time.Minute},
		"too many retries":             {outage("25s", fault.Retrying{Software: java, HitLimit: true}), []string{""}, 1, 0},
		"franz-go":                     {outage("25s", fault.Retrying{Client: "kgo", Plain: true}), []string{""}, 0, 0},
		"aiokafka":                     {outage("25s", fault.Retrying{Client: "aiokafka-1"}), []string{""}, 0, 0},
		"aiokafka without idempotence": {outage("25s", fault.Retrying{Client: "aiokafka-1", Plain: true}), []string{"--outage 6m"}, 1, 6 * time.Minute},
		"a delay":                      {delay("5s", java, false), []string{"--delay 35s"}, 0, 0},
		"a delay with a retry":         {delay("5s", java, true), nil, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			b := programThatEnds(0)
			c.run.Verdict.State = verdict.ExactlyOnce
			judged := result.Judge(c.run, b, result.Policy{})
			r := result.Result{Cells: []result.CellResult{judged, judged}}
			r.Conclude(b, nil, nil, result.Policy{})
			var flags []string
			for _, u := range r.NotTried {
				flags = append(flags, u.Flag)
			}
			if _, outage := r.LongerOutage(); !slices.Equal(flags, c.flags) || len(r.Untested) != c.untested || outage != c.outage {
				t.Errorf("not tried are %+v, untested %q, and the outage is %s", r.NotTried, r.Untested, outage)
			}
			if judged.Outcome != cell.ExactlyOnce || judged.Breaks {
				t.Errorf("%q breaks: %v", judged.Outcome, judged.Breaks)
			}
		})
	}
}
