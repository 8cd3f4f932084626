// Package orders is the code of a user who ships an older franz-go.
package orders

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Send writes one order.
func Send(ctx context.Context, options ...kgo.Opt) error {
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("o-1")}).FirstErr()
}
