// Package confine decides which servers a program may reach and which files it may change, and explains each refusal.
// An address is refused unless it is known to be safe. What probably listens there changes only the explanation, and whether the sweep goes on.
package confine

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Policy is shared by the runs of one sweep. It is safe for concurrent use, and a nil one has refused nothing.
type Policy struct {
	MayConnect     []string // HOST:PORT, or the path of a unix socket
	Project        *workdir.Project
	HasFixedBroker bool // the sweep has --listen
	RealData       *realdata.Index
	Notice         func(string)

	mu       sync.Mutex
	allowed  map[process.Destination]bool // those that took a search, by keyOf
	refusals []*Refusal
	err      error
}

// A Run is the part of a policy that differs between runs.
type Run struct {
	Tag           string // see process.Command
	Dir           string // {dir}, or ""
	Files         *workdir.Files
	Addresses     func() []string // of its brokers, proxies and {port}s; any goroutine calls it
	HasCommands   bool            // --setup, --effects, --teardown or --disturb
	WithoutFaults bool

	// Open sets the gates. The commands have their own, because they also reach the server of a dependency without copies.
	Program, Commands *process.Gate

	refusals []*Refusal // until the gates are closed, the lock of the policy guards them
}

// Open opens the gates of a run. The caller has to close the run, also after an error.
func (p *Policy) Open(run *Run) (err error) {
	p.mu.Lock() // the goroutines of the first gate read the second
	defer p.mu.Unlock()
	run.Program, err = process.OpenGate(run.Tag, func(_ *process.Gate, to process.Destination) bool { return p.allows(run, to, false) })
	if err == nil && run.HasCommands {
		run.Commands, err = process.OpenGate(run.Tag, func(_ *process.Gate, to process.Destination) bool { return p.allows(run, to, true) })
	}
	return err
}

// Close closes the gates. The processes of the run must have ended.
func (run *Run) Close() {
	run.Program.Close()
	run.Commands.Close()
}

// serves reports whether a process of the run listens at a destination.
func (run *Run) serves(to process.Destination) bool {
	return run.Program.Serves(to) || run.Commands != nil && run.Commands.Serves(to)
}

// ReachableOriginals returns a warning for each copied dependency whose server MayConnect allows.
func (p *Policy) ReachableOriginals() []string {
	if p == nil {
		return nil
	}
	return p.RealData.ReachableOriginals(p.MayConnect)
}

// A decision says whether a call is made, and whether the user hears of it.
type decision int

const (
	refuse decision = iota
	allow
	// refuseSilently is for a tool's housekeeping, and for a unix socket that does not exist, as when libpq looks for Kerberos.
	refuseSilently
)

// decideByFiles decides a write, and allows a socket in the run's own files. It returns the destination by the name that the user knows.
func decideByFiles(files *workdir.Files, to process.Destination) (process.Destination, decision) {
	if to.Socket != "" {
		var isOwn bool
		if to.Socket, isOwn = files.Owns(to.Socket); isOwn {
			return to, allow
		}
	}
	switch {
	case to.File == "" || to.Unreadable != "":
		return to, refuse
	case files.MayChange(to.File):
		return to, allow
	case workdir.IsHousekeeping(to.File):
		return to, refuseSilently
	}
	return to, refuse
}

// allows decides a connection or a write of a run, and records what the user has to know.
func (p *Policy) allows(run *Run, to process.Destination, isCommand bool) bool {
	to, d := decideByFiles(run.Files, to)
	if d == allow || d == refuseSilently {
		return d == allow
	}
	if to.File != "" {
		p.refuseWrite(run, to, isCommand)
		return false
	}
	if isHarmless(to, run.Dir, run.Addresses()) || p.wasAllowed(to) {
		return true
	}
	if isCommand && p.isServerWithoutCopies(to) {
		return true
	}
	d = p.search(run.serves, to)

	p.mu.Lock()
	defer p.mu.Unlock()
	switch d {
	case allow:
		if p.allowed == nil {
			p.allowed = map[process.Destination]bool{}
		}
		p.allowed[keyOf(to)] = true
	case refuse:
		p.refuseLocked(run, to, isCommand)
	}
	return d == allow
}

func (p *Policy) refuseWrite(run *Run, to process.Destination, isCommand bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refuseLocked(run, to, isCommand)
}

func (p *Policy) wasAllowed(to process.Destination) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.allowed[keyOf(to)]
}

// isServerWithoutCopies reports whether the user has named a server itself, as for a --setup that creates a database for each run.
func (p *Policy) isServerWithoutCopies(to process.Destination) bool {
	if !to.IsServer() {
		return false
	}
	found, hasCopies := p.RealData.DependencyAt(context.Background(), realdata.Connection{Address: canonical(to.Address), Socket: to.Socket})
	return found.Name != "" && !hasCopies
}

// systemSocket matches the sockets through which libc looks up hosts and users, and those of the system's log.
var systemSocket = text.Regexp(`^(?:/dev/log|/var/lib/sss/pipes/nss|(?:/var)?/run/(?:nscd|nslcd|avahi-daemon|systemd/(?:journal|resolve|userdb))/[^/]+)$`)

const dnsPort = 53

// isHarmless reports whether a destination belongs to the run, or is the system's for names or logs. It is pure.
func isHarmless(to process.Destination, dir string, own []string) bool {
	if !to.IsServer() {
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

// search finds out whether the user or the run itself accounts for a server.
func (p *Policy) search(serves func(process.Destination) bool, to process.Destination) decision {
	if !to.IsServer() {
		return refuse
	}
	if to.Socket != "" {
		return p.searchSocket(serves, to)
	}
	leadsThere := func(entry string) bool {
		return slices.Contains(resolve(entry, to.Address.Port()), canonical(to.Address))
	}
	if slices.ContainsFunc(p.MayConnect, leadsThere) || serves(to) {
		return allow
	}
	return refuse
}

func (p *Policy) searchSocket(serves func(process.Destination) bool, to process.Destination) decision {
	file, err := os.Stat(to.Socket)
	isThatSocket := func(entry string) bool {
		other, errOther := os.Stat(entry) // /var/run is a link to /run
		return entry == to.Socket || err == nil && errOther == nil && os.SameFile(file, other)
	}
	exists := process.SocketExists(to.Socket) // before serves, because the program may be about to create it
	switch {
	case slices.ContainsFunc(p.MayConnect, isThatSocket), serves(to):
		return allow
	case exists, p.leadsToData(to):
		return refuse
	}
	return refuseSilently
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

// keyOf is the same for all files of a folder, because their names may differ from run to run.
func keyOf(to process.Destination) process.Destination {
	if to.File != "" {
		to.File = path.Dir(to.File)
	}
	to.Address = canonical(to.Address)
	return to
}

func connectionTo(to process.Destination) realdata.Connection {
	if to.Socket != "" {
		return realdata.Connection{Socket: to.Socket, Process: process.ServerName(to)}
	}
	return realdata.Connection{Address: canonical(to.Address)}
}
