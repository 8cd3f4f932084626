package kafkatest

import (
	"errors"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/datadir"
	"github.com/fencepostmq/fencepost/internal/server"
)

// DataDir keeps the topics, records and offsets in a folder, such as t.TempDir(), as the flag --data does. A later broker with the
// same folder goes on from there. If the folder cannot be written or is deleted, all brokers crash, and Close returns the reason.
// The data outlives a killed process, but not a loss of power. The members of groups are not kept.
func DataDir(path string) Option {
	return func(c *server.Config) error {
		if path == "" {
			return errors.New("invalid DataDir: the name of the folder is empty")
		}
		c.OpenStore = func(s *server.Server) (broker.Store, error) { return datadir.Open(path, s.FailData) }
		return nil
	}
}
