// Package fencepost tests whether a Kafka application handles every message exactly once when something fails.
//
// [SweepCommand] runs a [Program] in a process of its own: first without faults, and then once for each fault that fits. It also
// kills the program, and cuts it off from its database:
//
//	fencepost.SweepCommand(t, fencepost.Program{
//		Command:      []string{"./billing"},
//		InputFiles:   map[string]string{"orders": "orders.jsonl"},
//		Dependencies: []string{"DATABASE_URL"},
//	})
//
// The broker and most of its options are in [github.com/fencepostmq/fencepost/kafkatest]. This package compiles database drivers and
// schema libraries, and so also has the options [HTTP], [Registry], [Schema], [Scenario] and [Upstream]. They mix with those of kafkatest.
//
// [github.com/fencepostmq/fencepost/virtual.Sweep] sweeps a function that produces, and does not need this package.
// The command "fencepost docs go-test" prints the manual.
package fencepost

import (
	"embed"
	"runtime/debug"
	"sync"

	"github.com/fencepostmq/fencepost/internal/manual"
)

// pages are embedded here because a package can embed only files below itself, and a package in docs would be public API.
//
//go:embed docs/*.md
var pages embed.FS

func init() { manual.Register(pages) }

// Version returns the module version of the binary, or the revision that it was built from.
func Version() string { return version() }

var version = sync.OnceValue(readVersion)

func readVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return "development at " + s.Value[:min(12, len(s.Value))]
		}
	}
	return "development"
}
