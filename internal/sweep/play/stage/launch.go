package stage

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// Start starts the broker of one run of SweepCommand. The options override the defaults of the run, and their fault rules come after
// that of the cell. See Options for http.
func (l Launch) Start(http func(address string) kafkatest.Option, options ...kafkatest.Option) (*kafkatest.Broker, error) {
	inSweep := func(c *server.Config) error { c.InSweep = true; return nil }
	return kafkatest.Run(slices.Concat(l.Options(http), options, []kafkatest.Option{listenForInstances(l.Listen), inSweep})...)
}

// listenForInstances gives each instance a listener. It leaves a single instance the listeners that the user has asked for.
func listenForInstances(addresses []string) kafkatest.Option {
	return func(c *server.Config) error {
		if len(c.Listen) > 0 && len(addresses) == 1 {
			return nil
		}
		c.Listen = nil
		for _, address := range addresses {
			if err := kafkatest.Listen(address)(c); err != nil {
				return err
			}
		}
		return nil
	}
}
