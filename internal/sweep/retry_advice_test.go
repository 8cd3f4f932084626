package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
)

// logsAtEnd adds an entry to the program's log, after the fault.
func logsAtEnd(entry string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		r.Log.Entries = append(r.Log.Entries, logs.Entry{Seconds: r.Seconds, Text: entry})
	}
}

// The saved service has given a record up in an outage.
func TestAdviceAfterOutage(t *testing.T) {
	checkDecisions(t, recordedSweep{design: "sql-patient", bug: "gives-up", schema: billing}, map[string]decisionCase{
		"what is temporary":          {nil, cell.Lost, true, means(inAdvice, "only for an error that is known to be temporary")},
		"any other error":            {nil, cell.Lost, true, means(inAdvice, "Set the record aside after a few attempts")},
		"a shutdown":                 {nil, cell.Lost, true, means(inAdvice, "On a shutdown, leave the retries without a commit")},
		"a missing topic in the log": {[]change{logsAtEnd("dead letter: [3] Unknown Topic Or Partition")}, cell.Lost, true, mentions("--topic")},
		"another error in the log":   {[]change{logsAtEnd("unknown customer")}, cell.Lost, true, means(inAdvice, "it begins with the outage, and names no topic")},
	})
}

// The saved service has stored the dead letter at its second attempt.
func TestDecisionsOfDeadLetter(t *testing.T) {
	checkDecisions(t, recordedSweep{design: "dead-letters", effects: true}, map[string]decisionCase{
		"it goes on":       {nil, cell.ExactlyOnce, false, nil},
		"it keeps failing": {[]change{ends(recording.Stuck), commitsUpTo(1), drops("orders.DLT", "bad-value-2")}, cell.Blocked, false, means(inAdvice, "exit or create a new one")},
		"it then stops":    {[]change{ends(recording.Stuck)}, cell.Blocked, false, means(inText, "has not come to the end of its input")},
	})
}
