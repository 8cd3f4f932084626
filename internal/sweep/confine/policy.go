// Package confine decides which servers a program may reach under --confine, and explains each refusal.
// A TCP address is refused unless it is known to be safe. What probably listens there changes only the explanation, and whether the sweep goes on.
// A unix socket is refused only if it seems to lead to a database or a container engine.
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

	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/realdata"
)

// A Policy is shared by the runs of one sweep. It is safe for concurrent use, and a nil one has refused nothing.
type Policy struct {
	MayConnect     []string // HOST:PORT, or the path of a unix socket
	HasFixedBroker bool     // the sweep has --listen
	RealData       *realdata.Watch
	Notice         func(string)

	mu       sync.Mutex
	allowed  map[process.Destination]bool // those that took a search, by keyOf
	refusals []*Refusal
	err      error
}

// A Run is the part of a policy that differs between runs.
type Run struct {
	Dir           string          // {dir}, or ""
	Addresses     func() []string // of its brokers, proxies and {port}s; any goroutine calls it
	WithoutFaults bool

	refusals []*Refusal // the lock of the policy guards them
}

// Allows decides a connection of a run, and records a refusal.
func (p *Policy) Allows(run *Run, gate *process.Gate, to process.Destination) bool {
	if isHarmless(to, run.Dir, run.Addresses()) {
		return true
	}
	p.mu.Lock()
	isAllowed := p.allowed[keyOf(to)]
	p.mu.Unlock()
	isAllowed = isAllowed || p.search(gate, to)

	p.mu.Lock()
	defer p.mu.Unlock()
	if !isAllowed {
		p.refuseLocked(run, to)
		return false
	}
	if p.allowed == nil {
		p.allowed = map[process.Destination]bool{}
	}
	p.allowed[keyOf(to)] = true
	return true
}

const dnsPort = 53

// isHarmless reports whether a destination belongs to the run, or is DNS. It is pure.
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
	if dir != "" && strings.HasPrefix(path.Clean(to.Socket), dir+"/") {
		return true
	}
	_, port, isPostgres := strings.Cut(to.Socket, ".s.PGSQL.") // --setup may have started it with -p {port}
	return isPostgres && slices.Contains(own, "127.0.0.1:"+port)
}

// search reports whether the user, --setup or the program itself accounts for a server.
func (p *Policy) search(gate *process.Gate, to process.Destination) bool {
	if to.Unreadable != "" {
		return false
	}
	if to.Socket != "" {
		return !p.leadsToData(to) || slices.Contains(p.MayConnect, to.Socket) || gate.Serves(to)
	}
	if slices.ContainsFunc(p.MayConnect, func(entry string) bool {
		return slices.Contains(resolve(entry, to.Address.Port()), canonical(to.Address))
	}) {
		return true
	}
	return gate.Serves(to) || p.RealData.IsOfSetup(connectionTo(to))
}

// leadsToData reports whether a unix socket is that of a database or of a container engine. Most are the system's, such as that of the log.
func (p *Policy) leadsToData(to process.Destination) bool {
	if containerEngine().MatchString(path.Base(to.Socket)) {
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
