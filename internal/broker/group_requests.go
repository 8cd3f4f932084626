package broker

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Rebalance makes a consumer group rebalance, see group.Coordinator.ForceRebalance.
func (b *Broker) Rebalance(group string) error { return b.groups.ForceRebalance(group) }

// RemovePendingMembers forgets the clients that have not finished joining a group, see group.Coordinator.RemovePending.
func (b *Broker) RemovePendingMembers(group string) { b.groups.RemovePending(group) }

// errorCode returns the Kafka error code of an error of package group, 0 for nil.
func errorCode(err error) int16 {
	if err == nil {
		return 0
	}
	if kafka := (*kerr.Error)(nil); errors.As(err, &kafka) {
		return kafka.Code
	}
	return kerr.UnknownServerError.Code
}

// clientPollInterval is how often a waiting request checks whether its client has
// closed the connection. Otherwise the request could wait for hours, because a client
// chooses its rebalance timeout.
const clientPollInterval = time.Second

// await calls start and waits for the response of the group coordinator. It returns end instead if the
// broker stops, if another broker coordinates the group, or if the client closes its connection. The
// member then stays in its group.
func await[T any](ctx context.Context, b *Broker, req *wire.Request, groupID string, start func() <-chan T) (resp T, end *wire.Reply) {
	notCoordinator := func() *wire.Reply {
		reply := respond(wire.ErrorResponse(req.Body, kerr.NotCoordinator.Code, ""))
		return &reply
	}
	var response <-chan T
	if err := b.coordinate(req, keyOfGroup(groupID), func() { response = start() }); err != nil {
		return resp, notCoordinator()
	}
	select {
	case resp = <-response:
		return resp, nil
	default:
	}
	req.Conn.Flush() // earlier responses must not wait
	poll := time.NewTicker(clientPollInterval)
	defer poll.Stop()
	for {
		changed := b.leaderChange()
		if b.checkCoordinator(nodeOf(req), keyOfGroup(groupID)) != nil {
			return resp, notCoordinator()
		}
		select {
		case resp = <-response:
			return resp, nil
		case <-changed:
		case <-ctx.Done():
			return resp, notCoordinator()
		case <-poll.C:
			if req.Conn.ProbeClosed() {
				return resp, &wire.Reply{Action: wire.Disconnect, Reason: wire.ReasonClientClosed}
			}
		}
	}
}

// clientHost returns the address of a client in the form that Kafka shows for group
// members.
func clientHost(c *wire.Conn) string {
	host, _, err := net.SplitHostPort(c.Remote)
	if err != nil {
		host = c.Remote
	}
	return "/" + host
}

// groupOperations is the AuthorizedOperations field of groups: one bit for each
// operation that Kafka has for them (AclEntry.supportedOperations). All are allowed.
const groupOperations = 1<<kmsg.ACLOperationRead | 1<<kmsg.ACLOperationDelete | 1<<kmsg.ACLOperationDescribe |
	1<<kmsg.ACLOperationDescribeConfigs | 1<<kmsg.ACLOperationAlterConfigs

func millis(n int32) time.Duration { return time.Duration(n) * time.Millisecond }
