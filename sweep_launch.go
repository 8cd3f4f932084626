package fencepost

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// startRun starts the broker of one run of SweepCommand. The options override the defaults of the run.
// Their fault rules come after that of the cell.
func startRun(l stage.Launch, options ...Option) (play.Broker, error) {
	b, err := Run(slices.Concat(l.Options(HTTP), options, []Option{listenForInstances(l.Listen)})...)
	if err != nil {
		return nil, err
	}
	return b, nil
}

// listenForInstances gives each instance a listener. It leaves a single instance the listeners that the user has asked for.
func listenForInstances(addresses []string) Option {
	return func(c *server.Config) error {
		if len(c.Listen) > 0 && len(addresses) == 1 {
			return nil
		}
		c.Listen = nil
		for _, address := range addresses {
			if err := Listen(address)(c); err != nil {
				return err
			}
		}
		return nil
	}
}
