package broker

import (
	"cmp"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateDelegationToken and DescribeDelegationToken, versions 1 to 3. RenewDelegationToken and ExpireDelegationToken,
// versions 1 and 2.
//
// They fail as in a Kafka without delegation.token.secret.key: with DELEGATION_TOKEN_AUTH_DISABLED if the client has
// authenticated, else with DELEGATION_TOKEN_REQUEST_NOT_ALLOWED.

func (*Broker) delegationToken(req *wire.Request) kmsg.Response {
	err, user, noTime := kerr.DelegationTokenRequestNotAllowed, req.Conn.User(), int64(-1)
	if user != wire.AnonymousUser {
		err, noTime = kerr.DelegationTokenAuthDisabled, 0
	}
	resp := wire.ErrorResponse(req.Body, err.Code, "")
	switch resp := resp.(type) {
	case *kmsg.CreateDelegationTokenResponse:
		resp.PrincipalName = *cmp.Or(req.Body.(*kmsg.CreateDelegationTokenRequest).OwnerPrincipalName, &user)
		resp.TokenRequesterPrincipalName = user
		resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = noTime, noTime, noTime
	case *kmsg.RenewDelegationTokenResponse:
		resp.ExpiryTimestamp = noTime
	case *kmsg.ExpireDelegationTokenResponse:
		resp.ExpiryTimestamp = noTime
	}
	return resp
}
