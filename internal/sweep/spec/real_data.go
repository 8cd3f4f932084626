package spec

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
)

// WatchRealData sets RealData. Call it after Open.
func (s *Spec) WatchRealData(warn func(string), hold func()) {
	p := realdata.Program{
		Dir: s.Dir, HasSetup: s.Setup != "", HasEffects: s.Effects != "", HasCalls: len(s.Calls) > 0, Warn: warn, Hold: hold,
		Commands: s.Setup + "\n" + s.Effects, Listening: process.ListeningPorts, Closed: process.ClosedConnections,
		Env: slices.Concat(s.FileEnv, s.Env, assignmentsIn(s.Processes), assignmentsIn([]string{"program=" + strings.Join(s.Command, " ")})),
	}
	for _, server := range s.Servers {
		p.Servers = append(p.Servers, server)
	}
	s.RealData = realdata.Begin(p)
}

// HasOnlyCopies reports whether each run has its own copy of all databases that the sweep knows of.
func (s *Spec) HasOnlyCopies() bool {
	if s.Setup+s.Teardown+s.Effects+s.Signal+s.Disturb != "" {
		return false // these commands work on something that the sweep does not copy
	}
	isShared := func(d *dependency.Server) bool { return !d.HasCopies() && d.Kind() != dependency.HTTP }
	return !slices.ContainsFunc(s.Servers, isShared) && len(s.RealData.Warnings()) == 0
}
