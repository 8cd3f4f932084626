package faults

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/faults/unstorable"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/text"
)

// These faults add a bad record that passes the decoder, and so comes to the program's retries.
var (
	emptyObjectFault = readableInputFault(cell.EmptyObject, readsJSON, func(*play.Player, int) ([]byte, string) { return []byte("{}"), "{}" })
	unstorableFault  = readableInputFault(cell.Unstorable, storesJSON, unstorableLike)
)

func readsJSON(profile *trial.Profile) bool {
	return profile.HasJSONInput && profile.Has(trial.NeedsInput)
}

func storesJSON(profile *trial.Profile) bool { return readsJSON(profile) && writesToDatabase(profile) }

// readableInputFault is badInputFault for a record that a correct program may also accept. That may rightly change what it does with later
// records, as when one more order takes the last item. So the record first comes alone, and among good ones only if it is not accepted.
// valueLike returns its value, and Recording.BadRecord.
func readableInputFault(name string, applies func(*trial.Profile) bool, valueLike func(p *play.Player, input int) ([]byte, string)) *Fault {
	f := badInputFault(name, nil)
	f.Applies, f.AtRequest, f.MayGiveUp, f.BlockNote = applies, nil, true, note.AnyBlock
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
		next, end := placeOfBadRecord(p.Base, 2) // one record precedes even the lone copy, because it may create a row that the others need
		value, description := valueLike(p, next)
		bad := play.BadRecord(p.Spec, next, value)
		p.Rec.BadRecord = description
		p.Begin()
		p.FeedCalmly(next - 1)
		p.Rec.Accepted = p.TryAlone(bad, next)
		if !p.Rec.Accepted {
			p.FeedAround(end, bad, next)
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

// maxChanges is the number of new values that a report shows.
const maxChanges = 8

// unstorableLike copies an input record, or another of its topic if it is no JSON object.
func unstorableLike(p *play.Player, input int) (value []byte, description string) {
	in := p.Spec.Input
	samples := in.JSONObjects(in.Index.Input(input).Topic)
	model := samples[0]
	if in.IsJSONObject(input) {
		model = in.Records[input].Value
	}
	rejectsZero := slices.ContainsFunc(p.Base.Profile.Calls, func(c trial.Calls) bool { return c.Kind.RejectsZeroByte() })
	value, changes := unstorable.Copy(model, samples, rejectsZero)
	description = "a copy of an input record" // whose other fields may have secrets
	if len(changes) > 0 {
		description += ", with " + strings.Join(text.FirstFew(changes, maxChanges), ", ")
	}
	return value, description
}
