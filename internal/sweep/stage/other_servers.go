package stage

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An OtherServer is a server that a process connects to, and that is neither the broker nor a proxy of the run.
type OtherServer struct {
	Address netip.AddrPort
	Name    string // the address, in a form that is the same in every run
	Process string // "" for a program that the user has given as one command
	IsKnown bool   // it is the server of a dependency whose protocol is known
}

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
			if !isOwn(peer) {
				all = append(all, OtherServer{Address: peer, Name: s.Commands.Variables.nameOf(peer), Process: in.Name, IsKnown: s.isKnown(peer)})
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

// IsKafka reports whether a server responds to ApiVersions. It asks only on loopback, because another machine may be anybody's.
func (s OtherServer) IsKafka(ctx context.Context, dial Dial) bool {
	if !s.Address.Addr().IsLoopback() || s.IsKnown {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", s.Address.String())
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, askVersions); err != nil {
		return false
	}
	var header [8]byte
	if _, err := io.ReadFull(conn, header[:]); err != nil || string(header[4:]) != correlationID {
		return false
	}
	size := int64(binary.BigEndian.Uint32(header[:])) - int64(len(correlationID))
	body, err := io.ReadAll(io.LimitReader(conn, min(size, maxVersionsSize)))
	var versions kmsg.ApiVersionsResponse
	return err == nil && versions.ReadFrom(body) == nil && len(versions.ApiKeys) > 0
}
