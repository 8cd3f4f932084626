package play

import (
	"context"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// A connectionWatch passes the connections of one run on to the Watch of real data, each once.
type connectionWatch struct {
	ctx     context.Context
	spec    *spec.Spec
	seen    map[string]bool
	pending sync.WaitGroup
}

// look passes on those that are new. others are the servers over TCP, of which the sweep asks only some for ApiVersions.
func (c *connectionWatch) look(s *stage.Stage, others, asked []otherserver.Server) {
	if c.spec.RealData == nil {
		return
	}
	for _, peer := range others {
		connection := realdata.Connection{Address: peer.Address}
		if slices.Contains(asked, peer) {
			connection.Ask = func() string { return c.spec.Brokers.Ask(c.ctx, peer) }
		}
		if !peer.IsOfRun() {
			c.pass(peer.Name, connection)
		}
	}
	for _, path := range s.OtherSockets() {
		c.pass(path, realdata.Connection{Socket: path})
	}
}

func (c *connectionWatch) pass(name string, connection realdata.Connection) {
	if !c.seen[name] {
		c.seen[name] = true
		c.pending.Go(func() { c.spec.RealData.Connected(c.ctx, connection) })
	}
}

// finish passes on what the whole run has shown.
func (c *connectionWatch) finish(s *stage.Stage) {
	c.pending.Wait()
	c.spec.RealData.EndRun(s.SeesConnections())
	for _, proxy := range s.Proxies {
		if proxy.Calls.Activity().Connections > 0 {
			c.spec.RealData.Proxied(proxy.Name())
		}
	}
}

// lookBeforeInput names the databases to which a program has connected at its start.
func (p *Player) lookBeforeInput() {
	p.meter.sample(p.Stage)
	p.Stage.Fail(p.checkRedisProxies())
	if p.at.AwaitHold != nil { // a warning then ends the run
		p.meter.connections.pending.Wait()
		p.Stage.Fail(p.Stage.Context().Err())
	}
	p.Stage.WatchClosely()
}
