package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says which processes write to a sink without faults.

func (b *Baseline) usualWrites(sink string) []*trace.Act {
	if b.Usual == nil {
		return nil
	}
	return b.Usual.Changes(recording.WritesTo(sink, b.Run))
}

// WritersOf returns the names of the processes that write to a sink. The name of an only process is "".
func (b *Baseline) WritersOf(sink string) (names []string) {
	for _, a := range b.usualWrites(sink) {
		names = text.AppendNew(names, a.Process)
	}
	return names
}

// IsWrittenWithoutReading reports whether only processes that read no topic write to a sink, as the relay of an outbox does.
func (b *Baseline) IsWrittenWithoutReading(sink string) bool {
	writers := b.WritersOf(sink)
	return len(writers) > 0 && lists.Every(b.Usual.Acts(), func(a trace.Act) bool { return a.Kind != trace.Fetched || !slices.Contains(writers, a.Process) })
}
