package baseline

import (
	"reflect"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// HasNews reports whether the end of a service's run without faults, with its shutdown, has shown anything that other runs depend on.
// soFar is the recording from before that end, or nil.
func HasNews(whole, soFar *recording.Recording) bool {
	if soFar == nil {
		return true
	}
	if whole.Survey.Pace != soFar.Survey.Pace {
		return true // for example, the program ignores SIGTERM
	}
	isWork := func(a trace.Act) bool { return a.Kind == trace.Written || a.Kind == trace.Called && !a.Chatter }
	if lists.Count(whole.Acts, isWork) != lists.Count(soFar.Acts, isWork) {
		return true
	}
	return !reflect.DeepEqual(whole.Outputs, soFar.Outputs)
}
