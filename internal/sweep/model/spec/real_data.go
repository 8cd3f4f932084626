package spec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// WatchRealData sets RealData and Policy. Call it after Open.
func (s *Spec) WatchRealData(warn func(string), hold func()) {
	p := realdata.Program{
		Dir: s.Dir, HasSetup: s.Setup != "", HasEffects: s.Effects != "", HasCalls: len(s.Calls) > 0, Warn: warn, Hold: hold,
		Commands: s.Setup + "\n" + s.Effects, Listening: process.ListeningPorts, Closed: process.ClosedConnections,
		IsConfined: s.Confine, MayConnect: s.MayConnect,
		Env: slices.Concat(s.FileEnv, s.Env, assignmentsIn(s.Processes), assignmentsIn([]string{"program=" + strings.Join(s.Command, " ")})),
	}
	for _, server := range s.Servers {
		p.Servers = append(p.Servers, server)
	}
	s.RealData = realdata.Begin(p)
	if s.Confine {
		s.Policy = &confine.Policy{MayConnect: s.MayConnect, ConfinesSockets: s.ConfineSockets, HasFixedBroker: s.Listen != "", RealData: s.RealData, Notice: warn}
	}
	if s.Confine && len(s.MayConnect) > 0 {
		warn("each run repeats the program's calls to " + text.Printable(text.JoinAnd(s.MayConnect)) + ", which --may-connect allows")
	}
	for _, warning := range s.RealData.ReachableOriginals() {
		warn(warning)
	}
}

// WatchOriginals sets Originals. Call it after Open, and before the first run.
func (s *Spec) WatchOriginals(ctx context.Context, warn func(string)) {
	all := []originals.Source{originals.SQLiteFiles(s.Dir)}
	for _, server := range s.Servers {
		if source, ok := server.Original(); ok {
			all = append(all, source)
		}
	}
	s.Originals = originals.Begin(ctx, warn, all...)
}

// checkConfinement returns an error if the program has to be confined, and cannot be.
func (s *Spec) checkConfinement() (err error) {
	if !s.Confine {
		return nil
	}
	for _, m := range s.Members {
		err = cmp.Or(err, confine.Check(m.Args))
	}
	if s.Signal != "" {
		err = errors.New("a service with --signal is no child of the command")
	}
	if err != nil {
		return fmt.Errorf("--confine is not possible, because %w. To let the program reach any server, add --confine=false", err)
	}
	return nil
}

// HasOnlyCopies reports whether each run has its own copy of all databases that the sweep knows of.
func (s *Spec) HasOnlyCopies() bool {
	if s.Setup+s.Teardown+s.Effects+s.Signal+s.Disturb != "" {
		return false // these commands work on something that the sweep does not copy
	}
	isShared := func(d *dependency.Server) bool { return !d.HasCopies() && d.Kind() != dependency.HTTP }
	return !slices.ContainsFunc(s.Servers, isShared) && len(s.RealData.Warnings()) == 0
}
