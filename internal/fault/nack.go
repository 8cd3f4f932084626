package fault

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The action nack is the cheapest way to make a client retry. After a timeout or a closed connection, a client backs off and asks for
// Metadata, which takes franz-go up to 5 s. With the hint of KIP-951, franz-go and Java send the batch again at once.

const nackText = "return NOT_LEADER_OR_FOLLOWER with the same broker as the new leader"

// DropAcks returns the default rules of a suite. The first shows an ignored error as a loss, and the second a retry as a duplicate.
func DropAcks() []Rule {
	first := Rule{Action: Nack, Phase: Before, API: int16(kmsg.Produce), Nth: 1, Every: 1, Times: 1, Chance: 1}
	each := first
	each.Phase, each.Times = After, All
	return []Rule{first, each}
}

func hasNackAction(a *activeRule) bool { return a.rule.Action == Nack }

// nacks reports whether a rule with the action Nack applies to a batch.
func (r *Rule) nacks(t *target) bool { return r.matches(t) && (r.Phase == Before || t.isFirstStored) }

// canNack reports whether a request has an acknowledgement for the rule to replace.
func (r *Rule) canNack(req *wire.Request, targets []target) bool {
	return !isAcks0(req) && slices.ContainsFunc(targets, func(t target) bool { return r.nacks(&t) })
}

// setNacked sets what the action Nack applies to.
func (f *firedRule) setNacked(targets []target) {
	f.code = kerr.NotLeaderForPartition.Code
	for i := range targets {
		if f.rule.nacks(&targets[i]) {
			f.partitions = append(f.partitions, targets[i].topicPartition())
		}
	}
}

// markFirstStored sets isFirstStored. The condition batch=new would not do, because it misses a batch whose first attempt was rejected.
func (in *Injector) markFirstStored(targets []target, req *wire.Request, result kmsg.Response) {
	resp, ok := result.(*kmsg.ProduceResponse)
	if !ok {
		return
	}
	stored := baseOffsets(resp)
	for i := range req.Batches {
		b := &req.Batches[i]
		_, isStored := stored[partitionOf(b)]
		targets[i].isFirstStored = isStored && !b.WasStored && !in.nacked.hasAny(hashPlainRecords(b))
	}
}

// hashPlainRecords returns nil for a batch with a producer id, because its sequence numbers identify it.
func hashPlainRecords(b *wire.Batch) []uint64 {
	if b.Header.ProducerID >= 0 {
		return nil
	}
	hashes, _ := hashRecords(b)
	return hashes
}

func (in *Injector) reelect(f *firedRule) {
	for _, tp := range f.partitions {
		in.Cluster.Reelect(tp)
	}
}

// nackAfter returns the response without the acknowledgements that the rule applies to.
func (in *Injector) nackAfter(req *wire.Request, resp kmsg.Response, f *firedRule) kmsg.Response {
	appliesTo := f.appliesTo()
	for i := range req.Batches {
		if b := &req.Batches[i]; appliesTo(partitionOf(b)) {
			in.nacked.add(hashPlainRecords(b))
		}
	}
	if !isAcksAll(req) {
		// With acks=1, Kafka responds as soon as it has appended, so NOT_LEADER_OR_FOLLOWER means that the batch is not stored.
		// librdkafka then sends it again even with retries=0. A timeout leaves the outcome open, as a lost response does, and
		// does not fail the other requests of the connection.
		f.code = kerr.RequestTimedOut.Code
		return f.falseErrors(req, resp)
	}
	in.reelect(f)
	resp = f.falseErrors(req, resp)
	in.nameLeaders(req, resp)
	return resp
}

func isAcksAll(req *wire.Request) bool {
	produce, ok := req.Body.(*kmsg.ProduceRequest)
	return ok && produce.Acks == wire.AcksAll
}

// forgetNacked forgets the records that a reply acknowledges, so that equal ones count as new. f is the rule that fires after it, or nil.
func (in *Injector) forgetNacked(req *wire.Request, reply wire.Reply, f *firedRule) {
	resp, ok := reply.Response.(*kmsg.ProduceResponse)
	if !ok || in.nacked.isEmpty() {
		return
	}
	stored := baseOffsets(resp)
	for i := range req.Batches {
		b := &req.Batches[i]
		_, isStored := stored[partitionOf(b)]
		isDisturbed := f != nil && f.appliesTo()(partitionOf(b))
		if isStored && !isDisturbed {
			in.nacked.remove(hashPlainRecords(b))
		}
	}
}
