package cause

// phrases say what a process does wrong. Each follows the name of the process, and must be true of every cause with its mistake.
var phrases = map[Mistake]string{
	CommitsEarly:        "commits offsets before the work is stored",
	CommitsPastFailure:  "goes on after a failed call or write",
	CommitsAtShutdown:   "commits a failed record when it shuts down",
	CommitsRetryEarly:   "commits in a retry topic before the retry is done",
	CommitsOneShort:     "commits one offset too low",
	BeginsLate:          "begins to read after records that it has not handled",
	MarksBeforeWork:     "takes unfinished work for done",
	RepeatsWork:         "repeats work that is not idempotent",
	RetriesWork:         "retries work that is not idempotent, without a crash",
	RepeatsFinishedWork: "repeats finished work after a failure, without a crash",
	FetchesUnstable:     "reads its offsets while a transaction is still committing them",
	ResetsPosition:      "takes a failed OffsetFetch for a group without offsets",
	RepeatsFetch:        "gets records twice from its client after a leader has changed",
	Overwrites:          "overwrites newer work after a pause",
	RetriesLate:         "retries a record after a newer one",
	DropsBatch:          "drops good records together with a bad one",
	DropsPoll:           "drops the rest of a poll after a failure",
	DropsFetch:          "drops the records of a poll that has an error",
	DropsDeadLetter:     "goes on when a dead letter is not stored",
	IgnoresFencing:      "does not seek back when its producer is fenced",
	RejectsRecord:       "rejects a record after a failure",
	ReadsAborted:        "reads aborted transactions",
	ForgetsState:        "keeps state only in memory",
	ForgetsIDs:          "keeps the ids of handled events only in memory",
	KeepsCache:          "keeps a cache through a rebalance",
	GoesOnWrongly:       "works out another value after a failure",
	SharesKey:           "handles the records of one key at the same time",
	NeedsOrder:          "depends on which partition it reads first",
	KeepsPosition:       "goes on from an old position instead of the committed offset",
	StaysOut:            "does not join its group again",
	DropsCommit:         "leaves finished work uncommitted",
	ExpiresOffsets:      "commits offsets that expire",

	WeakAcks:     "does not wait until all replicas have a record",
	Resends:      "sends a record again that the broker has stored",
	Reorders:     "lets later records overtake a failed one",
	RelayDrops:   "does not make up for a send that has not worked",
	RelayPasses:  "passes over rows that are committed late",
	SharesOutbox: "does the same work in two instances",

	RespondsEarly:    "responds before the work is stored",
	WritesApart:      "stores its work and sends its event without an outbox",
	LacksTransaction: "writes the rows of a request in several transactions",
	WeakKey:          "does not handle a repeated request exactly once",
	LosesUpdate:      "acts on a value that another request has changed",
	WipesTables:      "wipes its tables at a start",
}

// Phrase returns the mistake in a few words, such as "commits one offset too low". It is "" if the cause is unknown.
func (m Mistake) Phrase() string { return phrases[m] }
