package gateway

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// controllers is the endpoint type of DescribeCluster for the controllers of the cluster. Clients of the gateway
// cannot connect to them.
const controllers = 2

// replaceAddresses replaces the addresses of the brokers in a response by those of the gateway.
func (g *Gateway) replaceAddresses(conn *wire.Conn, response kmsg.Response) {
	replace := func(node int32, host *string, port *int32) {
		if node < 0 || *host == "" { // there is no broker in this field
			return
		}
		if g.address(node) == "" { // it has joined since the last Metadata response
			g.update(&kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: node, Host: *host, Port: *port}}})
		}
		at := conn.AddressOf(node)
		*host, *port = at.Host, at.Port
	}
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		for i := range r.Brokers {
			b := &r.Brokers[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.FindCoordinatorResponse:
		replace(r.NodeID, &r.Host, &r.Port)
		for i := range r.Coordinators {
			b := &r.Coordinators[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.DescribeClusterResponse:
		if r.EndpointType == controllers {
			break
		}
		for i := range r.Brokers {
			b := &r.Brokers[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.ProduceResponse:
		for i := range r.Brokers {
			b := &r.Brokers[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.FetchResponse:
		for i := range r.Brokers {
			b := &r.Brokers[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.ShareFetchResponse:
		for i := range r.NodeEndpoints {
			b := &r.NodeEndpoints[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.ShareAcknowledgeResponse:
		for i := range r.NodeEndpoints {
			b := &r.NodeEndpoints[i]
			replace(b.NodeID, &b.Host, &b.Port)
		}
	}
}
