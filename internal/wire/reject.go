package wire

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Reject returns the reply to a request that fails as a whole. It has no Result.
func Reject(req *Request, code int16, message string) Reply {
	return withErrors(req, Reply{}, ErrorResponse(req.Body, code, message))
}

// RejectPartitions returns an error for the topics or partitions that match, and lets serve handle the others. The reply has
// the Result of serve, if it was called. failed is the response for the rejected part alone, nil if nothing matches.
func RejectPartitions(req *Request, match func(TopicPartition) bool, code int16, message string, serve func(*Request) Reply) (_ Reply, failed kmsg.Response) {
	rejected, rest := SplitPartitions(req, match)
	if rejected == nil {
		return serve(req), nil
	}
	failed = TopicErrorResponse(rejected.Body, code, message)
	var reply Reply
	switch {
	case rest == nil:
		reply = serveWithoutTopics(req, serve)
	case req.Body.Key() == int16(kmsg.AddPartitionsToTxn): // it adds all partitions or none
		reply.Response = TopicErrorResponse(rest.Body, kerr.OperationNotAttempted.Code, "")
	default:
		reply = serve(rest)
	}
	return withErrors(req, reply, failed), failed
}

// serveWithoutTopics returns the reply to a request of which no topic is left. Most requests then need no broker.
func serveWithoutTopics(req *Request, serve func(*Request) Reply) Reply {
	switch kmsg.Key(req.Body.Key()) {
	case kmsg.Metadata: // the response still lists the brokers
	case kmsg.OffsetDelete, kmsg.DeleteShareGroupOffsets: // an error of the group takes precedence
	default:
		return Reply{}
	}
	body, _ := filterPartitions(structOf(req.Body), func(TopicPartition) bool { return false })
	reply := serve(req.WithBody(body.Addr().Interface().(kmsg.Request)))
	if reply.Response != nil { // in version 0 of Metadata, an empty list means all topics
		reply.Response = ExcludePartitions(reply.Response, func(TopicPartition) bool { return true })
	}
	return reply
}

// withErrors adds errors to a reply. A Produce request with acks=0 gets no response, so Kafka closes its connection instead.
func withErrors(req *Request, reply Reply, failed kmsg.Response) Reply {
	produce, isProduce := req.Body.(*kmsg.ProduceRequest)
	isOpen := reply.Action == Respond || reply.Action == NoResponse
	if isOpen && isProduce && produce.Acks == 0 {
		reply.Response, reply.Action, reply.Reason = nil, Disconnect, ReasonAcks0Error
	}
	if reply.Action == Respond && !failsAsWhole(reply.Response) {
		reply.Response = MergeResponses(reply.Response, failed)
	}
	return reply
}

// failsAsWhole reports whether a response, which may be nil, has an error at the top.
func failsAsWhole(resp kmsg.Response) bool {
	if resp == nil {
		return false
	}
	code := structOf(resp).FieldByName("ErrorCode")
	return code.IsValid() && code.Int() != 0
}

// WithBody returns a copy of a request with another body. It is not for Produce, whose Batches belong to the body.
func (r *Request) WithBody(body kmsg.Request) *Request {
	changed := *r
	changed.Body, changed.Frame = body, nil
	return &changed
}
