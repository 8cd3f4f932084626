package dependency

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// owners returns whether each session is the service's. A session shows that by its name or by its port. One on a unix socket has no
// port, and one at the forwarded port of a container has another. Those are all the service's while that has as many such connections.
func (g *guard) owners(a database.Activity) map[string]bool {
	var ports []uint16
	if slices.ContainsFunc(a.Sessions, func(s database.Session) bool { return s.InDatabase && s.Application != g.application }) {
		ports = g.servicePorts(a.Socket)
	}
	isCounted := func(port uint16) bool { return port == 0 || a.Forwarded }
	others, mustRecount := 0, false
	for _, s := range a.Sessions {
		if isCounted(s.Port) {
			others++
			mustRecount = mustRecount || g.isNew(s)
		}
	}
	for _, port := range ports {
		if isCounted(port) {
			others--
		}
	}
	owned := make(map[string]bool, len(a.Sessions))
	for _, s := range a.Sessions {
		switch {
		case s.Application == g.application:
			owned[s.PID] = true
		case isCounted(s.Port):
			owned[s.PID] = others == 0 || g.owned[s.PID] && !mustRecount
		default:
			owned[s.PID] = slices.Contains(ports, s.Port) || g.owned[s.PID]
		}
	}
	return owned
}

func (g *guard) isNew(s database.Session) bool {
	_, isOld := g.owned[s.PID]
	return !isOld
}

// servicePorts returns the local ports of the connections that the service has to the server in all runs, and 0 for a unix socket.
func (g *guard) servicePorts(socket string) (ports []uint16) {
	g.mu.Lock()
	proxies := slices.Collect(maps.Keys(g.proxies))
	g.mu.Unlock()
	for _, p := range proxies {
		if p.run.Connections == nil {
			continue
		}
		tcp, paths := p.run.Connections(p.server.addresses)
		ports = append(ports, tcp...)
		for _, name := range paths {
			if strings.HasSuffix(name, socket) {
				ports = append(ports, 0)
			}
		}
	}
	return ports
}
