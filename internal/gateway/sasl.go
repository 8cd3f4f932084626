package gateway

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Clients authenticate at the cluster: the gateway passes on what they send, and learns no password.

// firstSASLHandshake is the first version of SaslHandshake after which a client sends requests. After version 0 it sends
// tokens that the gateway could not tell from requests. ApiVersions has version 0 nevertheless, because librdkafka
// authenticates only if it is there; then it uses version 1.
const firstSASLHandshake = 1

// A notAuthenticatedError says what a client sent that has to authenticate first.
type notAuthenticatedError string

func (e notAuthenticatedError) Error() string { return string(e) }

// checkSASL returns an error for a request that the cluster would reject by closing the connection.
func (c *conn) checkSASL(body kmsg.Request) error {
	switch r := body.(type) {
	case *kmsg.ApiVersionsRequest:
	case *kmsg.SASLHandshakeRequest:
		if r.Version < firstSASLHandshake {
			return notAuthenticatedError("the client sent SaslHandshake version 0, which does not work through fencepost")
		}
		c.authenticates = true
	default:
		if !c.authenticates {
			return notAuthenticatedError("the client sent " + kmsg.NameForKey(body.Key()))
		}
	}
	return nil
}

// withoutHostMechanisms removes the mechanisms that do not work through the gateway.
func withoutHostMechanisms(req *kmsg.SASLHandshakeRequest, resp *kmsg.SASLHandshakeResponse) {
	resp.SupportedMechanisms = slices.DeleteFunc(resp.SupportedMechanisms, upstream.IsHostMechanism)
	if upstream.IsHostMechanism(req.Mechanism) {
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
	}
}
