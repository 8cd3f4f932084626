package broker

import (
	"errors"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// SaslAuthenticate, versions 0 to 2 (with the lifetime of the session from 1).
//
// Behavior:
//   - After SASL_AUTHENTICATION_FAILED the connection is closed.
//   - A client that has authenticated, or need not, gets ILLEGAL_SASL_STATE.
//
// Differences from Apache Kafka:
//   - A client that authenticates again with another mechanism gets an error. Kafka only closes the connection.
//   - A failed authentication is reported at once. Kafka waits 100 ms.

func (b *Broker) saslAuthenticate(c *wire.Conn, r *kmsg.SASLAuthenticateRequest) wire.Reply {
	var token []byte
	var lifetime time.Duration
	var err error = kerr.IllegalSaslState
	if c.SASL != nil {
		token, lifetime, err = c.SASL.Authenticate(r.SASLAuthBytes, time.Now())
	}
	var failed *sasl.Error
	switch {
	case errors.As(err, &failed):
		reply := respond(wire.ErrorResponse(r, kerr.SaslAuthenticationFailed.Code, failed.Message))
		reply.Action, reply.Reason, reply.Detail = wire.Disconnect, wire.ReasonAuthenticationFailed, failed.Error()
		return reply
	case err != nil:
		return respond(wire.ErrorResponse(r, kerr.IllegalSaslState.Code, "SaslAuthenticate request received after successful authentication"))
	}
	resp := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	resp.ErrorMessage, resp.SASLAuthBytes, resp.SessionLifetimeMillis = kmsg.StringPtr(""), append([]byte{}, token...), lifetime.Milliseconds()
	return respond(resp)
}
