package recording

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
)

// Unnamed has the outputs that no flag names, see spec.Spec.IsUnnamed. They are kept apart, so that a cache or a query
// decides neither how a run is played nor what is wrong in another output.
type Unnamed struct {
	Outputs   compare.Run `json:",omitempty"` // nil if they could not be read
	Restarted compare.Run `json:",omitempty"` // see RequestRun

	// Only a run without faults has these, see Survey and Exchange.
	Early         compare.Run                 `json:",omitempty"`
	Tables        map[string][]compare.Column `json:",omitempty"`
	WrittenTables []string                    `json:",omitempty"`
	Changes       map[int]state.Change        `json:",omitempty"` // by request
}

// WithUnnamed returns a copy of a recording in which the unnamed outputs are among the others, apart from some sinks.
func (r *Recording) WithUnnamed(except []string) *Recording {
	all, u := *r, r.Unnamed
	all.Unnamed, all.Outputs = Unnamed{}, joined(r.Outputs, u.Outputs, except)
	if r.Survey != nil {
		all.Survey = new(*r.Survey)
		all.Survey.Early, all.Survey.Tables = joined(r.Survey.Early, u.Early, except), joined(r.Survey.Tables, u.Tables, except)
		all.Survey.WrittenTables = slices.Concat(r.Survey.WrittenTables, u.WrittenTables)
	}
	if r.Requests != nil {
		all.Requests = new(*r.Requests)
		all.Requests.Restarted, all.Requests.Exchanges = joined(r.Requests.Restarted, u.Restarted, except), slices.Clone(r.Requests.Exchanges)
		for i, x := range r.Requests.Exchanges {
			all.Requests.Exchanges[i].Change = joined(x.Change, u.Changes[i], except)
		}
	}
	return &all
}

// joined returns nil if named is nil, because that stands for outputs that were not read.
func joined[M ~map[string]V, V any](named, unnamed M, except []string) M {
	if named == nil {
		return nil
	}
	all := maps.Clone(named)
	for sink, value := range unnamed {
		if !slices.Contains(except, sink) {
			all[sink] = value
		}
	}
	return all
}
