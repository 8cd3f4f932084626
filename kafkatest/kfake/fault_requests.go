package kfake

import (
	"context"
	"reflect"
	"slices"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server/intercept"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file applies each Fault to its part of a request. A fault rule cannot do that for it: a rule has one API and no function,
// and only one rule fires on a request.

// faultCause takes the place of a fault rule in events and in the verdict.
const faultCause = "kfake.Fault"

func (fs *faults) Handle(ctx context.Context, req *wire.Request) wire.Reply {
	list := fs.all()
	if len(list) == 0 || req.Mode == wire.Internal {
		return fs.next.Handle(ctx, req)
	}
	return (&faultedRequest{fs, ctx, req.Body}).apply(req, list)
}

// A faultedRequest is a request on its way through the faults, each of which may take a part of it.
type faultedRequest struct {
	*faults
	ctx   context.Context
	whole kmsg.Request
}

// apply lets the first fault that hits a request fail its part, and passes the rest to the later faults.
func (r *faultedRequest) apply(req *wire.Request, list []*activeFault) wire.Reply {
	for i, f := range list {
		if !r.matches(f, req) || !r.hit(f, func() kmsg.Request { return intercept.Clone(r.whole) }) {
			continue
		}
		if f.Observe {
			continue
		}
		if f.TopLevel {
			resp := req.Body.ResponseKind()
			topLevelCode(resp).SetInt(int64(f.Err.Code))
			return wire.Reply{Response: resp, Fired: []wire.Firing{{Rule: faultCause}}}
		}
		later := func(rest *wire.Request) wire.Reply { return r.apply(rest, list[i+1:]) }
		failed, others := splitIDs(req, func(one *wire.Request) bool { return r.matches(f, one) })
		if others == nil {
			return r.fail(f, req, later)
		}
		passOn := func(rest *wire.Request) wire.Reply { return r.next.Handle(r.ctx, rest) } // a later fault must hit only once
		return mergeIDs(later(others), r.fail(f, failed, passOn))
	}
	return r.next.Handle(r.ctx, req)
}

func (r *faultedRequest) matches(f *activeFault, req *wire.Request) bool {
	if !selects(f.Keys, kmsg.Key(req.Body.Key())) || !selects(f.Nodes, req.Node()) {
		return false
	}
	if f.TopLevel && !topLevelCode(req.Body.ResponseKind()).IsValid() {
		return false
	}
	return slices.ContainsFunc(fault.Parts(req), func(p fault.Part) bool {
		return isUnsetOr(f.Group, p.Group) && isUnsetOr(f.TxnID, p.Txn) && r.matchesPartition(f, p.TopicPartition)
	})
}

func (r *faultedRequest) matchesPartition(f *activeFault, tp wire.TopicPartition) bool {
	if f.TopicID != [16]byte{} && (tp.Topic == "" || tp.Topic != r.topicName(f.TopicID)) {
		return false
	}
	return isUnsetOr(f.Topic, tp.Topic) && selects(f.Partitions, tp.Partition)
}

func isUnsetOr(field, value string) bool { return field == "" || field == value }

// topLevelCode returns the field ErrorCode of a response, or the zero Value.
func topLevelCode(resp kmsg.Response) reflect.Value {
	return reflect.ValueOf(resp).Elem().FieldByName("ErrorCode")
}

// fail returns the error of a fault for its partitions, or for the whole request. serve gets the other partitions.
func (r *faultedRequest) fail(f *activeFault, req *wire.Request, serve func(*wire.Request) wire.Reply) wire.Reply {
	firing := wire.Firing{Rule: faultCause, After: comesAfterChange(kmsg.Key(req.Body.Key()), f.Err)}
	isFailed := func(tp wire.TopicPartition) bool { return r.matchesPartition(f, tp) }
	failed, byPartition := req, failsPartitions(f, req)
	if byPartition {
		failed, _ = wire.SplitPartitions(req, isFailed)
		firing.Partitions = slices.Collect(wire.Partitions(failed.Body))
	}
	var applied, reply wire.Reply
	if firing.After {
		applied = r.next.Handle(r.ctx, failed)
	}
	if applied.Action != wire.Respond && applied.Action != wire.NoResponse { // a fault rule has ended the connection
		return applied
	}
	if byPartition {
		reply, _ = wire.RejectPartitions(req, isFailed, f.Err.Code, "", serve)
	} else {
		reply = wire.Reject(req, f.Err.Code, "")
	}
	reply.Result = wire.MergeResponses(reply.Result, applied.Result)
	reply.Fired = slices.Concat(applied.Fired, []wire.Firing{firing}, reply.Fired)
	return reply
}

// failsPartitions reports whether a fault gives its error to the topics or partitions of a request. Otherwise the request or its group gets it.
func failsPartitions(f *activeFault, req *wire.Request) bool {
	first := fault.Parts(req)[0]
	namesTopic := first.Topic != "" || first.Partition >= 0
	if !namesTopic || !wire.HasTopics(req.Body.Key()) {
		return false
	}
	if f.Topic != "" || f.TopicID != [16]byte{} || len(f.Partitions) > 0 {
		return true
	}
	return first.Group == ""
}

// timeOutAfterChange has the APIs for which a broker waits until its change is replicated.
var timeOutAfterChange = []kmsg.Key{
	kmsg.Produce, kmsg.DeleteRecords,
	kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.DeleteGroups, kmsg.AlterShareGroupOffsets, kmsg.DeleteShareGroupOffsets,
	kmsg.CreateTopics, kmsg.CreatePartitions, kmsg.DeleteTopics, kmsg.ElectLeaders, kmsg.AlterPartitionAssignments,
	kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.AlterClientQuotas, kmsg.AlterUserSCRAMCredentials, kmsg.CreateACLs, kmsg.DeleteACLs,
}

// comesAfterChange reports whether Kafka returns an error although it has applied the request.
func comesAfterChange(api kmsg.Key, err *kerr.Error) bool {
	if err.Code == kerr.NotEnoughReplicasAfterAppend.Code {
		return api == kmsg.Produce
	}
	return err.Code == kerr.RequestTimedOut.Code && slices.Contains(timeOutAfterChange, api)
}
