package broker

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// FindCoordinator, versions 0 to 6 (several keys from 4).
//
// A group or transactional id has a coordinator, whether it exists or not, see coordinators.go. If all
// brokers that could be it are down, the error is COORDINATOR_NOT_AVAILABLE. Share
// coordinators (type 2 in version 6) are not served, because only brokers talk to them.

// The types of keys (CoordinatorType in Kafka).
const (
	groupKey = 0
	txnKey   = 1
)

func (b *Broker) findCoordinator(c *wire.Conn, r *kmsg.FindCoordinatorRequest) kmsg.Response {
	if r.CoordinatorType != groupKey && r.CoordinatorType != txnKey {
		return wire.ErrorResponse(r, kerr.InvalidRequest.Code, fmt.Sprintf(
			"unknown key type %d: want %d (group) or %d (transactional id)", r.CoordinatorType, groupKey, txnKey))
	}
	resp := r.ResponseKind().(*kmsg.FindCoordinatorResponse)
	if r.Version < 4 {
		only := b.coordinator(c, r.CoordinatorType, r.CoordinatorKey)
		resp.ErrorCode, resp.NodeID, resp.Host, resp.Port = only.ErrorCode, only.NodeID, only.Host, only.Port
	}
	for _, key := range r.CoordinatorKeys {
		resp.Coordinators = append(resp.Coordinators, b.coordinator(c, r.CoordinatorType, key))
	}
	return resp
}

func (b *Broker) coordinator(c *wire.Conn, keyType int8, key string) kmsg.FindCoordinatorResponseCoordinator {
	k := keyOfGroup(key)
	if keyType == txnKey {
		k = keyOfTxn(key)
	}
	resp := kmsg.NewFindCoordinatorResponseCoordinator()
	resp.Key, resp.NodeID, resp.Port = key, b.coordinatorOf(k), -1
	if resp.NodeID == cluster.NoLeader {
		resp.ErrorCode = kerr.CoordinatorNotAvailable.Code
		return resp
	}
	at := c.AddressOf(resp.NodeID)
	resp.Host, resp.Port = at.Host, at.Port
	return resp
}
