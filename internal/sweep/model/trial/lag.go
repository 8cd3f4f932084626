package trial

// A Lag is two requests about one entity. A cell delays the event of the first, so that the event of the second can overtake it.
// The zero value is no lag.
type Lag struct {
	First, Second      int
	Topic, SecondTopic string // of their events
	Label              string // of the first request
	Instance           int    // the relay that sends both events, or else the consumer that reads both

	// OfPartition says that the events have one topic and different keys or none, so that only the partition of the first falls behind.
	OfPartition bool `json:",omitempty"`
	// IsByChance says that their keys do not decide whether they get different partitions in a run.
	IsByChance bool  `json:",omitempty"`
	Partition  int32 `json:",omitempty"` // of the first event; only a recording has it
}

// IsAtRelay reports whether both events have one topic and key, so that only their relay can change their order.
func (l Lag) IsAtRelay() bool { return l.Topic == l.SecondTopic && !l.OfPartition }

// Spans reports whether a request is one of the two, or between them.
func (l Lag) Spans(request int) bool {
	return l != Lag{} && l.First <= request && request <= l.Second
}

// LagTried is the entry of these cells in the lists of what was tried, and what was not.
const LagTried = "an event that is overtaken"
