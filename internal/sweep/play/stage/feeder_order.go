package stage

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the records that a Feeder holds back: those of a later file, and those that lag.

// openRecords returns how many records may be written. Any goroutine may call it.
func (f *Feeder) openRecords() int { return int(f.open.Load()) }

// IsBetweenFiles reports whether the open file is written, and another one follows.
func (f *Feeder) IsBetweenFiles() bool {
	return f.fed == f.openRecords() && f.fed < f.config.Input.Len()
}

// IsHolding reports whether a script has asked for records of a file that is not open.
func (f *Feeder) IsHolding() bool { return f.IsBetweenFiles() && f.fed < f.wanted }

// OpenNext opens the next file, and writes those of its records that a script has asked for.
func (f *Feeder) OpenNext() {
	f.open.Store(int64(f.config.Input.EndOfFile(f.openRecords())))
	f.Feed(f.wanted)
}

// OpenAll gives up the order of the files, and writes the records that a script has asked for.
func (f *Feeder) OpenAll() {
	f.open.Store(int64(f.config.Input.Len()))
	f.Feed(f.wanted)
}

// HoldBack keeps some records until FeedLate, although they count as fed. They must be whole partitions, so that no offset changes.
func (f *Feeder) HoldBack(isLate func(record int) bool) { f.isLate = isLate }

// FeedLate writes the records of HoldBack. what names them in the timeline.
func (f *Feeder) FeedLate(fault, what string) {
	now := time.Now()
	f.kafka.Trace.NoteAct(now, trace.Act{Event: trace.Event{Kind: trace.Fed, Fault: fault, Text: "input: " + what}, Brief: what})
	for _, p := range f.late {
		f.times[p.input] = f.kafka.Trace.Seconds(now)
	}
	f.write(f.late)
	f.isLate, f.late = nil, nil
}
