package broker

import (
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeAcls, CreateAcls and DeleteAcls, versions 1 to 3.
//
// They fail with SECURITY_DISABLED, as in a Kafka without an authorizer. Every client may do everything.

func (*Broker) describeACLs(r *kmsg.DescribeACLsRequest) kmsg.Response {
	return wire.ErrorResponse(r, kerr.SecurityDisabled.Code, "No Authorizer is configured on the broker")
}

func (*Broker) changeACLs(r kmsg.Request) kmsg.Response {
	return wire.ErrorResponse(r, kerr.SecurityDisabled.Code, "No Authorizer is configured.")
}
