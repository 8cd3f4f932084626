package kafkatest

import "context"

// This file keeps the methods of earlier versions. docs/upgrading.md lists them with their successors.

// Drain waits until all clients have closed their connections. It returns an error only if ctx ends.
//
// Deprecated: Use Broker.Finish.
func (b *Broker) Drain(ctx context.Context) error { return b.server.Wire.Drain(ctx) }

// CountWorkload starts to count what a producer sends. The function that it returns has the count so far.
//
// Deprecated: Use the option CountWorkload and Broker.Workload.
func (b *Broker) CountWorkload() (func() Workload, error) {
	b.server.Counter.Enable()
	return b.Workload, nil
}
