package sweep

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// DefaultSeed is the seed of a sweep. It is fixed, so that two sweeps give the same result.
const DefaultSeed = 42

// BrokerOptions has functions of the root package, which this package cannot import. O is fencepost.Option.
// It lets the command and the Go API configure the broker of a run alike, although a stage.Launch is not public API.
type BrokerOptions[O any] struct {
	CountWorkload   func() O
	OnKill          func(func()) O
	OnPause         func(func(time.Duration)) O
	HTTP            func(address string) O
	UnknownProducer func(policy string) O
	Fault           func(rule string) O
}

// For returns the options of one run, apart from its listeners. The user's options come after them, and override them.
func (o BrokerOptions[O]) For(l stage.Launch) []O {
	options := []O{o.CountWorkload(), o.OnKill(l.Kill), o.OnPause(l.Pause), o.HTTP("127.0.0.1:0")}
	if l.AcceptsUnknown {
		options = append(options, o.UnknownProducer("accept"))
	}
	if l.Rule != "" {
		options = append(options, o.Fault(l.Rule))
	}
	return options
}
