package dependency

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
	"github.com/fencepostmq/fencepost/internal/sweep/originals"
)

// Original returns the user's data of which the runs get copies. ok is false if there is none.
func (s *Server) Original() (source originals.Source, ok bool) {
	source.Name = "the original of " + s.spec.Name
	source.Remedy = fmt.Sprintf("give the program and commands such as --setup the URL of the copy, {%s}", s.spec.Name)
	switch u := s.upstream.(type) {
	case redisServer:
		source.Take = func(ctx context.Context) (originals.Fingerprint, error) { return rediscopy.Fingerprint(ctx, u.address) }
	case *databaseServer:
		source.Take = func(ctx context.Context) (originals.Fingerprint, error) { return s.fingerprint(ctx, u.source) }
	}
	return source, source.Take != nil
}

func (s *Server) fingerprint(ctx context.Context, db database.Database) (originals.Fingerprint, error) {
	s.ownSessions.Add(1)
	tables, err := db.Fingerprint(ctx)
	if err != nil {
		s.ownSessions.Add(-1) // there may have been none
		return nil, err
	}
	all := originals.Fingerprint{}
	for name, version := range tables {
		all[fmt.Sprintf("table %q", name)] = version
	}
	return all, nil
}
