package kafkatest

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/server"
)

// Fault adds a fault rule, such as "disconnect after produce attempt=1 times=all". A rule such as
// "observe before offset_commit group=billing" only counts requests, see Broker.Fired.
func Fault(rule string) Option {
	return func(c *server.Config) error {
		r, err := fault.Parse(rule)
		if err != nil {
			return err
		}
		c.Rules = append(c.Rules, r)
		return nil
	}
}

// OnKill sets what the fault action kill does: kill ends the client at once. The request of the rule waits until it returns,
// and then gets no response. Without this option, a rule with that action is an error.
func OnKill(kill func()) Option {
	return func(c *server.Config) error { c.Kill = kill; return nil }
}

// OnPause sets what the fault action pause does: pause stops the client, returns, and lets the client continue after the
// duration. The request of the rule waits until it returns, and then goes on. Without this option, a rule with that action is an error.
func OnPause(pause func(time.Duration)) Option {
	return func(c *server.Config) error { c.Pause = pause; return nil }
}

// FaultStatus is a fault rule with its counters.
//
//	Rule                      // its method String returns the text, and IsObserver reports whether it only counts
//	Seen, Matched, Fired int  // requests of its API, those that match, and those that got the fault
//	NoEffect int              // how often it had no response to change
//	Held int                  // requests and responses that wait for Release
//	NearMiss string           // why it has not fired
//	Closest string            // the condition that was probably meant, such as topic=orders
type FaultStatus = fault.Status

// Fault adds a fault rule, see the option Fault.
func (b *Broker) Fault(rule string) error {
	r, err := fault.Parse(rule)
	if err != nil {
		return err
	}
	_, err = b.server.Faults.Add(r)
	return err
}

// RemoveFault removes a fault rule, given by its name or its text.
func (b *Broker) RemoveFault(rule string) error { return b.server.Faults.Remove(rule) }

// ClearFaults removes all fault rules.
func (b *Broker) ClearFaults() { b.server.Faults.Clear() }

// Faults returns all fault rules with their counters.
func (b *Broker) Faults() []FaultStatus { return b.server.Faults.Status() }

// Fired returns how often a fault rule has fired. The rule is given by its name or its text; ""
// counts all rules but those with the action observe. Fired returns an error if there is no such rule.
func (b *Broker) Fired(rule string) (int, error) { return b.server.Faults.Fired(rule) }

// WaitFired waits until a fault rule has fired n times since it was added or reset, see Fired. It returns an
// error if there is no such rule, if the rule cannot fire n times, or if ctx ends first. The error says why.
func (b *Broker) WaitFired(ctx context.Context, rule string, n int) error {
	return b.server.Faults.WaitFired(ctx, rule, n)
}

// Release lets the requests and responses continue that wait because of a fault rule with the action
// hold, or ends the lag of a rule with the action lag. The rule is given by its name or its text.
// Release returns an error if nothing waits or lags.
func (b *Broker) Release(rule string) error { return b.server.Faults.Release(rule) }

// Unfired returns the fault rules that never fired, without those of RunSuite and those with the action observe.
func (b *Broker) Unfired() []FaultStatus { return b.server.Faults.Unfired() }
