package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file tells the problems of different handlers apart.

// findHandlers gives each problem the kind of its record, or else of the record or request that the fault was aimed at.
func (c *CellResult) findHandlers(r *recording.Recording, b *baseline.Baseline) {
	profile := &b.Profile
	if len(profile.Kinds) == 0 {
		return
	}
	aimed := b.KindOf(r.Aimed.Index())
	if c.Request != "" {
		aimed = slices.IndexFunc(profile.Kinds, func(k trial.Kind) bool { return k.Name == c.Route() })
	}
	for i := range c.Problems {
		p, kind, instance := &c.Problems[i], aimed, 0
		if p.Record.IsSet() {
			kind = b.KindOf(p.Record.Index())
		}
		if c.Request == "" && (p.Outcome == cell.Lost || p.Outcome == cell.Duplicated) {
			kind = writerOf(profile.Kinds, kind, p.Sink)
		}
		isRelays := c.Request == "" && cell.KindIn(c.Position) == "" && p.harm() == cell.Duplicated && isRelayed(profile, p.Sink)
		if isRelays { // it does the same for every kind
			kind = 0
		}
		if n := slices.Index(b.Spec.InstanceNames(), p.Process); n >= 0 {
			instance = trace.InstanceOf(n)
		}
		if kind >= 0 {
			p.Handler = judge.Handler{Kind: lists.At(kind), Like: lists.At(profile.Like(kind, instance))}
		}
		if kind < 0 || profile.Kinds[kind].Record == trial.AnyRecord {
			continue // a write on a timer is for no kind of record
		}
		if len(profile.Kinds) > 1 && !isRelays && (c.Request == "" || profile.Kinds[kind].Label != profile.Kinds[kind].Source) { // a problem names its route
			p.Kind = profile.Kinds[kind].Label
		}
	}
}

// writerOf returns the index of the only kind that writes to a sink, or else the given one. A fault also hits the records that come after its own.
func writerOf(all []trial.Kind, kind int, sink string) int {
	var writers []int
	for i, k := range all {
		if slices.ContainsFunc(k.Sinks, func(own string) bool { return phrase.UserName(own) == sink }) {
			writers = append(writers, i)
		}
	}
	if len(writers) == 1 {
		return writers[0]
	}
	return kind
}

func isRelayed(profile *trial.Profile, topic string) bool {
	return slices.ContainsFunc(profile.Kinds, func(k trial.Kind) bool {
		return slices.ContainsFunc(k.Steps, func(s trial.Step) bool { return s.IsRelays && s.Topic == topic })
	})
}

// setHandlers takes kinds with the same steps for one handler if the first of them has a bug, too. Otherwise a value selects code of their own.
func setHandlers(all []cellProblem) {
	hasBug := map[lists.Position]bool{}
	for _, s := range all {
		hasBug[s.Handler.Kind] = hasBug[s.Handler.Kind] || s.IsBug()
	}
	for i, s := range all {
		switch {
		case !s.IsBug() || !s.Mistake.IsOfHandler():
		case hasBug[s.Handler.Like]:
			all[i].handler = s.Handler.Like
		default:
			all[i].handler = s.Handler.Kind
		}
	}
}

func (s cellProblem) isInOtherHandlerThan(other cellProblem) bool {
	return s.handler.IsSet() && other.handler.IsSet() && s.handler != other.handler
}
