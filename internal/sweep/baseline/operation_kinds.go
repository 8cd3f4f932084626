package baseline

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file sorts the requests of an application into kinds: its operations, and the branches that only a body selects.

// withBranches returns the operations, and then one more for each kind that only a body sets apart. It sets their labels.
func (b *Baseline) withBranches(operations []operation) []operation {
	a := b.App
	units, hits, last := make([]kinds.Unit, len(a.Requests)), []int{}, map[string]int{}
	for _, o := range operations {
		route := a.Requests[o.hit].Route
		hits, last[route] = append(hits, o.hit), o.number
		for _, i := range o.requests {
			units[i] = kinds.Unit{Source: route, Path: o.path, Fields: b.bodyOf(i)}
		}
	}
	choice := kinds.Choose(units, hits, len(last)+b.Spec.MaxKinds)
	b.kindOf, b.Profile.Data = choice.Of, choice.Data
	for n, k := range choice.Kinds {
		if route := units[k.Unit].Source; n == len(operations) {
			last[route]++
			operations = append(operations, operation{number: last[route], hit: k.Unit, opener: k.Unit, isBranch: true})
		}
		operations[n].kind = k
	}
	return operations
}

// bodyOf returns the members of a request's body, which may be JSON or a form.
func (b *Baseline) bodyOf(request int) map[string]string {
	body := b.Spec.RequestFile.Body(request)
	if strings.ContainsAny(body, "{[ \n") || !strings.Contains(body, "=") {
		return fieldsOf(&compare.Record{Value: []byte(body)})
	}
	fields := map[string]string{}
	for pair := range strings.SplitSeq(body, "&") {
		if name, value, _ := strings.Cut(pair, "="); len(fields) < compare.MaxFields {
			fields[name] = value
		}
	}
	return fields
}

// kindOfOperation returns the kind of an operation. l is nil if that gets no faults.
func (b *Baseline) kindOfOperation(o operation, request *cell.RequestProfile) cell.Kind {
	r := b.App.Requests[o.hit]
	k := cell.Kind{
		Label: strings.TrimSpace(r.Route + " " + o.kind.Label), Source: r.Route, Record: o.hit, Line: r.Line, Count: len(o.kind.Members),
		Sinks: b.App.Effects[o.hit], IsLeftOut: request == nil, NewValues: o.kind.NewValues,
	}
	if request == nil {
		return k
	}
	k.Name = request.Route
	for _, c := range request.Calls {
		for n, p := range c.Points {
			k.Steps = append(k.Steps, cell.Step{Point: p, Dependency: c.Dependency, Number: n + 1})
		}
	}
	for _, s := range request.Processes {
		if b.Spec.ProcessCount() == 1 {
			s.Instance = 0
		}
		for _, topic := range s.Outputs {
			k.Steps = append(k.Steps, cell.ProduceStep(topic, s.Instance))
		}
	}
	acts, positions := recording.ActsOf(b.App.Usual, o.hit), map[cell.Step]int{}
	for _, s := range k.Steps {
		seen := 0
		positions[s] = slices.IndexFunc(acts, func(a trace.Act) bool {
			if own, ok := b.stepOf(&a, b.Run); ok && own.Key() == s.Key() {
				seen++
			}
			return seen == s.Nth
		})
	}
	slices.SortStableFunc(k.Steps, func(x, y cell.Step) int {
		return slices.Compare([]int{x.Instance, positions[x]}, []int{y.Instance, positions[y]})
	})
	b.completeKind(&k)
	return k
}
