// Package api tests the Go API from end to end, with franz-go as the client: brokers in memory, and a gateway in front of them.
package api

import (
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/realcluster"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// upstreamWith is the option Upstream with a configuration that no file can have.
func upstreamWith(u *upstream.Config) kafkatest.Option {
	return func(c *server.Config) error { c.Upstream = realcluster.At(u); return nil }
}
