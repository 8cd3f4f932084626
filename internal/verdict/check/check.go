// Package check decides whether every record was written exactly once.
//
// Check is a pure function of what was seen on the wire, of what the log holds, and of what the user
// knows to be true. It has no clock, lock or I/O, and no sentence for people. It has seven rules:
//
//  1. Sends (sends.go): all deliveries of a record with one sequence number are one send. A send is acknowledged if its last
//     delivery was. In a transaction, the commit's response decides.
//  2. Match (match.go): if a send was not acknowledged, a later send of an equal record is its retry.
//  3. Count (topic.go): a record is right if readers see one copy, and that copy was acknowledged.
//  4. One record, a guess (guess.go, behind.go): two acknowledged, equal records are one if the program had a reason to write
//     again, such as a late response or input that was read again.
//  5. Same key, a guess (transactions.go): a record that was aborted after an error is lost if its group went on, and its key
//     never came again.
//  6. Skipped (groups.go): records are skipped if a group's position was reset past them, and the group then committed.
//  7. Truth (truth.go): an identity and an expected number of records replace guesses and decide doubts.
//
// A finding that is no guess rests on three assumptions:
//
//   - A success that was written in time to an open connection has reached the client.
//   - An equal record with the same sequence number is a retry.
//   - After a failure, an equal record with the same timestamp and client id is a retry.
//
// There are two constants: no client gives up within 90 ms, and no application within 400 ms. So a response is late after 90 ms if a
// fault rule held it up, and otherwise after 400 ms.
//
// Rule 2 matches one to one, as many sends as possible, and those with the same timestamp first. Rule 4 needs one of the Reasons. It holds
// only if it explains all equal records of the topic, with at most maxCopies each. Rule 5 needs that the group went on, that no input
// was read again, that no later transaction has the same offsets, and that the key never came again. In rule 7, the right number of records
// refutes a guess, unless a copy may stand in for another record: one failed, or a group has skipped input or has a lag.
//
// A suite shares its fault rules between tests that were not written for them. Such a fault counts only as far as the program may
// have seen it (shared.go).
//
// A history that the rules cannot decide is a doubt, not a reason for another rule.
package check

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// The two time constants.
const (
	// ClientTimeout is the shortest time after which a client library gives up on a request.
	ClientTimeout = 90 * time.Millisecond
	// AppTimeout is the shortest time after which an application gives up on its producer. One that has given up
	// writes again within twice that time after the response.
	AppTimeout = 400 * time.Millisecond
)

// The kinds of findings. Package verdict describes them.
const (
	FalselyAcknowledged = "falsely_acknowledged"
	Missing             = "missing"
	Skipped             = "skipped"
	Duplicated          = "duplicated"
	ProbablyDuplicated  = "probably_duplicated"
	CommittedTwice      = "committed_twice"
	NeverCommitted      = "never_committed"
	Unconfirmed         = "unconfirmed"
	CommitUnconfirmed   = "commit_unconfirmed"
	WrongCount          = "wrong_count"
	Reordered           = "reordered"
)

// The kinds of doubts. Package verdict describes them.
const (
	DoubtEqual          = "equal_records"
	DoubtReplaced       = "replaced"
	DoubtAborted        = "aborted"
	DoubtWaited         = "waited"
	DoubtUnheard        = "unheard"
	DoubtReadAgain      = "read_again"
	DoubtPassed         = "passed"
	DoubtUnacknowledged = "acks_0"
	DoubtBeforeRestart  = "before_restart"
	DoubtGap            = "sequence_gap"
)

// A Result is what Check found.
type Result struct {
	Topics map[facts.Topic]*Topic
	Groups []*Group

	HasSlowRetry bool // an idempotent producer has needed AppTimeout or more to cure a shared fault
}

// A Topic is the result for one topic. It fails if it has findings, repeats, lost records, a wrong count or a group that skipped records.
type Topic struct {
	Findings   []Finding
	Repeats    []*facts.Repeat // that the scan has and no finding, in any order
	Lost       []Lost
	Count      *Count // nil unless it is wrong
	Doubts     map[string]*Doubt
	Pending    int
	Waiting    []Intent // that a client may still send again, also those that arrived too late to count as pending
	Reordered  int      // records; they are findings only with Truth.Ordered
	Unreadable string   // the id of a transaction whose records were needed, and had been removed
	Overruled  int      // findings that the truth has removed
	HasEqual   bool     // the program has written equal records, not counting retries

	lastWrite *facts.Exchange // of the last batch that was no recognized retry; nil for none

	extra      int  // stored copies beyond the first of each intent
	onPurpose  bool // the application writes equal records
	identified bool // a record has an identity
	anonymous  bool // a record has none
}

// IsWrittenAfter reports whether a client has written to the topic after the response to a request.
func (t *Topic) IsWrittenAfter(e *facts.Exchange) bool {
	return t.lastWrite != nil && t.lastWrite.Compare(e) > 0 && !t.lastWrite.Arrived.Before(e.Responded)
}

// A Finding is one record that is wrong.
type Finding struct {
	Kind   string
	Intent Intent
	Guess  bool          // the run may be right, because the finding rests on rule 4 or 5
	Repeat *facts.Repeat // the scan has found these duplicates, too; nil otherwise

	KeyAgain bool // for Missing: a later record with its key is stored
}

// Transaction returns the transaction that the finding is about, nil for none.
func (f *Finding) Transaction() *Transaction {
	for _, s := range slices.Backward(f.Intent) {
		if f.Kind == NeverCommitted && s.Fate == facts.Undecided || f.Kind == CommitUnconfirmed && s.Stored() {
			return s.Txn
		}
	}
	return f.Intent.Last().Txn
}

// Lost records were acknowledged, and a new leader did not have them.
type Lost struct {
	Partition int32
	facts.Span
}

// A Count is a number of records that differs from the expected one. Extra of them are copies.
type Count struct{ Want, Have, Extra int }

// A Doubt is a question that the facts leave open.
type Doubt struct {
	Records   int
	Example   *facts.Record // nil for none
	Group     string        // for DoubtReadAgain and DoubtPassed
	Ambiguous bool          // see Group
	Provoked  bool          // a fault may have caused it
	Resumed   bool          // for DoubtAborted: the transaction may have had records before the broker's start

	// The records that it is about, if the history has them.
	Intents []Intent
	Places  []facts.Place // for DoubtBeforeRestart: the batch of each record
}

// A checker has the arguments of Check, and what it has derived from them.
type checker struct {
	*facts.History
	log    facts.Log
	truth  Truth
	result Result

	txns     []*Transaction
	groupsOf map[string]map[string]bool // by transactional id: the groups whose offsets it commits
	groups

	slowRetries slowRetries
	firstFault  facts.Exchange // has the time of FirstFault, and its request if that was a Produce
}

// Check applies the rules. It changes none of its arguments. Its time grows with n log n, and its memory with n, for n records and requests.
func Check(h *facts.History, log facts.Log, truth Truth) Result {
	c := newChecker(h, log, truth)
	all := batchesOf(h.Deliveries)
	c.discountSharedFaults(all)
	findBehind(all)
	findReconnected(all)
	c.findTransactions(all)
	c.checkGroups()
	c.findReadBack()
	topics := map[facts.Topic][]*batch{}
	for _, b := range all {
		topics[b.Topic] = append(topics[b.Topic], b)
	}
	for name, batches := range topics {
		c.checkTopic(c.topic(name), batches)
	}
	c.checkTransactions()
	c.checkTruth()
	c.checkScans()
	c.checkRestart()
	c.findProvoked()
	return c.result
}

func newChecker(h *facts.History, log facts.Log, truth Truth) *checker {
	return &checker{History: h, log: log, truth: truth, result: Result{Topics: map[facts.Topic]*Topic{}}, groupsOf: map[string]map[string]bool{}}
}

// A batch is a delivery with what follows from the other facts.
type batch struct {
	*facts.Delivery
	txn      *Transaction   // nil for none
	fate     facts.Fate     // of the records at its offset
	holds    []facts.Record // the records at its offset
	rule     string         // that fired on an earlier delivery with its offset
	overtook *batch         // of the same client without idempotence, whose connection was closed and which was not sent again yet
	behind   *batch         // that failed while this one was on its way, see findBehind

	afterMetadata *facts.MetadataError // see findRestartedSequences

	reconnected bool // it was lost, and so was a batch on an earlier connection of its client
}

// batchesOf returns the deliveries in the order of their arrival.
func batchesOf(lists ...[]facts.Delivery) (all []*batch) {
	for _, list := range lists {
		batches := make([]batch, len(list))
		for i := range list {
			batches[i].Delivery = &list[i]
			all = append(all, &batches[i])
		}
	}
	slices.SortStableFunc(all, func(a, b *batch) int { return a.Compare(&b.Exchange) })
	return all
}

func (c *checker) topic(name facts.Topic) *Topic {
	if c.result.Topics[name] == nil {
		c.result.Topics[name] = &Topic{Doubts: map[string]*Doubt{}}
	}
	return c.result.Topics[name]
}

// doubt adds records to a doubt, and returns it.
func (t *Topic) doubt(kind string, records int, example *facts.Record) *Doubt {
	if t.Doubts[kind] == nil {
		t.Doubts[kind] = &Doubt{Example: example}
	}
	t.Doubts[kind].Records += records
	return t.Doubts[kind]
}

// doubtIntent adds one record to a doubt.
func (t *Topic) doubtIntent(kind string, x Intent, example *facts.Record) {
	d := t.doubt(kind, 1, example)
	d.Intents = append(d.Intents, x)
}

// Late reports whether a client may have given up before the response. A client under fault rules may have short timeouts. Others
// do not, and a real cluster or a busy machine often takes longer than ClientTimeout.
func Late(e *facts.Exchange) bool {
	return e.Took() >= AppTimeout || e.Took() >= ClientTimeout && e.Rule != ""
}

// Clean reports whether a batch was appended, and its client learned that at once or did not want to know.
func Clean(d *facts.Delivery) bool {
	return d.Offset >= 0 && !d.Recognized && (d.Response == facts.Success && !Late(&d.Exchange) || d.Response == facts.NotRequested)
}

func (c *checker) faultBefore(t time.Time) bool {
	return !c.FirstFault.IsZero() && !c.FirstFault.After(t)
}
