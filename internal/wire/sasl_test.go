package wire

import (
	"context"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newUsers returns user "app" with the password "secret".
func newUsers() *sasl.Users {
	users := sasl.NewUsers()
	users.Set("app", "secret")
	return users
}

// authenticating returns a handler that authenticates clients, and checks that others get no further.
func authenticating(t testing.TB) HandlerFunc {
	return RequireSASL(HandlerFunc(func(_ context.Context, req *Request) Reply {
		switch r := req.Body.(type) {
		case *kmsg.SASLHandshakeRequest:
			req.Conn.SASL.Handshake(r.Mechanism, r.Version, time.Now()) // the client stays out
		case *kmsg.SASLAuthenticateRequest:
			if _, _, err := req.Conn.SASL.Authenticate(r.SASLAuthBytes, time.Now()); err != nil {
				return Reply{Action: Disconnect, Reason: ReasonAuthenticationFailed, Response: ErrorResponse(r, kerr.SaslAuthenticationFailed.Code, "")}
			}
		case *kmsg.ApiVersionsRequest:
		default:
			if req.Conn.SASL.User() != "app" {
				t.Errorf("the handler got %T of user %q", r, req.Conn.SASL.User())
			}
		}
		return replyWith(req.Body.ResponseKind())
	})).Handle
}

func TestRequireSASL(t *testing.T) {
	s := newTestServer(t, authenticating(t))
	l := listen(t)
	s.serveOn(l, AdvertisedAddr{Users: newUsers()})
	connect := func(handshake int16) *testClient {
		c := dial(t, l)
		if handshake >= 0 {
			req := kmsg.NewPtrSASLHandshakeRequest()
			req.Mechanism = "PLAIN"
			c.request(req, handshake, 1)
			c.receive(req.ResponseKind(), handshake, 1)
		}
		return c
	}

	t.Run("before the handshake", func(t *testing.T) {
		c := connect(-1)
		c.request(produceTo("orders", make([]byte, 100)), 9, 1)
		c.wantEOF()
		s.wantClose(ReasonNotAuthenticated)
	})
	t.Run("a large request before the handshake", func(t *testing.T) {
		c := connect(-1)
		c.send([]byte{0, 0x10, 0, 1, 0, 0}) // the length and the API of a Produce
		c.wantEOF()
		s.wantClose(ReasonFrameTooLarge)
	})
	t.Run("after the handshake", func(t *testing.T) {
		c := connect(1)
		c.request(kmsg.NewPtrListGroupsRequest(), 3, 2)
		resp := kmsg.NewPtrListGroupsResponse()
		if c.receive(resp, 3, 2); resp.ErrorCode != kerr.IllegalSaslState.Code {
			t.Errorf("error code %d, want ILLEGAL_SASL_STATE", resp.ErrorCode)
		}
		c.wantEOF()
		s.wantClose(ReasonNotAuthenticated)
	})
	t.Run("tokens without requests", func(t *testing.T) {
		c := connect(0)
		c.send(rawFrame([]byte("\x00app\x00secret")))
		if token := c.read(); len(token) > 0 {
			t.Errorf("got the token %q, want an empty one", token)
		}
		c.send(metadataFrames(2, 3))
		c.receive(kmsg.NewPtrMetadataResponse(), 9, 2)
		c.Close()
		s.wantClose(ReasonClientClosed)
	})
	t.Run("a wrong token without a request", func(t *testing.T) {
		c := connect(0)
		c.send(rawFrame(nil)) // shorter than any request
		c.wantEOF()
		s.wantClose(ReasonAuthenticationFailed)
	})
	t.Run("a token that is too large", func(t *testing.T) {
		c := connect(0)
		c.send([]byte{0x40, 0, 0, 0})
		c.wantEOF()
		s.wantClose(ReasonFrameTooLarge)
	})
}
