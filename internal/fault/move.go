package fault

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrOneBroker is the error of a Cluster.CheckMove that has no broker to move to.
var ErrOneBroker = errors.New("move needs a second broker, see --brokers")

// hasCoordinator reports whether requests of the rule's API go to a coordinator.
func (r *Rule) hasCoordinator() bool {
	toLeader := isProduce(r.API) || r.API == int16(kmsg.ShareFetch) || r.API == int16(kmsg.ShareAcknowledge)
	return !toLeader && (findKey("group").needs(r) == "" || findKey("txn").needs(r) == "")
}

// canMove reports whether requests of the rule's API have a leader or a coordinator.
func (r *Rule) canMove() bool { return r.hasCoordinator() || findKey("partition").needs(r) == "" }

// move moves the leaders of the partitions that match, or the coordinators.
func (in *Injector) move(f *firedRule) (moved bool) {
	for _, c := range f.coordinators {
		moved = in.Cluster.MoveCoordinatorOf(c.group, c.txn) || moved
	}
	if !f.rule.hasCoordinator() {
		for _, tp := range f.partitions {
			moved = in.Cluster.MoveLeaderOf(tp) || moved
		}
	}
	return moved
}

// A coordinatorKey is the group or the transactional id that a coordinator is responsible for.
type coordinatorKey struct{ group, txn string }

// setMoved sets what the action move applies to.
func (f *firedRule) setMoved(targets []target) {
	for i := range targets {
		t := &targets[i]
		if !f.rule.matches(t) {
			continue
		}
		if c := (coordinatorKey{t.group, t.txn}); f.rule.hasCoordinator() && !slices.Contains(f.coordinators, c) {
			f.coordinators = append(f.coordinators, c)
		} else if !f.rule.hasCoordinator() {
			f.partitions = append(f.partitions, t.topicPartition())
		}
	}
}

// afterMove returns the response to a request that was handled before its leader moved. An old leader does not know
// whether the other replicas have the new records. So clients that wait for all replicas get an error.
func (f *firedRule) afterMove(req *wire.Request, resp kmsg.Response) kmsg.Response {
	code, writes := waitsForReplicas[req.Body.Key()]
	if produce, ok := req.Body.(*kmsg.ProduceRequest); !writes || resp == nil || ok && produce.Acks != wire.AcksAll {
		return resp
	}
	f.code = code.Code
	return f.falseErrors(req, resp)
}

// waitsForReplicas has the APIs whose response waits for all replicas, with the error of an old leader.
var waitsForReplicas = map[int16]*kerr.Error{
	int16(kmsg.Produce):            kerr.NotLeaderForPartition,
	int16(kmsg.OffsetCommit):       kerr.NotCoordinator,
	int16(kmsg.TxnOffsetCommit):    kerr.NotCoordinator,
	int16(kmsg.SyncGroup):          kerr.NotCoordinator,
	int16(kmsg.InitProducerID):     kerr.NotCoordinator,
	int16(kmsg.AddPartitionsToTxn): kerr.NotCoordinator,
	int16(kmsg.AddOffsetsToTxn):    kerr.NotCoordinator,
	int16(kmsg.EndTxn):             kerr.NotCoordinator,
}

// describeMove describes the move, and the error that the client gets for it.
func (r *Rule) describeMove() string {
	text := "let another broker lead the partitions"
	if r.hasCoordinator() {
		text = "let another broker be the coordinator"
	}
	switch _, writes := waitsForReplicas[r.API]; {
	case r.Phase == Before || !writes:
		return text
	case isProduce(r.API):
		return text + ", and with acks=all return NOT_LEADER_OR_FOLLOWER although the batch was appended"
	}
	return text + ", and return NOT_COORDINATOR although the request was handled"
}
