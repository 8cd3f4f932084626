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
