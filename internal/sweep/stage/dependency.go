package stage

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/lists"
)

// A Dependency is a server that the program calls: the broker, or another one behind a proxy.
type Dependency interface {
	// Name is that of Point.Dependency.
	Name() string
	// Env and Placeholders tell an instance where the server is. Instance 0 stands for the other commands.
	Env(instance int) []string
	Placeholders(instance int) map[string]string
	Arm(Point, Action) (Trap, error)
	// Fired returns how many faults have happened.
	Fired() int
	Close() error
}

// A Point is a moment at a dependency.
type Point struct {
	Dependency string // "" for the broker
	Phase      string // before or after

	Requests string           // at the broker: the API and the conditions of a fault rule
	Of       lists.Position   `json:",omitempty"` // at the broker: the input record that the request has or commits; none for any
	Call     dependency.Point // at another dependency

	OfSecond       bool `json:",omitempty"` // at the broker: the request is one of the second instance
	SeveralBatches bool `json:",omitempty"` // at the broker: it is a Produce to several partitions
}

// Rule returns the fault rule for a point of the broker, and "" for any other.
func (p Point) Rule(a Action) string {
	if p.Requests == "" {
		return ""
	}
	return fmt.Sprintf("%s %s %s", a, p.Phase, p.Requests)
}

// An Action is what happens at a point. The broker takes each action of a fault rule, and a proxy each dependency.Action.
type Action string

// Every dependency takes these actions.
const (
	Hold     Action = "hold"             // the call waits for Trap.Release
	Withhold Action = "hold, disconnect" // the call waits for Trap.Drop; the broker drops it after Trap.Release, too
)

// Outage is an action of a proxy: the call fails, and so does each later one of its shape until Trap.Release.
const Outage Action = "outage"

// A Trap waits for the program at a point.
type Trap interface {
	// Sprung is closed when the program has come to the point.
	Sprung() <-chan struct{}
	// Fired returns how often the program has come to the point.
	Fired() int
	// Release and Drop disarm the trap. A call that waits goes on after Release, and fails after Drop.
	Release()
	Drop()
}
