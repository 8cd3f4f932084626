package stage

import (
	"net/netip"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
)

// OtherServers returns those of all processes. Only Linux knows them.
// It sees the connections that are open now, so a run may miss a short one.
func (s *Stage) OtherServers() (all []otherserver.Server) {
	own := []string{s.Kafka.Broker.HTTPAddr()}
	for _, listener := range s.Kafka.Server.Listeners() {
		own = append(own, listener...)
	}
	isOwn := func(peer netip.AddrPort) bool {
		hasPort := func(address string) bool { return portNumber(address) == int32(peer.Port()) }
		return peer.Addr().IsLoopback() && slices.ContainsFunc(own, hasPort) || slices.ContainsFunc(s.Proxies, func(p *Proxy) bool { return p.isOwn(peer) })
	}
	for _, in := range s.Processes() {
		for _, peer := range in.peers() {
			peer = netip.AddrPortFrom(peer.Addr().Unmap(), peer.Port())
			if !isOwn(peer) {
				all = append(all, otherserver.Server{Address: peer, Name: s.Commands.Variables.nameOf(peer), Process: in.Name, IsKnown: s.isKnown(peer)})
			}
		}
	}
	return all
}

func (s *Stage) isKnown(address netip.AddrPort) bool {
	return slices.ContainsFunc(s.Proxies, func(p *Proxy) bool {
		_, server := p.Calls.Addresses()
		return p.Kind != dependency.TCP && slices.Contains(server, address)
	})
}
