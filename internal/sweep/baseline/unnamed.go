package baseline

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// This file learns the outputs that no flag names, see recording.Unnamed. Beside other outputs they get a second, wide baseline, which has both.

// Unnamed says what becomes of those outputs.
type Unnamed struct {
	// AreAll says that the program has no other outputs. Then the baseline itself has them, and later runs do not keep them apart.
	AreAll bool

	Varying   []string // the sinks about which the runs without faults disagree
	WithoutID []string // the routes whose calls have no id of the input

	compared []compare.Sink
	wide     *Baseline // nil with AreAll, or if there is nothing to compare
}

// KeepsApart reports whether a run keeps an unnamed sink out of its outputs.
func (u *Unnamed) KeepsApart(sink string) bool { return !u.AreAll || slices.Contains(u.Varying, sink) }

// Sinks says how those are compared that are kept apart.
func (u *Unnamed) Sinks() []compare.Sink {
	if u.AreAll {
		return nil
	}
	return u.compared
}

// AsPlayed returns an earlier recording as it would be if it were played with this baseline.
func (u *Unnamed) AsPlayed(r *recording.Recording) *recording.Recording {
	if !u.AreAll {
		return r
	}
	return r.WithUnnamed(u.Varying)
}

// A varyingSink is the error for a sink about which the runs without faults disagree.
type varyingSink struct {
	error
	sink string
}

func (e varyingSink) Unwrap() error { return e.error }

// VaryingSink returns the sink about which the runs without faults have disagreed, if that is the error.
func VaryingSink(err error) (sink string, ok bool) {
	e, ok := errors.AsType[varyingSink](err)
	return e.sink, ok
}

// A seeing returns a recording with the outputs that a baseline is to have.
type seeing func(*recording.Recording) *recording.Recording

// withUnnamed makes the baseline of the runs x and y, and adds their unnamed outputs.
func withUnnamed(s *spec.Spec, x, y *recording.Recording, calibrate func(seeing) (*Baseline, error)) (*Baseline, error) {
	b, err := calibrate(func(r *recording.Recording) *recording.Recording { return r })
	_, areAll := errors.AsType[NoEffectError](err)
	if err != nil && !areAll || len(x.Unnamed.Outputs) == 0 || y.Unnamed.Outputs == nil {
		return b, err
	}
	u := Unnamed{AreAll: areAll}
	hasRoute := false
	for _, sink := range slices.Sorted(maps.Keys(x.Unnamed.Outputs)) {
		switch {
		case !s.IsUnnamedRoute(sink):
		case len(x.Unnamed.Outputs[sink])+len(y.Unnamed.Outputs[sink]) == 0:
			u.WithoutID = append(u.WithoutID, sink)
		default:
			hasRoute = true
		}
	}
	hasOnlyKeys := areAll && !hasRoute // so they are no cache, and must agree as any output must
	wide, errWide := u.calibrate(s, calibrate, hasOnlyKeys)
	switch {
	case areAll && errWide != nil && len(u.Varying) > 0: // the program has outputs, and the error has to say how they vary
		_, err := new(Unnamed).calibrate(s, calibrate, true)
		return nil, cmp.Or(err, errWide)
	case areAll && errWide != nil:
		return nil, errWide
	case areAll:
		wide.Unnamed = u
		return wide, nil
	case errWide == nil && slices.ContainsFunc(u.compared, isCompared):
		u.wide = wide
		maps.Copy(b.Trivia, wide.Trivia)
		if b.App != nil {
			b.App.wide, b.App.varying = wide.App, u.Varying
		}
	}
	if u.wide == nil {
		u.compared = nil
	}
	b.Unnamed = u
	return b, nil
}

func isCompared(s compare.Sink) bool { return s.Method != compare.NotAtAll }

// calibrate returns the baseline with all outputs. It leaves out the unnamed ones that vary, unless they must agree.
func (u *Unnamed) calibrate(s *spec.Spec, calibrate func(seeing) (*Baseline, error), mustAgree bool) (*Baseline, error) {
	for {
		b, err := calibrate(func(r *recording.Recording) *recording.Recording { return r.WithUnnamed(u.Varying) })
		if e, varies := errors.AsType[varyingSink](err); varies && !mustAgree && s.IsUnnamed(e.sink) {
			u.Varying = append(u.Varying, e.sink)
			continue
		}
		if err == nil {
			u.compared = lists.Filter(b.Sinks(), func(sink compare.Sink) bool { return s.IsUnnamed(sink.Name) })
		}
		return b, err
	}
}

// Sinks says how each output is compared, without those that are kept apart.
func (b *Baseline) Sinks() []compare.Sink {
	switch {
	case b.App != nil:
		return b.App.Comparer.Sinks()
	case b.Reference != nil:
		return b.Reference.Sinks()
	}
	return nil
}

// Widen returns a run and the baseline with the unnamed outputs among the others. It reports false if there are none to compare.
func (b *Baseline) Widen(r *recording.Recording) (*recording.Recording, *Baseline, bool) {
	learned := b.Unnamed.wide
	if learned == nil || r.Outputs == nil || r.Unnamed.Outputs == nil {
		return nil, nil, false
	}
	wide := *b // it has what the later runs without faults have shown
	wide.IsWide = true
	wide.Survey, wide.Reference, wide.Words, wide.writeCounts = learned.Survey, learned.Reference, learned.Words, learned.writeCounts
	if b.App != nil {
		if wide.App = b.App.wide; wide.App == nil {
			return nil, nil, false
		}
	}
	return r.WithUnnamed(b.Unnamed.Varying), &wide, true
}

// InDoubt returns the unnamed sinks that may be no outputs. The keys of Redis are outputs if the program has no others.
func (b *Baseline) InDoubt() (sinks []string) {
	hasOthers := !b.Unnamed.AreAll
	for _, s := range lists.Filter(b.Unnamed.compared, isCompared) {
		sinks, hasOthers = append(sinks, s.Name), hasOthers || b.Spec.IsUnnamedRoute(s.Name)
	}
	if !hasOthers {
		return nil
	}
	return sinks
}

// IsOnlyOutput reports whether a sink is unnamed, and the program writes nowhere else, not even where the sweep can't compare.
func (b *Baseline) IsOnlyOutput(sink string) bool {
	u := &b.Unnamed
	if !u.AreAll || len(u.Varying)+len(u.WithoutID) > 0 {
		return false
	}
	if b.Survey.HasFiles {
		return false // such as a database of SQLite that no --effects reads
	}
	return slices.Equal(b.InDoubt(), []string{sink})
}
