package play

import (
	"context"
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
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

// checkRedisProxies returns an error if the program has connected to the original of a copied Redis, and never to its proxy.
// Nothing would notice its writes there, so it must get no input.
func (p *Player) checkRedisProxies() error {
	for _, peer := range p.meter.peers {
		names := p.Spec.RealData.CopiedRedisAt(p.Stage.Context(), realdata.Connection{Address: peer.Address})
		isUsed := func(proxy *stage.Proxy) bool {
			return slices.Contains(names, proxy.Name()) && proxy.Calls.Activity().Connections > 0
		}
		if len(names) > 0 && !slices.ContainsFunc(p.Stage.Proxies, isUsed) {
			return dependency.PastProxyError(names[0], peer.Address)
		}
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

// IsBypass reports whether an error says that the program has changed a database or a cluster of the user, or is about to. Such an error ends the whole sweep.
func IsBypass(err error) bool {
	_, ok := errors.AsType[*dependency.BypassError](err)
	_, isRefused := errors.AsType[*confine.Refusal](err)
	_, isRejected := errors.AsType[*protect.Rejection](err)
	return ok || isRefused || isRejected
}
