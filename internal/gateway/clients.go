package gateway

import (
	"sync"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file tells the clients of the gateway from the others of the cluster, which no test may remove or fence.

// A member is a member of a group. Its instance id would not do, because another process may take that over.
type member struct{ group, id string }

// A transactor is a producer with a transactional id. Another process with that id gets the same producer id, but a higher epoch.
type transactor struct {
	transactionalID string
	producerID      int64
	epoch           int16
}

// minRemembered is how many of the latest members, and of the latest epochs of producers, the gateway knows at least.
const minRemembered = 100_000

// A recentSet forgets the entries that have not been added for a long time.
type recentSet[T comparable] struct {
	mu           sync.Mutex
	newer, older map[T]bool
}

func (s *recentSet[T]) add(entry T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.newer == nil || len(s.newer) == minRemembered {
		s.newer, s.older = map[T]bool{}, s.newer
	}
	s.newer[entry] = true
}

func (s *recentSet[T]) has(entry T) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newer[entry] || s.older[entry]
}

// ServesMember reports whether a member of a group is a client of the gateway.
func (g *Gateway) ServesMember(group, id string) bool { return g.members.has(member{group, id}) }

// ServesProducer reports whether a client of the gateway has begun a transaction with this epoch.
func (g *Gateway) ServesProducer(transactionalID string, producerID int64, epoch int16) bool {
	return g.transactors.has(transactor{transactionalID, producerID, epoch})
}

// rememberSender remembers the member or the producer that sends a request.
func (g *Gateway) rememberSender(req *wire.Request) {
	switch r := req.Body.(type) {
	case *kmsg.HeartbeatRequest: // it may have joined before the gateway started
		g.members.add(member{r.Group, r.MemberID})
	case *kmsg.ConsumerGroupHeartbeatRequest:
		g.members.add(member{r.Group, r.MemberID})
	case *kmsg.ShareGroupHeartbeatRequest:
		g.members.add(member{r.GroupID, r.MemberID})
	case *kmsg.StreamsGroupHeartbeatRequest:
		g.members.add(member{r.Group, r.MemberID})
	case *kmsg.AddPartitionsToTxnRequest:
		g.transactors.add(transactor{r.TransactionalID, r.ProducerID, r.ProducerEpoch})
	case *kmsg.AddOffsetsToTxnRequest:
		g.transactors.add(transactor{r.TransactionalID, r.ProducerID, r.ProducerEpoch})
	case *kmsg.TxnOffsetCommitRequest:
		g.transactors.add(transactor{r.TransactionalID, r.ProducerID, r.ProducerEpoch})
	case *kmsg.ProduceRequest:
		if r.TransactionID != nil && len(req.Batches) > 0 {
			first := &req.Batches[0].Header
			g.transactors.add(transactor{*r.TransactionID, first.ProducerID, first.ProducerEpoch})
		}
	}
}

// rememberNewMember remembers a member whose id the cluster has chosen.
func (g *Gateway) rememberNewMember(req kmsg.Request, resp kmsg.Response) {
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		if joined, ok := decoded(resp).(*kmsg.JoinGroupResponse); ok {
			g.members.add(member{r.Group, joined.MemberID})
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if r.MemberID != "" { // from version 1 on, the client chooses it
			return
		}
		if joined, ok := decoded(resp).(*kmsg.ConsumerGroupHeartbeatResponse); ok && joined.MemberID != nil {
			g.members.add(member{r.Group, *joined.MemberID})
		}
	}
}

func decoded(resp kmsg.Response) kmsg.Response {
	if unread, ok := resp.(*unreadResponse); ok {
		return unread.Decoded()
	}
	return resp
}
