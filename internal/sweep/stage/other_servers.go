package stage

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An OtherServer is a server that a process connects to, and that is neither the broker nor a proxy of the run.
type OtherServer struct {
	Address netip.AddrPort
	Name    string // the address, in a form that is the same in every run
	Process string // "" for a program that the user has given as one command
	IsKnown bool   // it is the server of a dependency whose protocol is known
}

// IsOfRun reports whether the server is at a port that only this run has.
func (s OtherServer) IsOfRun() bool { return s.Name != s.Address.String() }

// OtherServers returns those of all processes. Only Linux knows them.
func (s *Stage) OtherServers() (all []OtherServer) {
	own := []string{s.Kafka.Broker.HTTPAddr()}
	for _, listener := range s.Kafka.Listeners() {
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
				all = append(all, OtherServer{Address: peer, Name: s.Commands.Variables.nameOf(peer), Process: in.Name, IsKnown: s.isKnown(peer)})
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

// A Dial opens a connection, as net.Dialer.DialContext does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

const (
	// askTimeout is how long a server has to respond to ApiVersions.
	askTimeout = 3 * time.Second
	// maxVersionsSize is the limit of that response. Apache Kafka's has less than 1 KiB.
	maxVersionsSize = 64 << 10
)

// askVersions is ApiVersions v0 without a client id, which a broker serves before SASL. Its size is 10, a line feed, so a server
// that reads lines rejects it at once.
const (
	askVersions   = "\x00\x00\x00\x0a" + "\x00\x12\x00\x00" + correlationID + "\xff\xff"
	correlationID = "fenc"
)

// KafkaProduct is what Ask returns for a broker.
const KafkaProduct = "Kafka"

// Ask sends ApiVersions, and returns the product that the response shows, or "". It asks only on loopback, because another machine may be anybody's.
func (s OtherServer) Ask(ctx context.Context, dial Dial) string {
	if !s.Address.Addr().IsLoopback() || s.IsKnown {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", s.Address.String())
	if err != nil {
		return ""
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, askVersions); err != nil {
		return ""
	}
	var header [8]byte
	if _, err := io.ReadFull(conn, header[:]); err != nil {
		return ""
	}
	if string(header[4:]) != correlationID {
		return databaseOf(header)
	}
	size := int64(binary.BigEndian.Uint32(header[:])) - int64(len(correlationID))
	body, err := io.ReadAll(io.LimitReader(conn, min(size, maxVersionsSize)))
	var versions kmsg.ApiVersionsResponse
	if err != nil || versions.ReadFrom(body) != nil || len(versions.ApiKeys) == 0 {
		return ""
	}
	return KafkaProduct
}

// databaseOf recognizes a database by the first bytes with which it rejects ApiVersions. Redis and MongoDB send none.
func databaseOf(header [8]byte) string {
	begins := func(at int, with string) bool { return strings.HasPrefix(string(header[at:]), with) }
	switch {
	case begins(0, "E\x00\x00") && begins(5, "S"): // an ErrorResponse, whose first field is the severity
		return "PostgreSQL"
	case begins(2, "\x00\x00\x0a"): // the first packet, with a greeting in version 10 of the protocol
		return "MySQL"
	}
	return ""
}
