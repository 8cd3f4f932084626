package broker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareFetch, versions 1 and 2 (with the renewal of locks and an exact limit of records).
//
// Behavior:
//   - It applies its acknowledgements first. Then it acquires records, and waits for some at most MaxWaitMillis.
//   - The first response of a session lists all partitions, later ones those with records, errors or acknowledgements.
//   - A session ends with epoch -1 or with the connection that opened it. The member's records are then released.
//
// Differences from Apache Kafka:
//   - One record ends the wait, whatever MinBytes says. BatchSize is ignored.
//   - The last delivery of a record is made alone. Kafka also makes the deliveries before it smaller.

// A shareFetch is a request with the results that it has so far.
type shareFetch struct {
	*shareRequest
	request *kmsg.ShareFetchRequest
	results map[share.Key]*kmsg.ShareFetchResponseTopicPartition
}

func (b *Broker) shareFetch(ctx context.Context, req *wire.Request, r *kmsg.ShareFetchRequest) kmsg.Response {
	resp := r.ResponseKind().(*kmsg.ShareFetchResponse)
	f := &shareFetch{b.newShareRequest(req, r.GroupID, r.MemberID, r.IsRenewAck), r, map[share.Key]*kmsg.ShareFetchResponseTopicPartition{}}
	keys, err := f.updateSession(ctx)
	if err != nil {
		resp.ErrorCode = err.Code
		return resp
	}
	f.acknowledgeAll()
	switch {
	case r.ShareSessionEpoch == share.CloseEpoch:
		b.shares.Close(f.member)
	case !r.IsRenewAck:
		f.await(ctx, req.Conn, keys)
	}
	resp.AcquisitionLockTimeoutMillis = int32(f.settings.LockDuration.Milliseconds())
	for _, k := range slices.SortedFunc(maps.Keys(f.results), share.CompareKeys) {
		if n := len(resp.Topics); n == 0 || resp.Topics[n-1].TopicID != k.TopicID {
			resp.Topics = append(resp.Topics, kmsg.ShareFetchResponseTopic{TopicID: k.TopicID})
		}
		t, result := &resp.Topics[len(resp.Topics)-1], f.results[k]
		result.CurrentLeader.LeaderID, result.CurrentLeader.LeaderEpoch = f.currentLeader(k, result.ErrorCode)
		t.Partitions = append(t.Partitions, *result)
	}
	for _, at := range f.leaders.produce() {
		resp.NodeEndpoints = append(resp.NodeEndpoints, kmsg.ShareFetchResponseNodeEndpoint(at))
	}
	return resp
}

// updateSession validates the request, and returns the partitions of its session.
func (f *shareFetch) updateSession(ctx context.Context) (_ []share.Key, err *kerr.Error) {
	switch r := f.request; {
	case f.shareRequest == nil, r.IsRenewAck && r.MaxBytes|r.MinBytes|r.MaxRecords|r.MaxWaitMillis != 0:
		err = kerr.InvalidRequest
	case r.ShareSessionEpoch != share.OpenEpoch:
		err = f.b.shares.Continue(f.member, r.ShareSessionEpoch)
	case wire.Acknowledges(r):
		err = kerr.InvalidRequest
	default:
		err = f.b.shares.Open(ctx, f.member)
	}
	if err != nil {
		return nil, err
	}
	var add, forget []share.Key
	for _, t := range f.request.Topics {
		for _, p := range t.Partitions {
			add = append(add, share.Key{TopicID: t.TopicID, Partition: p.Partition})
		}
	}
	for _, t := range f.request.ForgottenTopicsData {
		for _, n := range t.Partitions {
			forget = append(forget, share.Key{TopicID: t.TopicID, Partition: n})
		}
	}
	return f.b.shares.Update(f.member, add, forget)
}

// result adds a partition to the response.
func (f *shareFetch) result(k share.Key) *kmsg.ShareFetchResponseTopicPartition {
	if f.results[k] == nil {
		f.results[k] = &kmsg.ShareFetchResponseTopicPartition{Partition: k.Partition, Records: []byte{}}
	}
	return f.results[k]
}

func (f *shareFetch) acknowledgeAll() {
	for _, t := range f.request.Topics {
		for _, p := range t.Partitions {
			k := share.Key{TopicID: t.TopicID, Partition: p.Partition}
			var all []share.Acknowledgement
			for _, a := range p.AcknowledgementBatches {
				all = append(all, share.Acknowledgement(a))
			}
			if all != nil {
				result := f.result(k)
				result.AcknowledgeErrorCode, result.AcknowledgeErrorMessage = f.acknowledge(k, all).codeAndMessage()
			} else if f.request.ShareSessionEpoch == share.OpenEpoch {
				f.result(k)
			}
		}
	}
}

// await acquires records, as soon as there are any.
func (f *shareFetch) await(ctx context.Context, conn *wire.Conn, keys []share.Key) {
	deadline := time.Now().Add(millis(f.request.MaxWaitMillis))
	appended := make(chan struct{}, 1)
	for _, k := range keys {
		if p, _ := f.partition(k); p != nil {
			p.addWaiter(appended)
			defer p.removeWaiter(appended)
		}
	}
	for {
		changed, polled := f.b.shares.Changed(f.member.Group), *f.b.polled.Load()
		complete, untilUnlocked := f.acquire(keys)
		wait := time.Until(deadline)
		if complete || wait <= 0 {
			return
		}
		if untilUnlocked > 0 {
			wait = min(wait, untilUnlocked)
		}
		conn.Flush()
		select {
		case <-appended:
		case <-changed:
		case <-polled:
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
		if conn.HasClosed() { // a delivery to a client that has gone would count
			return
		}
	}
}

// acquire makes one pass over the partitions. It reports whether the response need not wait, and when the next lock ends.
func (f *shareFetch) acquire(keys []share.Key) (complete bool, untilUnlocked time.Duration) {
	pass := share.Fetch{
		Member: f.member, Records: int(f.request.MaxRecords), Bytes: min(int(f.request.MaxBytes), f.b.fetchBytes), Exact: f.request.ShareAcquireMode == 1,
		Settings: share.Settings{LockDuration: f.settings.LockDuration, DeliveryLimit: f.settings.DeliveryLimit, MaxLocks: f.settings.MaxLocks},
	}
	complete = len(keys) == 0 || pass.Records <= 0 || pass.Bytes <= 0
	for _, k := range keys {
		p, err := f.partition(k)
		if err != nil {
			f.result(k).ErrorCode, complete = err.code, complete || err == errNotLeader
			continue
		}
		a, known := f.b.shares.Acquire(&pass, k, shareLog{p, &f.settings})
		if !known { // the coordinator has never assigned it
			f.result(k).ErrorCode = kerr.UnknownTopicOrPartition.Code
		} else if len(a.Ranges) > 0 {
			result := f.result(k)
			result.ErrorCode, result.Records, result.AcquiredRecords, complete = 0, a.Batches, a.Ranges, true
		}
	}
	return complete, pass.Wait
}
