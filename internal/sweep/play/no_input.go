package play

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// hintAtInput names the topics of a consumer that has waited for some time in a sweep without input. The run goes on, because
// the program may still write those records itself.
func (p *Player) hintAtInput(v *stage.Snapshot) {
	if p.at.NoInput == nil || len(p.Spec.Inputs) > 0 || p.Spec.RequestFile != nil {
		return
	}
	topics := awaitedTopics(&v.State)
	switch {
	case len(topics) == 0:
		p.waitsSince = time.Time{}
	case p.waitsSince.IsZero():
		p.waitsSince = time.Now()
	case time.Since(p.waitsSince) >= p.Spec.Timers.Flush:
		for i, topic := range topics {
			topics[i] = p.Stage.Outputs.PlainName(topic)
		}
		p.at.NoInput("the program waits for records of " + phrase.TopicList(topics) + ", and the sweep has no input; to feed it, add --input " + topics[0] + "=FILE")
	}
}

// awaitedTopics returns the topics of a consumer in a group, unless the program has got or written a record.
func awaitedTopics(state *trace.State) []string {
	// librdkafka finds its coordinator, but joins only when one of its topics exists.
	_, hasCoordinator := state.Requests[kmsg.FindCoordinator]
	hasGroup := state.UsesGroup() || hasCoordinator && len(state.Transactions) == 0
	if !hasGroup || len(state.Written) > 0 {
		return nil
	}
	topics := slices.Collect(maps.Keys(state.Unknown))
	for _, life := range state.Lives {
		if !life.Delivered.IsZero() {
			return nil
		}
		for partition := range life.Positions {
			topics = append(topics, partition.Topic)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}
