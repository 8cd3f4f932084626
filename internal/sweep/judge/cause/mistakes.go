package cause

// A Mistake is a kind of mistake that has one cure. The problems of one process with the same mistake are one finding, unless they are in different handlers.
type Mistake string

// The mistakes of a consumer.
const (
	CommitsEarly        Mistake = "commits-early"
	CommitsPastFailure  Mistake = "commits-past-failure"
	CommitsAtShutdown   Mistake = "commits-at-shutdown"
	CommitsRetryEarly   Mistake = "commits-retry-early"
	CommitsOneShort     Mistake = "commits-one-short"
	KeepsPosition       Mistake = "keeps-position"
	StaysOut            Mistake = "stays-out"
	DropsCommit         Mistake = "drops-commit"
	ExpiresOffsets      Mistake = "expires-offsets"
	BeginsLate          Mistake = "begins-late"
	MarksBeforeWork     Mistake = "marks-before-work"
	RepeatsWork         Mistake = "repeats-work"
	RetriesWork         Mistake = "retries-work"
	RepeatsFinishedWork Mistake = "repeats-finished-work"
	FetchesUnstable     Mistake = "fetches-unstable"
	ResetsPosition      Mistake = "resets-position"
	RepeatsFetch        Mistake = "repeats-fetch"
	Overwrites          Mistake = "overwrites"
	RetriesLate         Mistake = "retries-late"
	DropsBatch          Mistake = "drops-batch"
	DropsPoll           Mistake = "drops-poll"
	DropsFetch          Mistake = "drops-fetch"
	DropsDeadLetter     Mistake = "drops-dead-letter"
	IgnoresFencing      Mistake = "ignores-fencing"
	RejectsRecord       Mistake = "rejects-record"
	ReadsAborted        Mistake = "reads-aborted"
	ForgetsState        Mistake = "forgets-state"
	ForgetsIDs          Mistake = "forgets-ids"
	KeepsCache          Mistake = "keeps-cache"
	GoesOnWrongly       Mistake = "goes-on-wrongly"
	NeedsOrder          Mistake = "needs-order"
	SharesKey           Mistake = "shares-key"
)

// The mistakes of a producer or a relay.
const (
	WeakAcks     Mistake = "weak-acks"
	Resends      Mistake = "resends"
	Reorders     Mistake = "reorders"
	RelayDrops   Mistake = "relay-drops"
	RelayPasses  Mistake = "relay-passes"
	SharesOutbox Mistake = "shares-outbox"
)

// The mistakes of an API, and of any process with a database.
const (
	RespondsEarly    Mistake = "responds-early"
	WritesApart      Mistake = "writes-apart"
	LacksTransaction Mistake = "lacks-transaction"
	WeakKey          Mistake = "weak-key"
	LosesUpdate      Mistake = "loses-update"
	WipesTables      Mistake = "wipes-tables"
)

// IsOfHandler reports whether each handler can make a mistake on its own. The others are in the loop or in the settings that handlers share.
func (m Mistake) IsOfHandler() bool {
	switch m {
	case "", CommitsPastFailure, MarksBeforeWork, RepeatsWork, RetriesWork, GoesOnWrongly, RespondsEarly, WritesApart, LacksTransaction:
		return true
	}
	return false
}

// NeedsItsFault reports whether a mistake is seen in the client's requests after one particular fault. No other step of the run can cause it.
func (m Mistake) NeedsItsFault() bool { return m == ResetsPosition || m == RepeatsFetch }

// A Reach says how much of its mistake an advice cures. A finding has the advice that reaches furthest.
type Reach int8

// The reaches.
const (
	WithFact    Reach = iota - 2 // it begins with an error that the program has got
	AlsoInPools                  // where records do not finish in order
	Everywhere
	InTopics    // and in no store
	AtThisFault // only
	AtShutdown  // only, during this fault
	UnlessLate  // nothing, if the consumer begins at the end, which looks the same once it has fetched all input
)
