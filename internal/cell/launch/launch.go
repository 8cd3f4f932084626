// Package launch turns a cell into the options of its broker, and counts what that broker has got, for every sweep.
package launch

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// Options returns the options that come before the user's, so that no other rule hides a request.
func Options(c cell.Cell) (options []kafkatest.Option) {
	if c.Rule != "" {
		options = append(options, kafkatest.Fault(c.Rule))
	}
	switch c.Fault {
	case cell.Fatal, cell.OnePartitionFatal, cell.LongOutage, cell.DeadLetter:
		// A client may skip the sequences of a batch that it has given up. Apache Kafka accepts a first batch that does not begin at 0.
		options = append(options, kafkatest.UnknownProducer("accept"))
	}
	return options
}
