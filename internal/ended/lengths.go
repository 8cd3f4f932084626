package ended

import (
	"cmp"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/text"
)

// DefaultDelay is the length of the fault delay in real time.
const DefaultDelay = 5 * time.Second

// The default lengths of a long outage.
const (
	VirtualOutage = 10 * time.Minute
	RealOutage    = 25 * time.Second
)

// shortCrash is how long a crashed broker is down by default.
const shortCrash = "500ms"

// Lengths say how long the faults of a sweep last.
type Lengths struct {
	Delay         time.Duration
	Outage        time.Duration // that the user has set, or 0
	DefaultOutage time.Duration
}

// OutageWithin returns the length of a long outage in real time that does not wait for the client. It leaves the program half of the time limit of its run.
func OutageWithin(timeout time.Duration) time.Duration {
	return min(RealOutage, timeout/2)
}

// CheckOutage returns an error if no fault can have the Outage of a user. name is the flag or the option.
func CheckOutage(name string, d time.Duration) error {
	if d < 0 || d > fault.MaxDelay {
		return fmt.Errorf("invalid %s %s: want more than 0, and at most %s", name, text.Duration(d), text.Duration(fault.MaxDelay))
	}
	return nil
}

func (l Lengths) longOutage() time.Duration { return cmp.Or(l.Outage, l.DefaultOutage) }

// down returns how long a broker stays down that crashes once.
func (l Lengths) down(w Workload) string {
	if l.Outage == 0 {
		return shortCrash
	}
	if w.Brokers <= 1 {
		return shortCrash
	}
	if w.Upstream { // a real cluster does not notice the crash, so no other broker would take over
		return shortCrash
	}
	return l.Outage.String()
}

// OutageIn returns how long the user's Outage may keep a program waiting in a cell.
func (l Lengths) OutageIn(c cell.Cell) time.Duration {
	crashesOnce := c.Fault == cell.Lose || c.Fault == cell.Crash && c.Position != cell.Each
	if crashesOnce || c.Fault == cell.LongOutage {
		return l.Outage
	}
	return 0
}
