package play

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
)

// noteServers passes on to which servers outside the run the program has connected. The servers of Setup must still run.
func (p *Player) noteServers(ctx context.Context) {
	p.Spec.Brokers.Identify(ctx, p.meter.peers)
	for _, peer := range p.meter.peers {
		if !peer.IsOfRun() {
			p.Spec.RealData.Connected(ctx, realdata.Connection{Address: peer.Address, Ask: func() string { return p.Spec.Brokers.Ask(ctx, peer) }})
		}
	}
	for _, proxy := range p.Stage.Proxies {
		if proxy.Calls.Activity().Connections > 0 {
			p.Spec.RealData.Proxied(proxy.Name())
		}
	}
}

// lookBeforeInput ends the run if a program that is not confined has connected to the original of Redis at its start.
func (p *Player) lookBeforeInput() {
	p.meter.sample(p.Stage)
	p.Stage.Fail(p.checkRedisProxies())
}
