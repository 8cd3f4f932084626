package stage

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/otherserver"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// OtherServers returns those of all processes. Only Linux knows them.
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
			if isOwn(peer) {
				s.hasSeenOwn = true
			} else {
				all = append(all, otherserver.Server{Address: peer, Name: s.Commands.Variables.nameOf(peer), Process: in.Name, IsKnown: s.isKnown(peer)})
			}
		}
	}
	return all
}

// WatchClosely looks at the connections of the processes very often for a moment, in the background. A program may open a connection for each
// record, and close it within milliseconds. OtherServers and OtherSockets then have what was found.
func (s *Stage) WatchClosely() {
	var groups []Process
	for _, in := range s.Processes() {
		for _, p := range partsOf(in.group) {
			if _, ok := p.(connected); ok {
				groups = append(groups, p)
			}
		}
	}
	if groups == nil {
		return
	}
	ctx, cancel := context.WithTimeout(s.Context(), pace.CloseWatch)
	s.watching.Go(func() {
		defer cancel()
		tick := time.NewTicker(pace.CloseInterval)
		defer tick.Stop()
		for ctx.Err() == nil {
			for _, g := range groups {
				g.Peers()
			}
			<-tick.C
		}
	})
}

// SeesConnections reports whether OtherServers has seen a connection to the run's broker or proxies, and so would see others, too.
// With Signal, the service is no child of its command.
func (s *Stage) SeesConnections() bool { return s.hasSeenOwn && s.config.Signal == "" }

// OtherSockets returns the unix sockets outside the run's directory to which the calls of OtherServers have found a process connected.
func (s *Stage) OtherSockets() (paths []string) {
	dir := s.Commands.Variables.dir
	for _, in := range s.Processes() {
		for _, p := range partsOf(in.group) {
			if group, ok := p.(connected); ok {
				paths = append(paths, group.Sockets()...)
			}
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return dir != "" && strings.HasPrefix(path, dir+"/") })
}

func (s *Stage) isKnown(address netip.AddrPort) bool {
	return slices.ContainsFunc(s.Proxies, func(p *Proxy) bool {
		_, server := p.Calls.Addresses()
		return p.Kind != dependency.TCP && slices.Contains(server, address)
	})
}
