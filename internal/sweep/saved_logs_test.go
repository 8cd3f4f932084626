package sweep_test

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
)

// withLog gives a saved run that has only the end of its output a log, as if the program had printed all of that at the fault.
func withLog(r *recording.Recording) *recording.Recording {
	if r.Log.Entries == nil {
		var c logs.Collector
		fmt.Fprint(c.Stream("", r.StartOfFault), r.Output)
		r.Log = c.Log()
	}
	return r
}
