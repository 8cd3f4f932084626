package verdict

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A State reports whether every record was written exactly
// once.
type State string

const (
	// ExactlyOnce means that every record that arrived is stored once and that its
	// producer knows.
	ExactlyOnce State = "exactly_once"
	// Pending means that nothing is wrong yet, and that a client may still send a
	// record. This is so before the first batch, too.
	Pending State = "pending"
	// AtLeastOnce means that there are findings or equal records, and that PromiseAtLeastOnce allows them all. It
	// occurs only with that promise.
	AtLeastOnce State = "at_least_once"
	// Undecided means that a doubt or a probable duplicate may break the promise, and that the run has no proof.
	Undecided State = "undecided"
	// NotExactlyOnce means that there are findings that break the promise.
	NotExactlyOnce State = "not_exactly_once"
)

// A Kind is a kind of finding.
type Kind string

// The kinds of findings, the worst first.
const (
	// FalselyAcknowledged records were reported as stored and are not: other
	// records are stored under their sequence numbers. No client notices.
	FalselyAcknowledged Kind = check.FalselyAcknowledged
	// Missing records arrived, were not stored, and were not sent again.
	Missing Kind = check.Missing
	// Skipped records were never sent to a consumer group that committed past them.
	Skipped Kind = check.Skipped
	// Duplicated records are stored more than once.
	Duplicated Kind = check.Duplicated
	// ProbablyDuplicated records are stored next to an equal record with another
	// timestamp. The client may have sent one record again or written two.
	ProbablyDuplicated Kind = check.ProbablyDuplicated
	// CommittedTwice records are in two committed transactions, because the
	// response to the first commit did not reach the client.
	CommittedTwice Kind = check.CommittedTwice
	// NeverCommitted records are in a transaction that is still open.
	NeverCommitted Kind = check.NeverCommitted
	// Unconfirmed records are stored, and the client does not know.
	// That breaks "exactly once", because the program takes the send for failed and may repeat it.
	Unconfirmed Kind = check.Unconfirmed
	// CommitUnconfirmed records are committed, and the client does not know.
	CommitUnconfirmed Kind = check.CommitUnconfirmed
	// WrongCount means that the topic has more or fewer records than expected.
	WrongCount Kind = check.WrongCount
	// Reordered records are after records that the client sent later. This is a
	// finding only if the order was asked for, otherwise a note.
	Reordered Kind = check.Reordered
)

// Kinds lists the kinds of findings, the worst first.
var Kinds = []Kind{
	FalselyAcknowledged, Missing, Skipped, Duplicated, ProbablyDuplicated, CommittedTwice,
	NeverCommitted, Unconfirmed, CommitUnconfirmed, WrongCount, Reordered,
}

func (k Kind) duplicates() bool {
	return k == Duplicated || k == ProbablyDuplicated || k == CommittedTwice
}

// A Report is the verdict on all topics that were asked for.
type Report struct {
	Seed  uint64 `json:"seed"`  // of the fault rules
	State State  `json:"state"` // the worst of all topics
	// Topics is sorted by name. A deleted topic comes before one that was created
	// again under its name.
	Topics []Topic `json:"topics"`
	// Groups has an entry for each consumer group and topic that it read, sorted by their names.
	Groups []Group `json:"groups,omitempty"`
	// Ignored lists the topics with batches that were not judged, see Query.Ignore.
	Ignored []string `json:"ignored,omitempty"`
	// Cluster counts what happened to the brokers.
	Cluster ClusterCounts `json:"cluster,omitzero"`
	// Notes has what is worth knowing about the run, and fails nothing.
	Notes []string `json:"notes,omitempty"`
	// Limits lists what could not be judged.
	Limits []string `json:"limits,omitempty"`
	// Suite counts what the rules of a suite have tested. It is nil unless this is the verdict of a suite.
	Suite *SuiteCounts `json:"suite,omitempty"`

	final      bool // see Query
	incomplete bool // see MarkIncomplete
	wasReset   bool // see WasReset
	resumed    bool // see Run

	missingTopics []string // see NoteMissingTopics
	denial        string   // see NoteDenial
}

// ClusterCounts is what happened to the brokers of a cluster.
type ClusterCounts struct {
	Crashes      int `json:"crashes"`
	LeadersMoved int `json:"leaders_moved"` // partitions that another broker took over, for each time
}

// WasReset reports whether there was a reset after batches had arrived.
func (r *Report) WasReset() bool { return r.wasReset }

// Produced reports whether any batch reached the broker.
func (r *Report) Produced() bool {
	return slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Counts != Counts{} || t.finished })
}

// Stored reports whether any topic has a record that was not aborted, or an expected number of records.
func (r *Report) Stored() bool {
	return slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Counts.Records > t.Counts.Aborted || t.Expected != nil || t.finished })
}

// OnlyConsumed reports whether no batch arrived, and a consumer group was sent records. That is a valid run.
func OnlyConsumed(r *Report) bool {
	return !r.Produced() && len(r.Ignored) == 0 && slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Consumed+g.Skipped > 0 })
}

// NoFlush is the usual reason why a program connects, produces nothing, and exits without an error.
const NoFlush = "does it exit before it flushes its producer?"

// NothingStored explains a run in which Stored is false.
const NothingStored = "every transaction was aborted; if that is right, expect 0 records (--records 0)"

// A Topic is the verdict on one topic.
type Topic struct {
	Name    string `json:"topic"`
	Deleted bool   `json:"deleted,omitempty"` // the topic was deleted, and this is its last verdict
	Seed    uint64 `json:"seed"`              // of the fault rules
	State   State  `json:"state"`
	// Pending is the number of records that a client may still send again, or that
	// are in an open transaction.
	Pending int `json:"pending"`
	// Expected is the expected number of records if it is known.
	Expected *uint64 `json:"expected,omitempty"`
	Counts   Counts  `json:"counts"`
	// Totals is the number of records for each kind of finding.
	Totals map[Kind]int `json:"totals"`
	// Findings has the first MaxFindings, the worst kind first and then by offset.
	Findings []Finding `json:"findings"`
	Doubts   []Doubt   `json:"doubts"`           // what would make "exactly once" untrue
	Notes    []string  `json:"notes,omitempty"`  // what is worth knowing and fails nothing
	Limits   []string  `json:"limits,omitempty"` // what could not be judged
	// DecidedBy says what would prove or refute probable duplicates, or the unconfirmed records of a suite. It is empty unless they leave the topic undecided.
	DecidedBy string `json:"decided_by,omitempty"`

	needs             Needs  // of DecidedBy
	severalPartitions bool   // the topic has several partitions
	read              bool   // by a consumer group
	finished          bool   // see Observed
	extra             int    // stored copies beyond the first of each record
	certainExtra      int    // of extra, those that are certainly duplicates
	committed         uint64 // records that are compared with Expected
	promise           Promise
	final, strict     bool   // see Query
	incomplete        bool   // not all records could be judged
	mayRepeat         bool   // it has equal records that the promise allows
	marks             *Marks // nil unless the query is WithMarks

	// These are for the verdict of a suite.
	unproven     map[Kind]int // the records of Totals that leave the topic undecided
	untested     int          // see SuiteCounts
	mayStillCome bool         // a client that is still running may retry a record of unproven
}

// Counts has the number of records and batches of a topic by their outcome.
type Counts struct {
	Records     uint64 `json:"records"`           // appended
	Batches     uint64 `json:"batches"`           // appended
	Aborted     uint64 `json:"aborted"`           // records appended in transactions that were aborted
	Duplicates  uint64 `json:"duplicates"`        // retries that the broker recognized; nothing was appended
	OutOfOrder  uint64 `json:"out_of_order"`      // rejected with OUT_OF_ORDER_SEQUENCE_NUMBER
	Fenced      uint64 `json:"fenced"`            // rejected with INVALID_PRODUCER_EPOCH
	Rejected    uint64 `json:"rejected"`          // rejected with another error
	NotReceived uint64 `json:"not_received"`      // never reached the broker because of a fault rule
	Unknown     uint64 `json:"unknown,omitempty"` // a real cluster did not respond, and its log could not be read

	ResponsesLost uint64 `json:"responses_lost"` // to batches that are stored
	FalseErrors   uint64 `json:"false_errors"`   // an error was reported for a batch that is stored
	NotRequested  uint64 `json:"not_requested"`  // sent with acks=0
	Producers     int    `json:"producers"`      // producer ids, counted up to 32,768
}

// A Finding is one thing that is wrong, with neighbouring records merged.
type Finding struct {
	Kind    Kind `json:"kind"`
	Records int  `json:"records"`
	// First and Last name the first and the last record by key, or by value where
	// there is no key: key "o-41". Last is empty for a single record.
	First string `json:"first,omitempty"`
	Last  string `json:"last,omitempty"`
	// Copies lists the deliveries of the first record in the order in which the
	// client sent them, at most MaxCopies.
	Copies []Copy `json:"copies"`
	Text   string `json:"text"`           // one sentence
	Rule   string `json:"rule,omitempty"` // the fault rule that caused it
	Advice string `json:"advice"`         // one sentence on what to do; empty for a WrongCount whose cause is known
	// AdviceInGo is what a Go test prints in place of Advice, which may name clients in other languages. It is empty if they are the same.
	AdviceInGo string `json:"-"`
	// Guess means that the run may be right, because the finding rests on an assumption. Text then says "probably".
	Guess bool `json:"guess,omitempty"`
	// Tests were running when the damage was done, and EarlierTests when the first copy was stored, if those are others. See NameTests.
	Tests        []string `json:"tests,omitempty"`
	EarlierTests []string `json:"earlier_tests,omitempty"`
}

// A Copy is one delivery of a record.
type Copy struct {
	Time       time.Time `json:"time"` // when the request arrived
	Client     string    `json:"client"`
	Connection int64     `json:"connection"`
	Partition  int32     `json:"partition"`
	Offset     int64     `json:"offset"` // -1 if this delivery is not stored
	ProducerID int64     `json:"producer_id"`
	Epoch      int16     `json:"epoch"`
	Sequence   int32     `json:"sequence"`
	// Response is success, Kafka's name for the error, connection_closed, dropped, or
	// not_requested (acks=0).
	Response string `json:"response"`
	Rule     string `json:"rule,omitempty"` // the fault rules that fired on this delivery
}

const (
	// MaxFindings is the number of findings that the verdict on a topic lists.
	MaxFindings = 1000
	// MaxCopies is the number of copies that a finding lists.
	MaxCopies = facts.MaxCopies
)

// A Query says what a verdict is asked for. The zero value asks about all topics
// at this moment.
type Query struct {
	Topics []string // nil for all

	// Wait is how long to wait for records that are pending when the verdict is
	// asked for. Records that arrive later do not prolong it.
	Wait time.Duration

	// Asked is when the verdict was asked for. Records that arrived later do not count
	// as pending. Zero for none.
	Asked time.Time

	// Final says that no client sends anything any more, because the program has
	// ended. What would be pending is then a finding.
	Final bool

	// Expect is "exactly-once" or "at-least-once". The default is that of the broker.
	Expect Promise

	// Ignore has patterns of topics that are not judged, besides those of the broker. It does not apply
	// if Topics is set.
	Ignore []string

	// Ordered makes a changed order a finding instead of a note.
	Ordered bool

	// Strict makes a topic NotExactlyOnce if it would be Undecided, or has an excused doubt.
	Strict bool

	// Records has the expected number of records for topics. It overrides what
	// the broker expects.
	Records map[string]uint64

	expectIn  map[string]Promise // see Criteria
	withMarks bool               // see WithMarks
	sharing   *Sharing           // see WithSharing
}

// ParseRecords reads the expected number of records of a topic, written TOPIC=N.
func ParseRecords(text string) (topic string, n uint64, ok bool) {
	topic, count, _ := strings.Cut(text, "=")
	n, err := strconv.ParseUint(count, 10, 32)
	return topic, n, err == nil && topic != ""
}
