// Package api tests the Go API from end to end, with franz-go as the client: brokers in memory, and a gateway in front of them.
package api

import (
	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
)

// upstreamWith is the option Upstream with a configuration that no file can have.
func upstreamWith(u *upstream.Config) fencepost.Option { return setUpstream(fencepost.Option(nil), u) }

// setUpstream takes the private parameter type of an option from an example.
func setUpstream[C interface{ SetUpstream(*upstream.Config) }](_ func(C) error, u *upstream.Config) func(C) error {
	return func(c C) error { c.SetUpstream(u); return nil }
}
