// Package client writes records, and reads and changes groups and transactions, on behalf of a test, the page or a sweep.
//
// Its requests bypass the journal and the fault rules, so they do not change what a test sees.
package client

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Client makes the broker's own requests.
type Client struct {
	Backend   backend.Backend
	Positions *admin.Positions
	Lag       admin.LagFunc
	ReadBack  func(topic string, committed bool) *readback.Topic

	partitioner atomic.Uint32 // see SetPartitioner
}

// clientTimeout is how long With may take.
const clientTimeout = 5 * time.Second

// patientTimeout replaces clientTimeout in a context from Patient.
const patientTimeout = 30 * time.Second

type patientKey struct{}

// Patient returns a context for calls that nobody waits for at a page or in a test. A sweep keeps all processors busy.
func Patient(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, patientTimeout)
}

// With calls use with a client for the broker's own requests, such as reading the groups for the web page or writing
// records that a test needs. They bypass the journal and the fault rules, so they do not change what a test sees.
func (c *Client) With(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
	timeout, _ := ctx.Value(patientKey{}).(time.Duration)
	ctx, cancel := context.WithTimeout(ctx, max(timeout, clientTimeout))
	defer cancel()
	client, closeClient, err := c.Backend.OpenClient(options...)
	if err != nil {
		return err
	}
	defer closeClient()
	return use(ctx, client)
}
