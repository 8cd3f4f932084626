package broker

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeCluster, versions 0 to 2 (endpoint types from 1, fenced brokers from 2).
//
// Behavior:
//   - Brokers that are down are listed as fenced if the request asks for them.
//   - A request for the controllers' endpoints gets MISMATCHED_ENDPOINT_TYPE, and one for an
//     unknown type gets UNSUPPORTED_ENDPOINT_TYPE.

// Endpoint types (KIP-919).
const (
	brokerEndpoint     = 1
	controllerEndpoint = 2
)

func (b *Broker) describeCluster(c *wire.Conn, r *kmsg.DescribeClusterRequest) kmsg.Response {
	if r.Version >= 1 && r.EndpointType != brokerEndpoint {
		return endpointErrorResponse(r)
	}
	alive := b.living()
	resp := r.ResponseKind().(*kmsg.DescribeClusterResponse)
	resp.ClusterID, resp.ControllerID = b.clusterID, alive.First()
	if r.IncludeClusterAuthorizedOperations {
		resp.ClusterAuthorizedOperations = clusterOperations
	}
	for _, id := range b.nodes.IDs() {
		if !alive.Has(id) && !r.IncludeFencedBrokers {
			continue
		}
		node, at := kmsg.NewDescribeClusterResponseBroker(), c.AddressOf(id)
		node.NodeID, node.Host, node.Port, node.Rack, node.IsFenced = id, at.Host, at.Port, b.rack, !alive.Has(id)
		resp.Brokers = append(resp.Brokers, node)
	}
	return resp
}

// endpointErrorResponse returns the error response to a request for endpoints of another type than
// broker.
func endpointErrorResponse(r *kmsg.DescribeClusterRequest) kmsg.Response {
	var err *apiError
	if r.EndpointType == controllerEndpoint {
		err = errorf(kerr.MismatchedEndpointType,
			"The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER")
	} else {
		err = errorf(kerr.UnsupportedEndpointType, "Unsupported endpoint type %d", r.EndpointType)
	}
	resp := wire.ErrorResponse(r, err.code, err.text).(*kmsg.DescribeClusterResponse)
	resp.EndpointType = brokerEndpoint
	return resp
}
