package stage

import "github.com/fencepostmq/fencepost/internal/sweep/model/trial"

// A Dependency is a server that the program calls: the broker, or another one behind a proxy.
type Dependency interface {
	// Name is that of trial.Point.Dependency.
	Name() string
	// Env and Placeholders tell an instance where the server is. Instance 0 stands for the other commands.
	Env(instance int) []string
	Placeholders(instance int) map[string]string
	Arm(trial.Point, trial.Action) (Trap, error)
	// Fired returns how many faults have happened.
	Fired() int
	Close() error
}

// Outage is an action of a proxy: the call fails, and so does each later one of its shape until Trap.Release.
const Outage trial.Action = "outage"

// A Trap waits for the program at a point.
type Trap interface {
	// Triggered is closed when the program has come to the point.
	Triggered() <-chan struct{}
	// Fired returns how often the program has come to the point.
	Fired() int
	// Release and Drop disarm the trap. A call that waits goes on after Release, and fails after Drop.
	Release()
	Drop()
}
