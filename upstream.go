package fencepost

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/realcluster"
)

// Upstream passes all requests on to a real Kafka cluster instead of brokers in memory. addresses are those of some
// of its brokers, HOST:PORT,HOST:PORT. Clients connect to this process, which has a port for each broker.
//
// The files, at most one, are properties of a client that say how to connect, with fencepost's own credentials. See
// docs/gateway.md. Without addresses, those of the file apply.
func Upstream(addresses string, files ...string) Option {
	return func(c *server.Config) error {
		if len(files) > 1 {
			return fmt.Errorf("invalid number of properties files %d: want one, or none", len(files))
		}
		u, err := upstream.Read(strings.Join(files, ""), addresses)
		c.Upstream = realcluster.At(u)
		return err
	}
}
