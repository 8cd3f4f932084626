package verdict

// A DoubtKind is a kind of doubt.
type DoubtKind string

// The kinds of doubts.
const (
	// DoubtEqual records equal an earlier one, after a fault or a replay, or from another connection.
	DoubtEqual DoubtKind = "equal_records"
	// DoubtReplaced records failed, and an equal one was stored later, or after a replay one with their key.
	DoubtReplaced DoubtKind = "replaced"
	// DoubtAborted records were aborted after an error, and no equal ones were committed later.
	DoubtAborted DoubtKind = "aborted"
	// DoubtWaited records waited for long while their client wrote others.
	DoubtWaited DoubtKind = "waited"
	// DoubtUnheard records are stored, and their client may have given up before it learned that.
	DoubtUnheard DoubtKind = "unheard"
	// DoubtReadAgain records were sent to a consumer group twice.
	DoubtReadAgain DoubtKind = "read_again"
	// DoubtPassed records were never sent to a consumer group that went past them, maybe on purpose.
	DoubtPassed DoubtKind = "passed"
	// DoubtUnacknowledged means that a client with acks=0 may have written records that left no trace.
	DoubtUnacknowledged DoubtKind = "acks_0"
)

// A Doubt is a question that the facts leave open. It fails a verdict only with Query.Strict.
type Doubt struct {
	Kind      DoubtKind `json:"kind"`
	Records   int       `json:"records"`
	Text      string    `json:"text"`       // what would make "exactly once" untrue
	DecidedBy string    `json:"decided_by"` // what would answer the question, such as --identity
}

// A Group is what one consumer group did with one topic.
type Group struct {
	Name     string `json:"group"`
	Topic    string `json:"topic"`
	Consumed int    `json:"consumed"` // records that it was sent, each counted once
	// ReadAgain is the number of records that it was sent more than once, and Why the reason.
	ReadAgain int    `json:"read_again"`
	Why       string `json:"why,omitempty"`
	Skipped   int    `json:"skipped"` // records that it went past and was never sent
	Lag       int    `json:"lag"`     // records after its committed offsets
}
