package spec

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file says which outputs are unnamed: the sweep sees them, but no flag says that they are outputs. A key of Redis may be a cache,
// and a POST a query.

// ComparesRoutes reports whether the routes of HTTP APIs are unnamed outputs. With --effects, an API is mostly the database that this command reads.
func (p *Program) ComparesRoutes() bool { return len(p.Calls) == 0 && p.Effects == "" }

// IsUnnamedRoute reports whether a sink has calls that --calls does not name.
func (p *Program) IsUnnamedRoute(sink string) bool {
	kind, _ := compare.SplitSink(sink)
	return kind == compare.CallsSink && p.ComparesRoutes()
}

// UnnamedRedis returns the dependency whose keys a sink has. It returns "" for other sinks, and if --copy names that dependency.
func (s *Spec) UnnamedRedis(sink string) string {
	kind, table := compare.SplitSink(sink)
	for _, d := range s.DependencySpecs {
		if kind == compare.TableSink && d.IsRedis() && strings.HasPrefix(table, d.Name+".") && !slices.Contains(s.Copies, d.Name) {
			return d.Name
		}
	}
	return ""
}

// IsUnnamed reports whether a sink is an unnamed output.
func (s *Spec) IsUnnamed(sink string) bool {
	return s.IsUnnamedRoute(sink) || s.UnnamedRedis(sink) != ""
}
