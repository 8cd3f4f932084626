package story

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestEachErrorOnce(t *testing.T) {
	read, cut, other := call("read"), call("write"), call("write")
	read.Writes, read.Rows = false, nil
	cut.Fault, cut.Applied, cut.Rows, cut.Request = "cut", false, nil, trace.NotDelivered
	cut.Response = trace.NotDelivered
	other.Inputs, other.Error = []int{1}, "full"
	acts := []trace.Act{other, read, cut, read, cut, other, other}
	for i := range acts {
		acts[i].Seconds, acts[i].Ended = float64(i), float64(i)
	}
	state := &trace.State{Lives: []trace.Life{{}}, Commits: []trace.Commit{{Offset: 1, Seconds: 9}}}
	for _, at := range []float64{7, 8, 10} {
		state.Errors = append(state.Errors, trace.BrokerError{Seconds: at, Request: "Metadata", Topic: "dlq", Error: "unknown"})
	}
	var got []string
	for _, l := range NewRun(acts, state).Follow(Record{}, func(*trace.Act) bool { return true }).lines(false) {
		got = append(got, l.Text)
	}
	savedtext.Check(t, "means: one line for the read, and one for each of three errors that came twice", strings.Join(got, "\n"))
}
