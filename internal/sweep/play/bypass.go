package play

import (
	"context"
	"errors"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// checkDatabases returns an error if the program has changed a database of the user, and records the notes about those databases.
// The processes of the run must have ended, because a server may count the writes of a connection only when that closes.
func (p *Player) checkDatabases(ctx context.Context) error {
	for _, server := range p.Spec.Servers {
		notes, err := server.CheckBypass(ctx)
		if err != nil {
			return err
		}
		p.Rec.Bypasses = append(p.Rec.Bypasses, notes...)
	}
	return nil
}

// checkCopies returns an error if the program has needed more than a copy can do. That explains any other failure of the run.
func (p *Player) checkCopies() error {
	for _, proxy := range p.Stage.Proxies {
		if err, ok := errors.AsType[*dependency.LackingError](proxy.Calls.Err()); ok {
			return err
		}
	}
	return nil
}

// IsBypass reports whether an error says that the program has changed a database of the user. Such an error ends the whole sweep.
func IsBypass(err error) bool {
	_, ok := errors.AsType[*dependency.BypassError](err)
	return ok
}
