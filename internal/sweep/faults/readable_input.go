package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// This file has the faults whose bad record passes the decoder, and so comes to the program's retries.

var emptyObjectFault = readableInputFault(cell.EmptyObject, readsJSON, func(b *baseline.Baseline) readableRecord {
	next, end := placeOfBadRecord(b, beforeReadable)
	return readableRecord{value: []byte("{}"), description: "{}", handled: next - 1, next: next, end: end}
})

// A readableRecord is the bad record of a cell.
type readableRecord struct {
	value       []byte
	err         error  // why there is no value
	description string // for Recording.BadRecord
	handled     int    // the number of input records before its lone copy
	next, end   int    // see placeOfBadRecord
	mayUndo     bool   // if it is stored, it may undo the work of a good record that comes with it
}

// beforeReadable is the number of records with an effect that precede such a record. One precedes even its lone copy, because it may
// create a row that the others need.
const beforeReadable = 2

func readsJSON(profile *trial.Profile) bool {
	return profile.HasJSONInput && profile.Has(trial.NeedsInput)
}

// readableInputFault is badInputFault for a record that a correct program may also accept. That may rightly change what it does with later
// records, as when one more order takes the last item. So the record first comes alone, and among good ones only if it is not accepted.
func readableInputFault(name string, applies func(*trial.Profile) bool, recordFor func(*baseline.Baseline) readableRecord) *Fault {
	f := badInputFault(name, nil)
	f.Applies, f.AtRequest, f.MayGiveUp = applies, nil, true
	f.Aim.Compare = lostUnlessRegrouped
	f.Parts = func(c cell.Cell) []cell.Cell {
		return []cell.Cell{c.WithFault(c.API, c.Phase, cell.Garbage)}
	}
	cells := f.Cells
	f.Cells = func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if !applies(profile) {
			return nil, nil
		}
		return cells(profile)
	}
	f.Script = func(p *play.Player) {
		r := recordFor(p.Base)
		p.Stage.Fail(r.err)
		bad := play.BadRecord(p.Spec, r.next, r.value)
		p.Rec.BadRecord = r.description
		p.Begin()
		p.FeedCalmly(r.handled)
		reaction := p.TryAlone(bad, r.next)
		p.Rec.Accepted = reaction == play.Accepts || reaction == play.Ignores && r.mayUndo
		if !p.Rec.Accepted {
			p.FeedAround(r.end, bad, r.next)
		}
		p.Finish()
	}
	return f
}

// lostUnlessRegrouped is lostByWords for a program that may have accepted the record without an output.
func lostUnlessRegrouped(b *baseline.Baseline, outputs compare.Run) []compare.Finding {
	lost := lostByWords(b, outputs)
	if len(lost) == 0 {
		return nil
	}
	for _, sink := range b.Words.Sinks() {
		if mayBeRegrouped(b, sink, outputs) {
			lost = slices.DeleteFunc(lost, func(f compare.Finding) bool { return f.Sink == sink.Name })
		}
	}
	return lost
}

// mayBeRegrouped reports whether other outputs have taken the place of those that a sink lacks. For example, a sum of every three
// orders has the id of the third. After one more record, there are as many sums, with other ids.
func mayBeRegrouped(b *baseline.Baseline, sink compare.Sink, outputs compare.Run) bool {
	if sink.Traced == b.Spec.Input.Len() {
		return false // each record has an output of its own
	}
	if len(outputs[sink.Name]) < sink.Records {
		return false
	}
	if b.Words.MayTakeDeadLetters(sink.Name) {
		return false // the bad record may make up the number
	}
	isRepeat := func(f compare.Finding) bool { return f.Sink == sink.Name && f.Kind == compare.Duplicated }
	return !slices.ContainsFunc(b.Words.Compare(outputs), isRepeat) // so may the retries of a batch
}
