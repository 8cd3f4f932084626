package wire

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RequireSASL returns a handler that rejects requests that need authentication. It must be between the journal
// and the fault rules: the verdict then includes rejected records, and no rule fires on a rejected request.
func RequireSASL(next Handler) Handler {
	return HandlerFunc(func(ctx context.Context, req *Request) Reply {
		s := req.Conn.SASL
		if s == nil || req.Mode == Internal {
			return next.Handle(ctx, req)
		}
		err := s.Check(req.Body.Key(), time.Now())
		if err == nil {
			return next.Handle(ctx, req)
		}
		api, _ := Lookup(req.Body.Key())
		reply := Reply{Action: Disconnect, Reason: ReasonNotAuthenticated, Detail: "the client sent " + api.Name}
		switch {
		case errors.Is(err, sasl.ErrExpired):
			reply.Reason, reply.Detail = ReasonSessionExpired, fmt.Sprintf("user %q", s.User())
			reply.Fired = []Firing{{Rule: fmt.Sprintf("expired session of user %s", s.User())}}
		case errors.Is(err, sasl.ErrUnexpected):
			reply.Response = ErrorResponse(req.Body, kerr.IllegalSaslState.Code, "")
		}
		return reply
	})
}

// tokenRequest wraps a bare SASL token in a SaslAuthenticate request. Clients send bare tokens after SaslHandshake
// version 0.
func (c *Conn) tokenRequest(frame []byte) (header, kmsg.Request, *failure) {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.SASLAuthBytes = frame
	return header{key: req.Key(), client: c.decoder.client, rawToken: true}, req, nil
}

// respondToken sends a bare SASL token. That format has no field for an error.
func (c *Conn) respondToken(resp kmsg.Response) *failure {
	if r, ok := resp.(*kmsg.SASLAuthenticateResponse); ok && r.ErrorCode == 0 {
		return c.out.appendToken(r.SASLAuthBytes)
	}
	return closeWith(ReasonAuthenticationFailed, "the client sends tokens without requests, so it gets no error")
}
