package simulation

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkAppend returns why the broker should not have appended a batch, or "" if it was right.
func (t *truth) checkAppend(d *delivery, l *link) string {
	switch {
	case l.crashed:
		return "its broker had crashed"
	case l.Node != t.leaders[d.Partition].Leader:
		return "its broker did not lead"
	case d.acks == -1 && len(t.leaders[d.Partition].ISR) < min(t.minInSync, len(t.leaders[d.Partition].Replicas)):
		return "too few replicas were in sync"
	case d.by == simtest.NoProducerID:
		return ""
	}
	for _, other := range d.Records[0].deliveries {
		if other != d && other.appended && other.by == d.by && other.Partition == d.Partition && other.Sequence == d.Sequence {
			return "it was a retry"
		}
	}
	return ""
}

// watchCluster reports responses with wrong brokers, leaders or coordinators, and lost transactions or committed offsets.
func (w *world) watchCluster(next wire.Handler) wire.Handler {
	return wire.HandlerFunc(func(ctx context.Context, req *wire.Request) wire.Reply {
		reply := next.Handle(ctx, req)
		if req.Mode == wire.Internal {
			return reply
		}
		for _, broken := range []string{w.checkCoordinator(req, reply.Result), w.checkBrokers(req, reply.Result), w.truth.checkState(req, reply.Result)} {
			if broken != "" {
				w.problem("wrong response", "%T of broker %d after %v: %s", req.Body, req.Node(), time.Since(w.Began), broken)
			}
		}
		return reply
	})
}

// checkCoordinator checks that a broker served a request only if it had not crashed and is the coordinator.
func (w *world) checkCoordinator(req *wire.Request, resp kmsg.Response) string {
	r, ok := coordinates(req.Body)
	if code, _ := simtest.ErrorCode(resp, 0); !ok || code != 0 {
		return ""
	}
	coordinator := simtest.Ask(w.Broker, r.Request()).(*kmsg.FindCoordinatorResponse).NodeID
	if l := w.truth.links[req.Conn.Port]; l.crashed || l.Node != coordinator {
		return fmt.Sprintf("served (crashed: %v), but broker %d %s %s", l.crashed, coordinator, r.Kind, r.Key)
	}
	return ""
}

// checkBrokers checks which brokers and leaders a response names, and their addresses.
func (w *world) checkBrokers(req *wire.Request, resp kmsg.Response) string {
	var named, want []wire.AdvertisedAddr
	name := func(id int32, host string, port int32) {
		named = append(named, wire.AdvertisedAddr{Node: id, Host: host, Port: port})
	}
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		for _, b := range r.Brokers {
			name(b.NodeID, b.Host, b.Port)
		}
		for _, id := range w.truth.alive.IDs() {
			want = append(want, req.Conn.AddressOf(id))
		}
		if p := r.Topics[0].Partitions; !reflect.DeepEqual(p, w.truth.leaders) {
			return fmt.Sprintf("the partitions are %+v, want %+v", p, w.truth.leaders)
		}
	case *kmsg.ProduceResponse: // KIP-951
		for _, b := range r.Brokers {
			name(b.NodeID, b.Host, b.Port)
		}
		for _, id := range cluster.FirstBrokers(w.Brokers()).IDs() {
			if slices.ContainsFunc(r.Topics[0].Partitions, func(p partitionResponse) bool {
				return p.ErrorCode == kerr.NotLeaderForPartition.Code && w.truth.leaders[p.Partition].Leader == id
			}) {
				want = append(want, req.Conn.AddressOf(id))
			}
		}
	case *kmsg.FindCoordinatorResponse:
		if r.ErrorCode == 0 && !w.truth.alive.Has(r.NodeID) {
			return fmt.Sprintf("broker %d is down", r.NodeID)
		}
	}
	if !slices.Equal(named, want) {
		return fmt.Sprintf("it has the brokers %v, want %v", named, want)
	}
	return ""
}

// checkState checks that open transactions and committed offsets outlast crashes and moves.
func (t *truth) checkState(req *wire.Request, resp kmsg.Response) string {
	code, _ := simtest.ErrorCode(resp, 0)
	switch r := req.Body.(type) {
	case *kmsg.TxnOffsetCommitRequest:
		if code == 0 {
			t.uncommitted[r.TransactionalID] = groupOffset{r.Group, r.Topics[0].Partitions[0].Offset}
		}
	case *kmsg.OffsetCommitRequest:
		if code == 0 {
			t.committed[r.Group] = r.Topics[0].Partitions[0].Offset
		}
	case *kmsg.OffsetFetchRequest:
		got, want := resp.(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset, t.committed[r.Group]
		if code == 0 && max(got, 0) != want {
			return fmt.Sprintf("the committed offset is %d, want %d", got, want)
		}
	case *kmsg.EndTxnRequest:
		if x := t.open[r.TransactionalID]; x != nil && x.attempt == t.in(req)[0].txnAttempt && !x.attempt.mayTimeOut && code != 0 && code != kerr.NotCoordinator.Code {
			return fmt.Sprintf("%s, but the transaction is open", simtest.CodeName(code))
		}
	}
	return ""
}

// A groupOffset is an offset that a group commits.
type groupOffset struct {
	group  string
	offset int64
}

// coordinates returns the role that a broker needs for a request.
func coordinates(req kmsg.Request) (r simtest.Role, ok bool) {
	switch req := req.(type) {
	case *kmsg.InitProducerIDRequest:
		if req.TransactionalID != nil {
			return simtest.Role{Kind: simtest.CoordinatesTxn, Key: *req.TransactionalID}, true
		}
	case *kmsg.AddPartitionsToTxnRequest:
		return simtest.Role{Kind: simtest.CoordinatesTxn, Key: req.TransactionalID}, true
	case *kmsg.EndTxnRequest:
		return simtest.Role{Kind: simtest.CoordinatesTxn, Key: req.TransactionalID}, true
	case *kmsg.TxnOffsetCommitRequest:
		return simtest.Role{Kind: simtest.CoordinatesGroup, Key: req.Group}, true
	case *kmsg.OffsetFetchRequest:
		return simtest.Role{Kind: simtest.CoordinatesGroup, Key: req.Group}, true
	case *kmsg.JoinGroupRequest:
		return simtest.Role{Kind: simtest.CoordinatesGroup, Key: req.Group}, true
	case *kmsg.SyncGroupRequest:
		return simtest.Role{Kind: simtest.CoordinatesGroup, Key: req.Group}, true
	case *kmsg.HeartbeatRequest:
		return simtest.Role{Kind: simtest.CoordinatesGroup, Key: req.Group}, true
	}
	return r, false
}
