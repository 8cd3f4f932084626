package listener

import (
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// A port is the address at which one broker serves Kafka for one Address. It does not change
// when the broker restarts.
type port struct {
	net.Addr
	advertised wire.AdvertisedAddr
	listener   net.Listener   // nil while the broker is down
	held       *wire.HeldPort // nil while the broker is up, or if the port could not be held
	custom     *Custom        // nil for a port of the system
}

// freePortAttempts is how often to look for several free ports in a row.
const freePortAttempts = 100

// listenPorts opens a port for each broker. One Address sets all of them, see wire.AdvertisedAddr.
func listenPorts(at Address, ids []int32) (all []*port, err error) {
	host, first, err := net.SplitHostPort(at.Address)
	if err != nil {
		return nil, err
	}
	for range freePortAttempts {
		if all, err = listenFrom(host, first, at.Advertised, ids); err == nil || first != "0" || len(ids) == 1 {
			return all, err
		}
	}
	return nil, err
}

// listenFrom opens a port for each broker, beginning with the port first. If one is taken, it closes all of them.
func listenFrom(host, first string, advertised wire.AdvertisedAddr, ids []int32) (all []*port, err error) {
	advertised.Node = ids[0]
	address := net.JoinHostPort(host, first)
	for _, id := range ids {
		if len(all) > 0 {
			address = all[0].addressOf(id).String()
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			closeAll(all)
			return nil, &ListenError{Address: address, Err: err}
		}
		all = append(all, &port{Addr: l.Addr(), advertised: advertised.AddressOf(id), listener: l})
	}
	return all, nil
}

// addressOf returns the address of another broker for the same Address.
func (p *port) addressOf(id int32) *net.TCPAddr {
	a := *p.Addr.(*net.TCPAddr)
	a.Port += int(p.advertised.AddressOf(id).Port - p.advertised.Port)
	return &a
}

// allPorts returns the ports of all brokers for the first Address, then those for the next one.
func (h *Host) allPorts() []*port { return slices.Concat(*h.ports.Load()...) }

// servedPorts returns the ports of the brokers that are up. Another program may have the port of a broker that is down.
func (h *Host) servedPorts() []*port {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	return slices.DeleteFunc(h.allPorts(), func(p *port) bool { return h.closed || h.outages[p.advertised.Node] != nil })
}

// ListenFor opens the ports of a broker that has joined a real cluster since the start. Until that succeeds, the broker is down.
func (h *Host) ListenFor(id int32) {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	if h.closed {
		return
	}
	ports := slices.Clone(*h.ports.Load())
	for i, others := range ports {
		ports[i] = append(slices.Clip(others), &port{Addr: others[0].addressOf(id), advertised: others[0].advertised.AddressOf(id)})
	}
	h.ports.Store(&ports)
	h.outages[id] = &outage{noticed: true}
	h.restartLocked(id, h.outages[id])
}

// serve serves the port until its broker goes down.
func (p *port) serve(s *wire.Server, log *zap.Logger) {
	l, at := p.listener, p.advertised
	go func() {
		if err := s.Serve(l, at); !errors.Is(err, wire.ErrClosed) {
			log.Error("Kafka listener failed", zap.Stringer("address", p), zap.Error(err))
		}
	}()
}

// hold closes the listener and keeps other programs from taking the port.
func (p *port) hold() (err error) {
	p.listener.Close() // the server does not know it yet if the broker has just started
	p.listener = nil
	if p.custom != nil {
		return nil
	}
	p.held, err = wire.HoldPort(p.Addr.(*net.TCPAddr))
	return err
}

// reopen listens again.
func (p *port) reopen() (err error) {
	if p.custom != nil {
		p.listener, err = p.custom.open(p.Addr.String())
		return err
	}
	if p.held == nil {
		p.listener, err = net.Listen("tcp", p.Addr.String())
		return err
	}
	p.listener, err = p.held.Listen()
	p.held = nil
	return err
}

func closeAll(ports []*port) {
	for _, p := range ports {
		p.close()
	}
}

func (p *port) close() {
	if p.listener != nil {
		p.listener.Close()
	}
	if p.held != nil {
		p.held.Close()
	}
}

// Advertise changes the address that the first listener gives to clients that connect from now on.
func (h *Host) Advertise(host string, number int32) error {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	first := (*h.ports.Load())[0] // there is one, because Advertise is not for clients in memory
	at := first[0].advertised
	at.Host, at.Port, at.Ports = host, number, h.backend.PortOrder()
	for _, p := range first {
		p.advertised = at.AddressOf(p.advertised.Node)
		if p.listener != nil {
			h.server.Advertise(p.listener, p.advertised)
		}
	}
	return h.issueCertificate()
}

// Advertises reports whether a listener gives this host to its clients.
func (h *Host) Advertises(host string) bool {
	h.lifecycle.Lock()
	defer h.lifecycle.Unlock()
	return slices.ContainsFunc(h.allPorts(), func(p *port) bool { return strings.EqualFold(p.advertised.Host, host) })
}

// portsOf returns the ports of a broker, one for each Address.
func (h *Host) portsOf(id int32) (all []*port) {
	for _, p := range h.allPorts() {
		if p.advertised.Node == id {
			all = append(all, p)
		}
	}
	return all
}

// IsOwn reports whether a port of this process has the address.
func (h *Host) IsOwn(a *net.TCPAddr) bool {
	return slices.ContainsFunc(h.allPorts(), func(p *port) bool {
		own := p.Addr.(*net.TCPAddr)
		return own.Port == a.Port && (own.IP.IsUnspecified() || own.IP.Equal(a.IP))
	})
}
