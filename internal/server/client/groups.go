package client

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Groups returns all groups with the positions of their members.
func (c *Client) Groups(ctx context.Context) (all []admin.Group, err error) {
	err = c.With(ctx, func(ctx context.Context, client *kgo.Client) error {
		all, err = admin.Groups(ctx, client, c.Lag)
		return err
	})
	c.Positions.AddTo(all)
	return all, err
}

// RemoveMembers removes members from a group; without members, all that are not static.
func (c *Client) RemoveMembers(ctx context.Context, group string, members ...string) error {
	if len(members) == 0 {
		c.Backend.RemovePendingMembers(group)
	}
	return c.With(ctx, func(ctx context.Context, client *kgo.Client) error {
		return admin.RemoveMembers(ctx, client, c.Backend.ServesMember, group, members...)
	})
}

// DeleteGroup deletes a group without members. It fails for a real cluster, whose groups may belong to others.
func (c *Client) DeleteGroup(ctx context.Context, group string) error {
	if _, err := c.Backend.Memory("deleting a group"); err != nil {
		return err
	}
	return c.With(ctx, func(ctx context.Context, client *kgo.Client) error { return admin.DeleteGroup(ctx, client, group) })
}

// Transactions returns the open transactions, with short producer ids.
func (c *Client) Transactions(ctx context.Context) (all []admin.Transaction, err error) {
	err = c.With(ctx, func(ctx context.Context, client *kgo.Client) error {
		all, err = admin.Transactions(ctx, client)
		return err
	})
	for i := range all {
		all[i].ProducerID = c.Backend.ProducerTag().Short(all[i].ProducerID)
	}
	return all, err
}

// AbortTransaction aborts the open transaction of a transactional id.
func (c *Client) AbortTransaction(ctx context.Context, transactionalID string) error {
	if c.Backend.ExpireTransaction(transactionalID) {
		return nil
	}
	return c.With(ctx, func(ctx context.Context, client *kgo.Client) error {
		return admin.AbortTransaction(ctx, client, c.Backend.ServesProducer, transactionalID)
	})
}

// Wait waits for a condition. It uses one client for all checks, because a connection to a real cluster takes long to open.
func (c *Client) Wait(ctx context.Context, condition func(*kgo.Client) admin.Condition) error {
	client, closeClient, err := c.Backend.OpenClient(kgo.MetadataMinAge(10 * time.Millisecond)) // topics may appear
	if err != nil {
		return err
	}
	defer closeClient()
	return admin.Wait(ctx, condition(client))
}
