package dependency

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/originals"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
)

// Original returns the user's data of which the runs get copies, for one Watch. ok is false if there is none.
func (s *Server) Original() (source originals.Source, ok bool) {
	source.Name = "the original of " + s.spec.Name
	source.Remedy = fmt.Sprintf("give the program and commands such as --setup the URL of the copy, {%s}", s.spec.Name)
	if redis, isRedis := s.upstream.(redisServer); isRedis {
		source.Take = (&rediscopy.Fingerprinter{Address: redis.address}).Take
	} else if s.guard != nil {
		source.Take = s.guard.fingerprint
	}
	return source, source.Take != nil
}

// fingerprint works between two looks, and counts its session. Otherwise the guard would take that for another client.
func (g *guard) fingerprint(ctx context.Context) (originals.Fingerprint, error) {
	g.looking.Lock()
	defer g.looking.Unlock()
	tables, err := g.source.Fingerprint(ctx)
	if err != nil {
		return nil, err
	}
	g.known++
	all := originals.Fingerprint{}
	for name, version := range tables {
		all[fmt.Sprintf("table %q", name)] = version
	}
	return all, nil
}
