package cell

// The faults that every kind of program meets.
const (
	Disconnect = "disconnect"
	Drop       = "drop"
	Retriable  = "retriable"
	Fatal      = "fatal"
	Delay      = "delay"
	Crash      = "crash"
	Lose       = "lose"
	Move       = "move"
	Outage     = "outage"
	Metadata   = "metadata"

	OnePartition = "one-partition"
)

// The combined faults of a program that ends.
const (
	// LongOutage lasts until the client gives up. It finds a loop around the client, and a timeout that is only logged.
	LongOutage = "long-outage"
	// OnePartitionFatal finds a program that takes the result of one partition for that of the whole request.
	OnePartitionFatal = "one-partition-fatal"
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
	Resent     = "resent"

	EmptyObject     = "empty-object"
	Unstorable      = "unstorable"
	HugeNumbers     = "huge-numbers"
	Lag             = "lag"
	SigtermInOutage = "sigterm-in-outage"
)

// BadRecords has the faults that add a record, with that record in words.
var BadRecords = map[string]string{
	"tombstone": "a record without a value", Garbage: "a record that cannot be read",
	EmptyObject: "an empty JSON object", Unstorable: "a record that cannot be stored", HugeNumbers: "a record with huge numbers",
}
