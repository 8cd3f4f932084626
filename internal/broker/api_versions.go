package broker

import (
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ApiVersions, versions 0 to 5.
//
// Behavior:
//   - For other versions package wire sends UNSUPPORTED_VERSION in a response of version 0 (KIP-511).
//   - From version 5 on a client may send the ids of the cluster and the node that it expects
//     (KIP-1242). If they are wrong, it gets REBOOTSTRAP_REQUIRED; if one is missing, INVALID_REQUEST.
//   - Clients use transaction version 2 because the response lists it (KIP-890).
//
// Difference from Apache Kafka: the response lists only the features that clients look at.

// softwareName matches valid names and versions of client software (KIP-511).
var softwareName = text.Regexp(`^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$`)

// features are those of Apache Kafka 4.4 that change what clients do, with their versions.
var features = []struct {
	name    string
	version int16
}{
	{"group.version", 1},       // KIP-848
	{"share.version", 1},       // KIP-932; version 2 has dead-letter topics
	{"streams.version", 1},     // KIP-1071
	{"transaction.version", 2}, // KIP-890
}

func (b *Broker) apiVersions(node int32, release wire.Release, r *kmsg.ApiVersionsRequest) kmsg.Response {
	if err := b.checkClient(node, r); err != nil {
		return wire.ErrorResponse(r, err.Code, "")
	}
	resp := r.ResponseKind().(*kmsg.ApiVersionsResponse)
	resp.ApiKeys = release.APIVersions()
	resp.FinalizedFeaturesEpoch = 1 // with -1, clients ignore the features
	if release == wire.Kafka39 {    // it has none of them
		return resp
	}
	for _, f := range features {
		if r.Version > 3 { // older clients cannot read a feature with the lowest version 0
			resp.SupportedFeatures = append(resp.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: f.name, MaxVersion: f.version})
		}
		resp.FinalizedFeatures = append(resp.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{
			Name: f.name, MinVersionLevel: f.version, MaxVersionLevel: f.version,
		})
	}
	return resp
}

// checkClient checks the client's software name and the node that it expects.
func (b *Broker) checkClient(node int32, r *kmsg.ApiVersionsRequest) *kerr.Error {
	const noNode = -1
	switch {
	case r.Version >= 3 && (!softwareName().MatchString(r.ClientSoftwareName) || !softwareName().MatchString(r.ClientSoftwareVersion)):
		return kerr.InvalidRequest
	case r.Version < 5 || r.ClusterID == nil && r.NodeID == noNode:
		return nil
	case r.ClusterID == nil || r.NodeID == noNode:
		return kerr.InvalidRequest
	case *r.ClusterID != b.clusterID || node != anyNode && r.NodeID != node:
		return kerr.RebootstrapRequired
	}
	return nil
}
