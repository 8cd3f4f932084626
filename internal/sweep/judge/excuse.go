package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the rules that services and applications share. A unit is a record or a request. An excuse explains one difference by
// evidence about its unit, and each excuse is printed.

// An evidence is a difference with what the run shows about its unit.
type evidence struct {
	compare.Difference
	mayRepeat   bool    // the user allows duplicates in the sink
	couldRepeat bool    // the run may have written the unit to the sink again
	isRecounted bool    // a Tally has grown, and no repeated or missing write explains that
	undone      *excuse // why the unit's work is not done, if the difference follows from that
}

// An excuse is why a difference does not break its cell.
type excuse struct {
	outcome         cell.Outcome // "" if the difference is only a note
	sink            string       // that has the evidence, or ""
	why             string       // a clause
	advice          string
	flag            string // that names a status
	mayBeOnlyLogged bool   // the evidence is a write that may be only a log, see failFailureRecords
}

var allowedRepeat = &excuse{outcome: cell.Duplicated, why: "duplicates are allowed, and repeated work explains it"}

// excuse returns nil if the difference breaks a promise. Only the user's flag excuses a duplicate.
func (x *evidence) excuse() *excuse {
	switch {
	case x.Kind == compare.Duplicated && x.mayRepeat:
		return allowedRepeat
	case x.Kind == compare.Duplicated, x.Kind == compare.Reordered:
		return nil
	case x.Kind != compare.WrongValue:
		return x.undone
	}
	return cmp.Or(x.asBookkeeping(), x.undone, x.asRepeat(), x.asChance())
}

func (x *evidence) asBookkeeping() *excuse {
	switch {
	case x.Role == compare.Bookkeeping:
		return &excuse{why: "it may be a counter, an offset, a duration or an error"}
	case x.Role == compare.Unset:
		return &excuse{why: "it has no value without faults"}
	case x.isRecounted:
		return &excuse{why: "it is always " + x.Want + " without faults, and so may count attempts"}
	}
	return nil
}

// asRepeat explains a wrong value by a duplicate that the user allows.
func (x *evidence) asRepeat() *excuse {
	switch {
	case !x.mayRepeat || !x.couldRepeat || x.Means == compare.Lost:
		return nil
	case x.Means == compare.Duplicated:
		return allowedRepeat
	case x.IsOwn: // a repeat would have the same value
		return nil
	}
	return &excuse{
		outcome: cell.Undecided, why: "work may have been repeated, as is allowed, although no amounts of the input add up to the difference",
		advice: "check whether a repeat can leave that value; if so, use " + x.ignoreFlag(),
	}
}

func (x *evidence) asChance() *excuse {
	why, ok := map[compare.Role]string{
		compare.Loose: "nothing shows that the input alone decides that field",
		compare.Echo:  "that is a new field with a value that the row has already, as if an entry were added twice",
	}[x.Role]
	if !ok {
		return nil
	}
	return &excuse{outcome: cell.Undecided, why: why, advice: "check that value; if it may differ after a fault, use " + x.ignoreFlag()}
}

func (x *evidence) ignoreFlag() string { return phrase.IgnoreFlag(compare.FieldName(x.Sink, x.Field)) }

// heldIn returns the excuse for a unit that a sink outside the usual flow has, or nil.
func heldIn(h compare.Holder) *excuse {
	if h.Has == compare.HasNothing {
		return nil
	}
	place, name := phrase.PlaceName(h.Sink), phrase.UserName(h.Sink)
	e := &excuse{
		outcome: cell.Undecided, sink: h.Sink, mayBeOnlyLogged: true,
		advice: fmt.Sprintf("if the program gives work up in that way, use --given-up %s; if that is only a log, use %s", text.ShellWord(name), phrase.IgnoreFlag(name)),
	}
	switch h.Has {
	case compare.HasOther:
		e.why = place + " has new records, which may be about it"
	case compare.HasID:
		e.why = place + " names it, without its value"
	case compare.HasMark:
		e = &excuse{outcome: cell.GivenUp, sink: h.Sink, why: place + " records that it is given up"}
	case compare.HasValue:
		e = &excuse{outcome: cell.Moved, sink: h.Sink, why: "it is in " + place}
	}
	return e
}

// stillLeased returns the excuse for missing work if the sweep could not let a lease run out, or nil.
func stillLeased(r *recording.Recording) *excuse {
	i := slices.IndexFunc(r.Expiries, func(e recording.Expiry) bool { return e.Error != "" })
	if i < 0 {
		return nil
	}
	return &excuse{
		outcome: cell.Undecided, why: fmt.Sprintf("a dead process may still have a lease in %s, which the sweep could not move into the past (%s)", r.Expiries[i].Column, r.Expiries[i].Error),
		advice: "shorten the lease to a few seconds for the sweep, or use --wait",
	}
}

// mayBeStatus reports whether a wrong value is a short text, and no hash or token.
func mayBeStatus(s compare.Subject) bool {
	return compare.IsStatus(s.Field, s.Got) && !phrase.IsSecretValue(compare.Subject{Got: s.Got})
}

// withStatus returns the excuse for a unit that has got a status which it never has without faults. isFailure says that the user or a word
// in the status calls it a failure.
func withStatus(sink string, s compare.Subject, isFailure bool) *excuse {
	e := &excuse{outcome: cell.GivenUp, sink: sink, why: phrase.PlaceName(sink) + " has the status " + phrase.Quote(s.Got)}
	status := text.ShellWord(s.Got)
	if phrase.IsSecretValue(compare.Subject{Field: s.Field, Got: s.Got}) {
		e.why, status = phrase.PlaceName(sink)+" has another status", "STATUS"
	}
	e.flag = "--given-up " + status
	if !isFailure {
		e.outcome = cell.Undecided
		e.advice = fmt.Sprintf("if the program gives work up with that status, use %s; if the field may differ, use %s", e.flag, phrase.IgnoreFlag(compare.FieldName(sink, s.Field)))
	}
	return e
}
