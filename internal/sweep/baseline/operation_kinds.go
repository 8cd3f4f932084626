package baseline

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file sorts the requests of an application into kinds: its operations, and the branches that only a body selects.

// withBranches sets the kind of each operation, and appends an operation for each kind that only the body of a request sets apart.
// For example, orders with "method": "card" and with "method": "invoice" make the same writes, but may take different branches.
func (b *Baseline) withBranches(operations []operation) []operation {
	units := make([]kinds.Unit, len(b.App.Requests))
	var hits []int
	lastNumber := map[string]int{} // of the operations, by route
	for _, o := range operations {
		route := b.App.Requests[o.hit].Route
		hits = append(hits, o.hit)
		lastNumber[route] = o.number
		for _, i := range o.requests {
			units[i] = kinds.Unit{Source: route, Path: o.path, Fields: b.bodyOf(i)}
		}
	}
	choice := kinds.Choose(units, hits, len(lastNumber)+b.Spec.MaxKinds) // the first kind of each route does not count for --max-kinds
	b.kindOf, b.Profile.Data = choice.Of, choice.Data
	for n, k := range choice.Kinds {
		if n >= len(hits) { // Choose returns the kinds of the given requests first
			route := units[k.Unit].Source
			lastNumber[route]++
			operations = append(operations, operation{number: lastNumber[route], hit: k.Unit, opener: k.Unit, isBranch: true})
		}
		operations[n].kind = k
	}
	return operations
}

// bodyOf returns the members of a request's body, which may be JSON or a form.
func (b *Baseline) bodyOf(request int) map[string]string {
	body := b.Spec.RequestFile.Body(request)
	isForm := strings.Contains(body, "=") && !strings.ContainsAny(body, "{[ \n")
	if !isForm {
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

// kindOfOperation returns the kind of an operation, with its calls and Produce requests. request is nil if the operation gets no faults.
func (b *Baseline) kindOfOperation(o operation, request *trial.RequestProfile) trial.Kind {
	r := b.App.Requests[o.hit]
	k := trial.Kind{
		Label: strings.TrimSpace(r.Route + " " + o.kind.Label), Source: r.Route, Record: o.hit, Line: r.Line, Count: len(o.kind.Members),
		Sinks: b.App.Effects[o.hit], IsLeftOut: request == nil, NewValues: o.kind.NewValues,
	}
	if request == nil {
		return k
	}
	k.Name = request.Route
	for _, c := range request.Calls {
		for n, p := range c.Points {
			k.Steps = append(k.Steps, trial.Step{Point: p, Dependency: c.Dependency, Number: n + 1})
		}
	}
	for _, s := range request.Processes {
		if b.Spec.ProcessCount() == 1 {
			s.Instance = dependency.AnyInstance
		}
		for _, topic := range s.Outputs {
			k.Steps = append(k.Steps, trial.ProduceStep(topic, s.Instance))
		}
	}
	b.sortSteps(k.Steps, recording.ActsOf(b.App.Usual, o.hit))
	b.completeKind(&k)
	return k
}

// sortSteps sorts the steps of a request by their process, and then by their position in the request's acts.
func (b *Baseline) sortSteps(steps []trial.Step, acts []trace.Act) {
	positions := map[trial.Step]int{}
	for _, s := range steps {
		seen := 0 // a loop repeats a call, so look for the Nth act with the step's key
		positions[s] = slices.IndexFunc(acts, func(a trace.Act) bool {
			if own, ok := b.stepOf(&a, b.Run); ok && own.Key() == s.Key() {
				seen++
			}
			return seen == s.Nth
		})
	}
	slices.SortStableFunc(steps, func(x, y trial.Step) int {
		return cmp.Or(cmp.Compare(x.Instance, y.Instance), cmp.Compare(positions[x], positions[y]))
	})
}
