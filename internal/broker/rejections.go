package broker

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// This file logs why a group rejects a member or a commit. Many clients just try again for ever, and say nothing.

// routineErrors are part of an ordinary rebalance or restart.
var routineErrors = []int16{
	kerr.MemberIDRequired.Code, kerr.UnknownMemberID.Code, kerr.RebalanceInProgress.Code, kerr.FencedMemberEpoch.Code,
	kerr.GroupIDNotFound.Code, kerr.NotCoordinator.Code, kerr.CoordinatorNotAvailable.Code,
}

type rejection struct {
	group string
	code  int16
}

// logCommitLimit warns once for each group if err is a limit of package group, because the response to a commit has no message.
func (b *Broker) logCommitLimit(group string, err error) {
	code := errorCode(err)
	if code == kerr.PolicyViolation.Code && b.rejections.add(rejection{group, code}) {
		b.options.Log.Warn("a group has rejected a commit", zap.String("group", group), zap.String("reason", err.Error()))
	}
}

// logRejection warns once for each group and error.
func (b *Broker) logRejection(req *wire.Request, group string, err error) {
	code, reason := errorCode(err), err.Error()
	if slices.Contains(routineErrors, code) || !b.rejections.add(rejection{group, code}) {
		return
	}
	if join, ok := req.Body.(*kmsg.JoinGroupRequest); ok && code == kerr.InvalidSessionTimeout.Code {
		limits, name := b.groups.Sessions, "group.min.session.timeout.ms"
		if millis(join.SessionTimeoutMillis) > limits.Max {
			name = "group.max.session.timeout.ms"
		}
		reason = fmt.Sprintf("its session timeout is not between %v and %v; allow it with --broker-config %s=%d", limits.Min, limits.Max, name, join.SessionTimeoutMillis)
	}
	b.options.Log.Warn("a group has rejected a member", zap.String("group", group), zap.String("client", req.Client), zap.String("reason", reason))
}
