// Package cell names the cases of a sweep, and finds the places in a program at which a fault can happen.
// It extends the package ended, which has the cells of a program that ends.
package cell

import "github.com/fencepostmq/fencepost/internal/ended"

// A Cell is one case of a sweep: one fault at one moment.
type Cell = ended.Cell

// A Workload counts what a program sends without faults.
type Workload = ended.Workload

// New returns the cell with the four parts of a name, and a fault rule.
func New(api, phase, fault, position, rule string) Cell {
	return ended.NewCell(api, phase, fault, position, rule)
}

// The phases and positions of cells.
const (
	Before = ended.Before
	After  = ended.After
	First  = ended.First
	Each   = ended.Each
)

// The faults that programs which end meet, too.
const (
	Disconnect   = ended.Disconnect
	Drop         = ended.Drop
	Retriable    = ended.Retriable
	Fatal        = ended.Fatal
	Delay        = ended.Delay
	Crash        = ended.Crash
	Lose         = ended.Lose
	Move         = ended.Move
	Outage       = ended.Outage
	OnePartition = ended.OnePartition
)

// The other faults that scripts or causes know by name.
const (
	Kill       = "kill"
	Pause      = "pause"
	Twice      = "twice"
	Garbage    = "garbage"
	DeadLetter = "dead-letter"
	Replay     = "replay"
	Deadlock   = "deadlock"
	KeyOrder   = "order"

	EmptyObject     = "empty-object"
	Unstorable      = "unstorable"
	SigtermInOutage = "sigterm-in-outage"
)

// BadRecords has the faults that add a record, with that record in words.
var BadRecords = map[string]string{
	"tombstone": "a record without a value", Garbage: "a record that cannot be read",
	EmptyObject: "an empty JSON object", Unstorable: "a record that cannot be stored",
}

// AcceptsUnknown is ended.AcceptsUnknown for all cells. The write of a dead letter fails with a fatal error, too.
func AcceptsUnknown(c Cell) bool { return c.Fault == DeadLetter || ended.AcceptsUnknown(c) }
