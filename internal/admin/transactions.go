package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Transaction is an open transaction.
type Transaction struct {
	ID         string             `json:"transactional_id"`
	ProducerID int64              `json:"producer_id"`
	Epoch      int16              `json:"epoch"`
	Started    time.Time          `json:"started"`
	Deadline   time.Time          `json:"deadline"`   // the coordinator aborts it then
	Partitions map[string][]int32 `json:"partitions"` // by topic; offsets of groups count as __consumer_offsets
}

// openStates are the states of a transaction whose markers are not all written.
var openStates = []string{"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"}

// markerPoll is how often AbortTransaction asks a real cluster whether it has written the markers.
const markerPoll = 20 * time.Millisecond

// Transactions returns the open transactions, sorted by id.
func Transactions(ctx context.Context, client *kgo.Client) ([]Transaction, error) {
	admin := kadm.NewClient(client)
	listed, err := admin.ListTransactions(ctx, nil, openStates)
	if err != nil || len(listed) == 0 {
		return nil, err
	}
	return describeOpen(ctx, admin, listed.TransactionalIDs()...)
}

func describeOpen(ctx context.Context, admin *kadm.Client, ids ...string) (all []Transaction, err error) {
	described, err := admin.DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil, err
	}
	for _, d := range described.Sorted() {
		if d.Err != nil && !errors.Is(d.Err, kerr.TransactionalIDNotFound) {
			return nil, fmt.Errorf("transaction %q: %w", d.TxnID, d.Err)
		}
		if !slices.Contains(openStates, d.State) {
			continue
		}
		t := Transaction{
			ID: d.TxnID, ProducerID: d.ProducerID, Epoch: d.ProducerEpoch, Partitions: map[string][]int32{},
			Started: time.UnixMilli(d.StartTimestamp), Deadline: time.UnixMilli(d.StartTimestamp + int64(d.TimeoutMillis)),
		}
		for topic, partitions := range d.Topics {
			t.Partitions[topic] = slices.Sorted(maps.Keys(partitions))
		}
		all = append(all, t)
	}
	return all, nil
}

// AbortTransaction aborts the open transaction of a transactional id, and returns when it has ended. isServed has to accept its producer.
//
// It sends InitProducerId with the transaction's own producer id and epoch. Without them, it would also fence a
// program that has started again in the meantime.
func AbortTransaction(ctx context.Context, client *kgo.Client, isServed func(id string, producerID int64, epoch int16) bool, id string) error {
	admin := kadm.NewClient(client)
	open, err := describeOpen(ctx, admin, id)
	if err != nil {
		return err
	}
	if len(open) == 0 {
		return notFound("the transactional id %q has no open transaction", id)
	}
	t := open[0]
	if !isServed(id, t.ProducerID, t.Epoch) {
		return notFound("the producer with the transactional id %q is no client of this gateway", id)
	}
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = &id, t.ProducerID, t.Epoch
	req.TransactionTimeoutMillis = int32(t.Deadline.Sub(t.Started).Milliseconds())
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if resp.ErrorCode != kerr.ConcurrentTransactions.Code { // with this one, Kafka has begun to abort
		if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
			return fmt.Errorf("transaction %q: %w", id, err)
		}
	}
	for {
		if open, err = describeOpen(ctx, admin, id); err != nil || len(open) == 0 || !open[0].Started.Equal(t.Started) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(markerPoll):
		}
	}
}
