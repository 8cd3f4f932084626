package broker

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SaslHandshake, versions 0 and 1 (after version 0 the client sends its tokens without requests).
//
// Behavior:
//   - It offers the mechanisms of sasl.enabled.mechanisms, by default all.
//   - After UNSUPPORTED_SASL_MECHANISM the connection is closed.
//   - A client may authenticate again if its session has a limit, but only once a second (KIP-368). Otherwise,
//     and without SASL, it gets ILLEGAL_SASL_STATE.
//
// Difference from Apache Kafka: a client that authenticates again with an unknown mechanism gets the error, too.

func (b *Broker) saslHandshake(c *wire.Conn, r *kmsg.SASLHandshakeRequest) wire.Reply {
	err := kerr.IllegalSaslState
	if c.SASL != nil {
		err = c.SASL.Handshake(r.Mechanism, r.Version, time.Now())
	}
	if err == kerr.IllegalSaslState { // it is not wrapped
		return respond(wire.ErrorResponse(r, err.Code, ""))
	}
	resp := r.ResponseKind().(*kmsg.SASLHandshakeResponse)
	resp.SupportedMechanisms = c.Users.Mechanisms()
	reply := respond(resp)
	if err != nil {
		resp.ErrorCode = err.Code
		reply.Action, reply.Reason, reply.Detail = wire.Disconnect, wire.ReasonAuthenticationFailed, fmt.Sprintf("the mechanism %q is not one of %v", r.Mechanism, resp.SupportedMechanisms)
	}
	return reply
}
