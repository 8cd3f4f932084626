package recording

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A Progress is how far a program has come in a run.
type Progress struct {
	Run     string
	Fed     []trace.Location
	Trace   *trace.State
	Outputs compare.Run
	// RetryTopic is a topic from which the program has taken a failed record again, or "". Records only pass through it, so it has no dead letters.
	RetryTopic string

	Aimed    lists.Position
	InputEnd int // see Recording
}

// ProgressOf returns how far a recorded run has come.
func ProgressOf(r *Recording) Progress {
	return Progress{Run: r.Name, Fed: r.Fed, Trace: &r.Trace, Outputs: r.Outputs, RetryTopic: r.Retry.Topic, Aimed: r.Aimed, InputEnd: r.InputEnd}
}

// IsCommitted reports whether the committed offset is past an input record.
func (s Progress) IsCommitted(input int) bool {
	at := s.Fed[input]
	return at.Offset >= 0 && s.Trace.Inputs[at.Partition].Committed > at.Offset
}

// IsSettled reports whether every input record is committed or skipped.
func (s Progress) IsSettled() bool {
	for input := range s.Fed {
		if !s.IsCommitted(input) && !s.IsSkipped(input) {
			return false
		}
	}
	return true
}

// IsSkipped reports whether the last process to read a record's partition began after the record, as with auto.offset.reset=latest.
func (s Progress) IsSkipped(input int) bool {
	at := s.Fed[input]
	for _, l := range slices.Backward(s.Trace.Lives) {
		if position, ok := l.Positions[at.Partition]; ok {
			return at.Offset >= 0 && position.First > at.Offset
		}
	}
	return false
}

// OwnTopics returns the topics that the program both writes and reads, and for each whether it has left a record uncommitted there.
func (s Progress) OwnTopics() (isBehind map[string]bool) {
	isBehind = make(map[string]bool)
	for p, end := range s.Trace.Written {
		if name := naming.PlainName(p.Topic, s.Run); s.Trace.Reads(p) {
			isBehind[name] = isBehind[name] || s.Trace.Inputs[p].Committed < end
		}
	}
	return isBehind
}
