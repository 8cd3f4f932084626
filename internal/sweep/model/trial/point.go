package trial

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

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
	Hold     Action = "hold"             // the call waits for stage.Trap.Release
	Withhold Action = "hold, disconnect" // the call waits for Trap.Drop; the broker drops it after Trap.Release, too
)
