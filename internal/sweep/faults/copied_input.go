package faults

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults/unstorable"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// These faults add a copy of an input record, with values that the database should reject.
var (
	unstorableFault  = newUnstorableFault()
	hugeNumbersFault = newHugeNumbersFault()
)

func newUnstorableFault() *Fault {
	f := copiedInputFault(cell.Unstorable, unstorable.WithBadTexts)
	f.CopiedIDs = func(b *baseline.Baseline) map[string]string {
		_, model := placeOfCopy(b)
		return copyOf(b, model, unstorable.WithBadTexts).KeptIDs
	}
	return f
}

// newHugeNumbersFault returns a fault that runs only on request, because a correct program may act on such a number.
// For example, it freezes an account at a huge amount, and then rightly skips the good records of that account.
func newHugeNumbersFault() *Fault {
	f := copiedInputFault(cell.HugeNumbers, unstorable.WithHugeNumbers)
	f.Tried, f.Unproven = cell.BadRecords[cell.HugeNumbers], "a correct program may act on such a number"
	f.OnRequest = func(*trial.Profile) bool { return true }
	f.WhyRequest = func(b *baseline.Baseline) string {
		if _, model := placeOfCopy(b); copyOf(b, model, unstorable.WithBadTexts).HasBadText {
			return ""
		}
		return "no free text varies in the input, so the database may store the record of the cell " + cell.Unstorable + "; try it only if a huge number does no harm"
	}
	return f
}

// A copier is a function of package unstorable.
type copier func(model []byte, samples [][]byte, rejectsZero bool, fits unstorable.Schema) unstorable.Copy

// maxChanges is the number of new values that a report shows.
const maxChanges = 8

func copiedInputFault(name string, makeCopy copier) *Fault {
	storesJSON := func(profile *trial.Profile) bool {
		readsEncoded := profile.HasEncodedJSON && profile.Has(trial.NeedsInput)
		return (readsJSON(profile) || readsEncoded) && writesToDatabase(profile)
	}
	return readableInputFault(name, storesJSON, func(b *baseline.Baseline) readableRecord {
		r, model := placeOfCopy(b)
		c := copyOf(b, model, makeCopy)
		r.value, r.err = b.Spec.EncodeValue(b.Spec.Input.Index.Input(model).Topic, c.Value)
		r.description = "a copy of an input record" // whose other fields may have secrets
		if len(c.Changes) > 0 {
			r.description += ", with " + strings.Join(text.FirstFew(c.Changes, maxChanges), ", ")
		}
		return r
	})
}

// placeOfCopy returns where a copy goes, and the input record to copy. The program has handled that record by then, because the copy of
// a later one could take its place, as in a consumer that drops repeats by their sequence number.
func placeOfCopy(b *baseline.Baseline) (r readableRecord, model int) {
	for delay := range len(b.Spec.Input.Topics) { // for example, three topics take turns
		r = placeAfter(b, beforeReadable+delay)
		handled := lists.Filter(b.Effective, func(input int) bool { return input < r.handled && mayCopy(b, input, r.next) })
		if len(handled) == 0 {
			continue
		}
		isBeside := func(input int) bool { return b.UsualFed[input].Partition == b.UsualFed[r.next].Partition }
		if beside := lists.Filter(handled, isBeside); len(beside) > 0 {
			return r, beside[len(beside)-1]
		}
		// A later price of the same item is in the model's partition, so it may overtake the copy.
		r.mayUndo = b.Profile.Overwritten != nil
		return r, handled[len(handled)-1]
	}
	r = placeAfter(b, beforeReadable)
	for !mayCopy(b, model, r.next) { // the earliest is the most likely to be handled; each topic has one
		model++
	}
	return r, model
}

// placeAfter is placeOfBadRecord for a copy.
func placeAfter(b *baseline.Baseline, earlier int) (r readableRecord) {
	r.next, r.end = placeOfBadRecord(b, earlier)
	r.handled = r.next - 1 // so that a good record is before the copy in its batch
	if b.Profile.Overwritten != nil {
		r.handled = r.next // the copy has the numeric id of its model, and would bring the old price back after such a record
	}
	return r
}

func mayCopy(b *baseline.Baseline, input, next int) bool {
	in := b.Spec.Input
	return in.Index.Input(input).Topic == in.Index.Input(next).Topic && in.IsJSONObject(input)
}

func copyOf(b *baseline.Baseline, model int, makeCopy copier) unstorable.Copy {
	in := b.Spec.Input
	rejectsZero := slices.ContainsFunc(b.Profile.Calls, func(c trial.Calls) bool { return c.Kind.RejectsZeroByte() })
	original := in.Index.Input(model)
	fits := func(value []byte) bool {
		_, err := b.Spec.EncodeValue(original.Topic, value)
		return err == nil
	}
	return makeCopy(original.Record.Value, in.JSONObjects(original.Topic), rejectsZero, fits)
}
