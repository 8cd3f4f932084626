package gateway

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// responseTo returns an empty response to a pipelined request, to read the frame into. If neither translate nor the verdict needs the
// content, that is an unreadResponse.
func responseTo(req kmsg.Request) kmsg.Response {
	resp := req.ResponseKind()
	switch resp.(type) {
	case *kmsg.ApiVersionsResponse, *kmsg.SASLHandshakeResponse, *kmsg.MetadataResponse, *kmsg.DescribeClusterResponse, *kmsg.FindCoordinatorResponse,
		*kmsg.ProduceResponse, *kmsg.FetchResponse, *kmsg.ShareFetchResponse, *kmsg.ShareAcknowledgeResponse, *kmsg.OffsetFetchResponse, *kmsg.DeleteTopicsResponse,
		*kmsg.OffsetCommitResponse,
		*kmsg.InitProducerIDResponse, *kmsg.AddPartitionsToTxnResponse, *kmsg.AddOffsetsToTxnResponse, *kmsg.TxnOffsetCommitResponse, *kmsg.EndTxnResponse:
		return resp
	}
	return &unreadResponse{Response: resp}
}

// An unreadResponse goes to the client byte for byte, also with fields that this process does not know. It is valid as long as the memory
// of its frame.
type unreadResponse struct {
	kmsg.Response        // without content
	frame         []byte // from the tagged fields of the header on
}

func (r *unreadResponse) IsFlexible() bool            { return false } // frame has the tagged fields
func (r *unreadResponse) ReadFrom(frame []byte) error { r.frame = frame; return nil }
func (r *unreadResponse) AppendTo(to []byte) []byte   { return append(to, r.frame...) }

// Decoded returns a copy with the content, for a handler that needs it. It returns nil if the frame is invalid.
func (r *unreadResponse) Decoded() kmsg.Response {
	resp := kmsg.ResponseForKey(r.Key())
	resp.SetVersion(r.GetVersion())
	if wire.DecodeResponse(append(make([]byte, 4), r.frame...), 0, resp) != nil { // with correlation id 0
		return nil
	}
	return resp
}

// translate adapts a response to the clients of the gateway. It replaces the addresses of brokers by those of the
// gateway, and removes API versions and SASL mechanisms that do not work through it. It adds the names of topics that the
// response has only by id, because faults and the verdict need names.
func (g *Gateway) translate(req *wire.Request, response kmsg.Response) {
	setAddress := func(node int32, host *string, port *int32) {
		if node < 0 || *host == "" { // there is no broker in this field
			return
		}
		if g.address(node) == "" { // it has joined since the last Metadata response
			g.update(&kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: node, Host: *host, Port: *port}}})
		}
		at := req.Conn.AddressOf(node)
		*host, *port = at.Host, at.Port
	}
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		limitVersions(req.Conn.Release(), r)
	case *kmsg.SASLHandshakeResponse:
		withoutHostMechanisms(req.Body.(*kmsg.SASLHandshakeRequest), r)
	case *kmsg.MetadataResponse:
		g.update(r)
		for i := range r.Brokers {
			b := &r.Brokers[i]
			setAddress(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.DeleteTopicsResponse:
		g.forgetDeleted(r)
	case *kmsg.FindCoordinatorResponse:
		setAddress(r.NodeID, &r.Host, &r.Port)
		for i := range r.Coordinators {
			c := &r.Coordinators[i]
			setAddress(c.NodeID, &c.Host, &c.Port)
		}
	case *kmsg.DescribeClusterResponse:
		if r.EndpointType == controllers {
			break
		}
		for i := range r.Brokers {
			b := &r.Brokers[i]
			setAddress(b.NodeID, &b.Host, &b.Port)
		}
	case *kmsg.ProduceResponse:
		for i := range r.Brokers {
			b := &r.Brokers[i]
			setAddress(b.NodeID, &b.Host, &b.Port)
		}
		for i := range r.Topics {
			g.name(&r.Topics[i].Topic, r.Topics[i].TopicID)
		}
	case *kmsg.FetchResponse:
		for i := range r.Brokers {
			b := &r.Brokers[i]
			setAddress(b.NodeID, &b.Host, &b.Port)
		}
		for i := range r.Topics {
			t := &r.Topics[i]
			g.name(&t.Topic, t.TopicID)
			for j := range t.Partitions {
				req.Conn.AttachRecords(t.Partitions[j].RecordBatches, nil) // they are written without a copy
			}
		}
	case *kmsg.OffsetFetchResponse:
		for i := range r.Groups {
			for j := range r.Groups[i].Topics {
				t := &r.Groups[i].Topics[j]
				g.name(&t.Topic, t.TopicID)
			}
		}
	case *kmsg.ShareFetchResponse:
		for i := range r.NodeEndpoints {
			e := &r.NodeEndpoints[i]
			setAddress(e.NodeID, &e.Host, &e.Port)
		}
	case *kmsg.ShareAcknowledgeResponse:
		for i := range r.NodeEndpoints {
			e := &r.NodeEndpoints[i]
			setAddress(e.NodeID, &e.Host, &e.Port)
		}
	}
}

// controllers is the endpoint type of DescribeCluster for the controllers of the cluster. Clients of the gateway
// cannot connect to them.
const controllers = 2

func (g *Gateway) name(topic *string, id [16]byte) {
	if *topic == "" {
		*topic = g.TopicName(id)
	}
}

// limitVersions removes the APIs and versions that the gateway cannot read.
func limitVersions(release wire.Release, resp *kmsg.ApiVersionsResponse) {
	common := resp.ApiKeys[:0]
	for _, k := range resp.ApiKeys {
		api, ok := release.LookupKnown(k.ApiKey)
		ours := release.Entry(api)
		k.MinVersion, k.MaxVersion = max(k.MinVersion, ours.MinVersion), min(k.MaxVersion, ours.MaxVersion)
		if ok && k.MinVersion <= k.MaxVersion {
			common = append(common, k)
		}
	}
	resp.ApiKeys = common
}
