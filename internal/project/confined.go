package project

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file lists the servers that a confined program cannot reach, so that the user can allow them.

// Allow lets the program reach a server.
func (p *Project) Allow(address, why string) {
	if !slices.Contains(p.Program.MayConnect, address) {
		p.Program.MayConnect = append(p.Program.MayConnect, address)
		p.choose("may-connect", address, why)
	}
}

// maxLocalServers is the number of addresses that findLocalServers looks at.
const maxLocalServers = 50

// findLocalServers lists the other servers on loopback that the settings name. Only the user can allow one,
// because nothing tells a mock server from a database that speaks HTTP, such as Qdrant.
func (p *Project) findLocalServers() {
	var seen []string
	for _, s := range p.unused() {
		for s.value = range strings.SplitSeq(s.value, ",") {
			s.value = strings.Trim(s.value, `[]"' `)
			at, ok := p.localServerIn(s)
			address := net.JoinHostPort(at.Host, at.Port)
			if !ok || slices.Contains(p.options.MayConnect, address) || slices.Contains(seen, address) || len(seen) == maxLocalServers {
				continue
			}
			seen = append(seen, address)
			p.keepOutLocal(s, at)
		}
	}
}

// keepOutLocal names the server of a setting, and the flag that allows it.
func (p *Project) keepOutLocal(s setting, at realdata.Database) {
	address := net.JoinHostPort(at.Host, at.Port)
	server := address
	if service, _ := p.compose.Behind(at.Port); service != nil {
		server = "the service " + service.Name
	}
	sentence := s.String() + " names " + server + ", of which the runs get no copy"
	if p.Program.Confine {
		sentence += "; to let each run write there, add --may-connect " + text.ShellWord(address)
	}
	p.keepOut(sentence)
	p.keptOut = text.AppendNew(p.keptOut, address)
	p.suggestServer(address, "only if each run may write to the server of "+s.String())
}

// suggestServer writes a line of may-connect as a comment, once for each server.
func (p *Project) suggestServer(address, why string) {
	if !p.listsServer(address) {
		p.suggest("may-connect", address, why)
	}
}

// listsServer reports whether may-connect has a line for a server, which may be a comment.
func (p *Project) listsServer(address string) bool {
	numeric := strings.NewReplacer("localhost:", "127.0.0.1:", "[::1]:", "127.0.0.1:").Replace
	return slices.ContainsFunc(p.Choices, func(c Choice) bool { return c.Key == "may-connect" && numeric(c.Value) == numeric(address) })
}

// localServerIn returns the server on loopback that a setting names.
func (p *Project) localServerIn(s setting) (at realdata.Database, ok bool) {
	at, ok = realdata.Locate(strings.Replace(s.value, "://0.0.0.0", "://localhost", 1))
	if m := hostName().FindStringSubmatch(s.name); m != nil && !ok {
		at, ok = realdata.Locate(net.JoinHostPort(s.value, p.partsOf(m[1]).port.value))
	}
	if port, err := strconv.ParseUint(at.Port, 10, 16); !ok || err != nil || port == 0 {
		return at, false
	}
	if strings.Contains(s.name, "LISTENER") { // a setting of the broker itself, for docker compose
		return at, false
	}
	ip, _ := netip.ParseAddr(at.Host)
	return at, at.Host == "localhost" || ip.IsLoopback()
}

func (p *Project) learnRefusals(start *sweep.Start) {
	for i, r := range start.Refused {
		p.Refused = slices.Insert(p.Refused, i, r.Text)
		if r.Database == "" && r.To.IsServer() {
			p.suggestServer(r.To.String(), "if the program needs this server, and each run may repeat its calls")
		}
	}
}
