// Package confine decides which servers a program may reach under --confine, and explains each refusal.
// A TCP address is refused unless it is known to be safe. What probably listens there changes only the explanation, and whether the sweep goes on.
// With --confine-sockets, the same holds for a unix socket. Without it, one is refused only if it seems to lead to a database or a container engine.
package confine

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Policy is shared by the runs of one sweep. It is safe for concurrent use, and a nil one has refused nothing.
type Policy struct {
	MayConnect      []string // HOST:PORT, or the path of a unix socket
	ConfinesSockets bool     // an unknown unix socket is refused
	HasFixedBroker  bool     // the sweep has --listen
	RealData        *realdata.Watch
	Notice          func(string)

	sockets, lasting warningList // see UnknownSockets and LastingServers

	mu       sync.Mutex
	allowed  map[process.Destination]decision // those that took a search, by keyOf
	refusals []*Refusal
	err      error
}

// A Run is the part of a policy that differs between runs.
type Run struct {
	Dir           string          // {dir}, or ""
	Addresses     func() []string // of its brokers, proxies and {port}s; any goroutine calls it
	WithoutFaults bool

	// Until the gate of the run is closed, the lock of the policy guards these.
	refusals []*Refusal
	ofSetup  []netip.AddrPort // the servers that the run has reached with allowForSetup
}

// A decision says whether a connection is made, and what the user hears of it.
type decision int

const (
	refuse decision = iota
	allow
	allowForSetup // the port has been opened during a sweep with --setup
	allowUnknown  // a unix socket, without ConfinesSockets
	noServer      // a unix socket that does not exist, as when libpq looks for Kerberos. It fails either way, so it is not reported
)

// Allows decides a connection of a run, and records what the user has to know.
func (p *Policy) Allows(run *Run, gate *process.Gate, to process.Destination) bool {
	if isHarmless(to, run.Dir, run.Addresses()) {
		return true
	}
	p.mu.Lock()
	d, isKnown := p.allowed[keyOf(to)]
	p.mu.Unlock()
	if !isKnown {
		d = p.search(gate, to)
	}
	if d == allowUnknown {
		p.noteSocket(to.Socket)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	switch d {
	case noServer:
		return !p.ConfinesSockets // a server may create it before the kernel looks
	case refuse:
		p.refuseLocked(run, to)
		return false
	case allowForSetup:
		run.ofSetup = text.AppendNew(run.ofSetup, canonical(to.Address))
	}
	if p.allowed == nil {
		p.allowed = map[process.Destination]decision{}
	}
	p.allowed[keyOf(to)] = d
	return true
}

// systemSocket matches the sockets through which libc looks up hosts and users, and those of the system's log.
var systemSocket = text.Regexp(`^(?:/dev/log|/var/lib/sss/pipes/nss|(?:/var)?/run/(?:nscd|nslcd|avahi-daemon|systemd/(?:journal|resolve|userdb))/[^/]+)$`)

const dnsPort = 53

// isHarmless reports whether a destination belongs to the run, or is the system's for names or logs. It is pure.
func isHarmless(to process.Destination, dir string, own []string) bool {
	if to.Unreadable != "" {
		return false
	}
	if to.Socket == "" {
		isSame := func(address string) bool {
			a, err := netip.ParseAddrPort(address)
			return err == nil && canonical(a) == canonical(to.Address)
		}
		return to.Address.Port() == dnsPort || slices.ContainsFunc(own, isSame)
	}
	if systemSocket().MatchString(path.Clean(to.Socket)) {
		return true
	}
	if dir != "" && strings.HasPrefix(path.Clean(to.Socket), dir+"/") {
		return true
	}
	_, port, isPostgres := strings.Cut(to.Socket, ".s.PGSQL.") // --setup may have started it with -p {port}
	return isPostgres && slices.Contains(own, "127.0.0.1:"+port)
}

// search finds out whether the user, --setup or the program itself accounts for a server.
func (p *Policy) search(gate *process.Gate, to process.Destination) decision {
	if to.Unreadable != "" {
		return refuse
	}
	if to.Socket != "" {
		return p.searchSocket(gate, to)
	}
	leadsThere := func(entry string) bool {
		return slices.Contains(resolve(entry, to.Address.Port()), canonical(to.Address))
	}
	switch {
	case slices.ContainsFunc(p.MayConnect, leadsThere), gate.Serves(to):
		return allow
	case p.RealData.IsOfSetup(connectionTo(to)):
		return allowForSetup
	}
	return refuse
}

func (p *Policy) searchSocket(gate *process.Gate, to process.Destination) decision {
	exists := process.SocketExists(to.Socket) // first, because the program may be about to create it
	switch {
	case slices.Contains(p.MayConnect, to.Socket), gate.Serves(to):
		return allow
	case p.leadsToData(to):
		return refuse
	case !exists:
		return noServer
	case p.ConfinesSockets:
		return refuse
	}
	return allowUnknown
}

// leadsToData reports whether a unix socket seems to be that of a database or of a container engine.
func (p *Policy) leadsToData(to process.Destination) bool {
	if isContainerEngine(to.Socket) {
		return true
	}
	product, _ := p.RealData.DatabaseAt(context.Background(), connectionTo(to))
	return product != ""
}

// lookupTimeout is short, because the program has just looked up the name.
const lookupTimeout = 2 * time.Second

// resolve returns the addresses of HOST:PORT, or nil if that has another port.
func resolve(entry string, port uint16) (all []netip.AddrPort) {
	host, itsPort, _ := net.SplitHostPort(entry)
	if itsPort != fmt.Sprint(port) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for _, ip := range ips {
		all = append(all, canonical(netip.AddrPortFrom(ip, port)))
	}
	return all
}

var localhost = netip.MustParseAddr("127.0.0.1")

// canonical gives all forms of localhost one address.
func canonical(a netip.AddrPort) netip.AddrPort {
	ip := a.Addr().Unmap()
	if ip == netip.IPv6Loopback() || ip.IsUnspecified() {
		ip = localhost
	}
	return netip.AddrPortFrom(ip, a.Port())
}

func keyOf(to process.Destination) process.Destination {
	to.Address = canonical(to.Address)
	return to
}

func connectionTo(to process.Destination) realdata.Connection {
	if to.Socket != "" {
		return realdata.Connection{Socket: to.Socket, Process: process.ServerName(to)}
	}
	return realdata.Connection{Address: canonical(to.Address)}
}
