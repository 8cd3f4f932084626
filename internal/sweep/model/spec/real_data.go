package spec

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
)

// GuardRealData sets RealData, Project and Policy. Call it after Open. A plain run works in the user's folder.
func (s *Spec) GuardRealData(isPlainRun bool, warn func(string)) {
	if !isPlainRun {
		s.Project = workdir.NewProject(workdir.Options{Dir: s.Dir, MayWrite: s.MayWrite, IsConfined: s.Confine, Warn: warn})
	}
	p := realdata.Program{
		Dir: s.Dir, HasEffects: s.Effects != "", HasCalls: len(s.Calls) > 0,
		Env: slices.Concat(s.FileEnv, s.Env, assignmentsIn(s.Processes), assignmentsIn([]string{"program=" + strings.Join(s.Command, " ")})),
	}
	for _, server := range s.Servers {
		p.Servers = append(p.Servers, server)
	}
	s.RealData = realdata.NewIndex(p)
	if !s.Confine {
		return
	}
	s.Policy = &confine.Policy{MayConnect: s.MayConnect, Project: s.Project, HasFixedBroker: s.Listen != "", RealData: s.RealData, Notice: warn}
	if others := slices.DeleteFunc(slices.Clone(s.MayConnect), s.isNamedByOpen); len(others) > 0 {
		warn("each run repeats the program's calls to " + text.Printable(text.JoinAnd(others)) + ", which --may-connect allows")
	}
	for _, warning := range s.Policy.ReachableOriginals() {
		warn(warning)
	}
}

// isNamedByOpen reports whether Open has already said that each run calls the server at HOST:PORT.
func (s *Spec) isNamedByOpen(address string) bool {
	return slices.ContainsFunc(s.Servers, func(server *dependency.Server) bool {
		d := server.Spec()
		return !server.HasCopies() && address == net.JoinHostPort(d.Vars()[d.Name+".host"], d.Vars()[d.Name+".port"])
	})
}

// WatchOriginals sets Originals. Call it after GuardRealData, and before the first run.
func (s *Spec) WatchOriginals(ctx context.Context, warn func(string)) {
	var all []originals.Source
	for _, server := range s.Servers {
		if source, ok := server.Original(); ok {
			all = append(all, source)
		}
	}
	s.Originals = originals.Begin(ctx, warn, all...)
}

// checkConfinement returns an error if the program has to be confined, and cannot be.
func (s *Spec) checkConfinement() error {
	if !s.Confine {
		return nil
	}
	if s.Signal != "" {
		return confine.Impossible(errors.New("a service with --signal is no child of the command"))
	}
	var commands [][]string
	for _, m := range s.Members {
		commands = append(commands, m.Args)
	}
	return confine.Check(commands...)
}

// HasOnlyCopies reports whether each run has its own copy of all databases that the sweep knows of.
func (s *Spec) HasOnlyCopies() bool {
	if s.Setup+s.Teardown+s.Effects+s.Signal+s.Disturb != "" {
		return false // these commands work on something that the sweep does not copy
	}
	isShared := func(d *dependency.Server) bool { return !d.HasCopies() && d.Kind() != dependency.HTTP }
	if slices.ContainsFunc(s.Servers, isShared) {
		return false
	}
	isKeptOut := s.Confine && len(s.MayConnect) == 0
	return isKeptOut || !s.RealData.NamesSharedDatabase()
}
