package fencepost

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Transaction is an open transaction.
type Transaction = admin.Transaction

// Transactions returns the open transactions, sorted by transactional id.
func (b *Broker) Transactions(ctx context.Context) (all []Transaction, err error) {
	err = b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		all, err = admin.Transactions(ctx, client)
		return err
	})
	return all, err
}

// AbortTransaction aborts the open transaction of a transactional id, as if it had timed out. Its producer
// cannot commit it any more. It returns an error if there is no such transaction.
func (b *Broker) AbortTransaction(ctx context.Context, transactionalID string) error {
	if m, ok := b.broker.(*broker.Broker); ok && m.ExpireTransaction(transactionalID) {
		return nil
	}
	return b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		return admin.AbortTransaction(ctx, client, transactionalID)
	})
}
