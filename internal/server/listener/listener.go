// Package listener has what the brokers of one process look like from the network: their ports, their certificate, and the
// outages in which a port is closed. A broker keeps its address when it restarts.
//
// It does not know what a request means.
package listener

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"go.uber.org/zap"
)

// A Host has the ports of all brokers. Its methods are safe for concurrent use.
type Host struct {
	log     *zap.Logger
	backend backend.Backend
	server  *wire.Server
	journal *journal.Journal
	tls     *brokerTLS // nil without TLS

	ports atomic.Pointer[[][]*port] // of all brokers, for each Address; replaced when a broker joins a real cluster

	lifecycle sync.Mutex // held while a broker stops or starts; guards the listeners of ports and the fields below
	outages   map[int32]*outage
	closed    bool
}

// New returns a host without ports. Attach comes next, because a gateway needs the host before it exists itself.
func New(log *zap.Logger) *Host {
	h := &Host{log: log, outages: map[int32]*outage{}}
	h.ports.Store(&[][]*port{})
	return h
}

// Attach sets what the ports serve.
func (h *Host) Attach(to backend.Backend, s *wire.Server, j *journal.Journal) {
	h.backend, h.server, h.journal = to, s, j
}

// An Address is where the brokers listen: broker 1 there, and the others at the ports after it.
type Address struct {
	Address    string
	Advertised wire.AdvertisedAddr // with Users if clients have to authenticate
	TLS        bool
	Custom     *Custom // nil for ports that follow each other
}

// Listen opens the ports. Serve then accepts connections.
func (h *Host) Listen(addresses []Address) error {
	var all [][]*port
	for _, at := range addresses {
		if at.TLS {
			at.Advertised.TLS = h.tls.server
		}
		at.Advertised.Ports = h.backend.PortOrder()
		listen := listenPorts
		if at.Custom != nil {
			listen = listenCustom
		}
		ports, err := listen(at, h.backend.Nodes())
		if err != nil {
			return err
		}
		all = append(all, ports)
		h.ports.Store(&all)
	}
	return h.issueCertificate()
}

// Serve serves all ports.
func (h *Host) Serve() {
	for _, p := range h.allPorts() {
		p.serve(h.server, h.log)
	}
}

// A ListenError reports that an address cannot be listened on.
type ListenError struct {
	Address  string
	HTTP     bool // the address is that of the HTTP option
	Registry bool // the address is that of the schema registry
	Err      error
}

func (e *ListenError) Error() string {
	if wire.IsErrno(e.Err, syscall.EADDRINUSE) {
		return fmt.Sprintf("%s is in use by another program", e.Address)
	}
	var op *net.OpError
	if errors.As(e.Err, &op) {
		return fmt.Sprintf("cannot listen on %s: %v", e.Address, op.Err)
	}
	return fmt.Sprintf("cannot listen on %s: %v", e.Address, e.Err)
}

func (e *ListenError) Unwrap() error { return e.Err }

// Bootstrap returns the address of each broker.
func (h *Host) Bootstrap() (all []string) {
	if listeners := h.Listeners(); len(listeners) > 0 {
		return listeners[0]
	}
	for _, id := range h.backend.Nodes() {
		all = append(all, backend.PipeAddr(id))
	}
	return all
}

// Listeners returns the address of each broker, for each Address.
func (h *Host) Listeners() (all [][]string) {
	for _, ports := range *h.ports.Load() {
		var addresses []string
		for _, p := range ports {
			addresses = append(addresses, ReachableAddr(p.Addr))
		}
		all = append(all, addresses)
	}
	return all
}

// ReachableAddr replaces an unspecified address such as 0.0.0.0 or [::] with 127.0.0.1,
// because clients cannot connect to it.
func ReachableAddr(a net.Addr) string {
	tcp, ok := a.(*net.TCPAddr)
	if !ok || !tcp.IP.IsUnspecified() {
		return a.String()
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tcp.Port))
}

// Addrs returns the addresses of all ports.
func (h *Host) Addrs() []string {
	var all []string
	for _, p := range h.allPorts() {
		all = append(all, p.String())
	}
	return all
}

// Dial connects without a network to the broker with one of the addresses of Bootstrap, or else to the first. users is nil unless
// the client has to authenticate.
func (h *Host) Dial(address string, users *sasl.Users) (net.Conn, error) {
	isAdvertised := func(id int32) bool { return backend.PipeAddr(id) == address } // to such a connection, also if there are ports
	i := max(0, slices.Index(h.Bootstrap(), address), slices.IndexFunc(h.backend.Nodes(), isAdvertised))
	at := backend.Piped.AddressOf(h.backend.Nodes()[i])
	at.Users = users
	client, broker := newPipe()
	if err := h.server.ServeConn(broker, at); err != nil {
		return nil, err
	}
	return client, nil
}

// AwaitAccepted waits until all ports have accepted the connections that clients have opened.
func (h *Host) AwaitAccepted(ctx context.Context) {
	for _, p := range h.servedPorts() {
		if p.custom == nil { // on the network of the system, the address of any other port may belong to another program
			waitForAccept(ctx, p)
		}
	}
}

// waitForAccept waits until a port has accepted all connections that clients have opened. It opens
// another one and waits until the broker closes it, because listeners accept in order.
func waitForAccept(ctx context.Context, p *port) {
	var d net.Dialer
	c, err := d.DialContext(ctx, "tcp", ReachableAddr(p.Addr))
	if err != nil {
		return
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	c.(*net.TCPConn).CloseWrite() // then reading fails, too
	io.Copy(io.Discard, c)        // the broker sends nothing
}

// Close closes the ports of all brokers, and removes the file of the CA. None starts again.
func (h *Host) Close() {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	for _, o := range h.outages {
		o.stopTimers()
	}
	h.closed = true
	clear(h.outages)
	closeAll(h.allPorts())
	h.tls.close()
}
