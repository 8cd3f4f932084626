package fault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errNoCluster is the error of an Injector that has no Cluster.
var errNoCluster = errors.New("it needs the brokers of a cluster")

// checkCluster returns why the cluster cannot do what a rule asks for, or nil.
func (in *Injector) checkCluster(r *Rule) error {
	if r.Action != Move && r.Action != Nack && !r.Lose {
		return nil
	}
	if in.Cluster == nil {
		return errNoCluster
	}
	err := in.Cluster.CheckMove()
	switch {
	case err == nil, r.Action == Nack: // without the hint, clients only retry later
		return nil
	case r.Lose:
		return fmt.Errorf("crash lose is %w", cmp.Or(errors.Unwrap(err), err))
	}
	return err
}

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

// moveBefore moves, and passes the request on to the old leader or coordinator. A single broker is the new one, too, and would
// handle the request. So the rule returns the error in its place.
func (in *Injector) moveBefore(ctx context.Context, req *wire.Request, f *firedRule) wire.Reply {
	if !in.move(f) || !in.Cluster.HasOneBroker() {
		return in.injectAfter(ctx, req)
	}
	f.code = kerr.NotLeaderForPartition.Code
	if f.rule.hasCoordinator() {
		f.code = kerr.NotCoordinator.Code
	}
	reply := in.reject(ctx, req, f)
	in.nameLeaders(req, reply.Response)
	return reply
}

// nameLeaders lets a producer retry at once, without a request for Metadata.
func (in *Injector) nameLeaders(req *wire.Request, resp kmsg.Response) {
	if produce, ok := resp.(*kmsg.ProduceResponse); ok {
		in.Cluster.NameLeaders(req, produce)
	}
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
