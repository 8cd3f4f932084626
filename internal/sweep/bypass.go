package sweep

import (
	"context"
	"errors"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// checkDatabases returns an error if the program has changed a database of the user, and records the notes about those databases.
// The processes of the run must have ended, because a server may count the writes of a connection only when that closes.
func (p *player) checkDatabases(ctx context.Context) error {
	for _, server := range p.spec.servers {
		notes, err := server.CheckBypass(ctx)
		if err != nil {
			return err
		}
		p.rec.Bypasses = append(p.rec.Bypasses, notes...)
	}
	return nil
}

// isBypass reports whether an error says that the program has changed a database of the user. Such an error ends the whole sweep.
func isBypass(err error) bool {
	_, ok := errors.AsType[*dependency.BypassError](err)
	return ok
}
