package spec

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
)

// WatchRealData sets RealData. Call it after Open.
func (s *Spec) WatchRealData(warn func(string), hold func()) {
	p := realdata.Program{
		Dir: s.Dir, HasSetup: s.Setup != "", HasEffects: s.Effects != "", HasCalls: len(s.Calls) > 0, Warn: warn, Hold: hold,
		Listening: process.ListeningPorts, Closed: process.ClosedConnections,
		Env: slices.Concat(s.FileEnv, s.Env, assignmentsIn(s.Processes), assignmentsIn([]string{"program=" + strings.Join(s.Command, " ")})),
	}
	for _, server := range s.Servers {
		p.Servers = append(p.Servers, server)
	}
	s.RealData = realdata.Begin(p)
}
