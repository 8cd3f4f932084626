package backend

import (
	"net"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// Piped is the address of broker 1 if there are no listeners.
var Piped = wire.AdvertisedAddr{Node: cluster.FirstNode, Host: "fencepost", Port: 9092}

// PipeAddr returns the address of a broker if there are no listeners.
func PipeAddr(id int32) string {
	at := Piped.AddressOf(id)
	return net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
}

// pipedAt returns the broker with this address. It is the inverse of PipeAddr.
func pipedAt(address string) wire.AdvertisedAddr {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return Piped.AddressOf(int32(n) - Piped.Port + cluster.FirstNode)
}

// Pipe connects to a server without a network.
func Pipe(s *wire.Server, at wire.AdvertisedAddr) (net.Conn, error) {
	client, server := net.Pipe()
	if err := s.ServeConn(server, at); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}
