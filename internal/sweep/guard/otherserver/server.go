// Package otherserver identifies the servers that a program connects to, and that are not the sweep's.
package otherserver

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Server is a server that a process connects to, and that is neither the broker nor a proxy of the run.
type Server struct {
	Address netip.AddrPort
	Name    string // the address, in a form that is the same in every run
	Process string // "" for a program that the user has given as one command
	IsKnown bool   // it is the server of a dependency whose protocol is known
}

// IsOfRun reports whether the server is at a port that only this run has.
func (s Server) IsOfRun() bool { return s.Name != s.Address.String() }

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
func (s Server) Ask(ctx context.Context, dial Dial) string {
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
