package sweep

import (
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file lets the command start the broker of a run with the function that the Go API uses. That function is in the root package,
// which must not export it, because a stage.Launch is not public API.

// DefaultSeed is the seed of a sweep. It is fixed, so that two sweeps give the same result.
const DefaultSeed = 42

// A brokerStarter starts a broker. O is fencepost.Option, which this package cannot import.
type brokerStarter[O any] func(stage.Launch, ...O) (play.Broker, error)

var startBroker any // a brokerStarter

// RegisterBroker sets the function of StartBroker. The root package calls it when it is initialized.
func RegisterBroker[O any](start func(stage.Launch, ...O) (play.Broker, error)) {
	startBroker = brokerStarter[O](start)
}

// StartBroker starts the broker of one run with further options. It returns a *fencepost.Broker.
func StartBroker[O any](l stage.Launch, options ...O) (play.Broker, error) {
	return startBroker.(brokerStarter[O])(l, options...)
}
