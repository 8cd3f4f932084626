// Package facts has the types for what the journal saw on the wire, and for what the log holds.
//
// A fact is recorded once and never changed. What it means is decided in package check.
package facts

import (
	"cmp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A History has the facts from the wire. Its lists are in any order.
type History struct {
	Deliveries  []Delivery
	TxnRequests []TxnRequest
	GroupEvents []GroupEvent
	// Reset has the connections that a fault or a reset ended, with the fault rule. Their last responses may be unread.
	Reset   map[int64]string
	Crashes []Crash
	// Ambiguous has the inputs for which a Fetch fitted more than one group. Their events of the kinds Sent and OutOfRange may be another group's.
	Ambiguous map[Input]bool
	// EqualToEarlier has the stored records that equal one from before the start of the broker.
	EqualToEarlier []EqualToEarlier
	// Unconfirmed has the records from before the last reset that were stored and not acknowledged, one in each delivery.
	Unconfirmed []Delivery
	// NewProducers has the producer ids that were given out since the history began, without a transactional id.
	NewProducers   map[int64]bool
	MetadataErrors []MetadataError // the oldest first
	ManualAborts   []ManualAbort   // the oldest first
	// FirstFaults has the first time of each source of faults.
	FirstFaults map[FaultSource]time.Time

	Began      time.Time
	Resumed    bool      // the broker began with records from before its start
	FirstFault time.Time // when a rule first fired, a broker crashed or a leader moved; zero for never
	Incomplete bool      // later deliveries and requests are missing, because there were too many

	Now   time.Time
	Ended bool // no client sends anything any more
	// Settled is the time before which a response is final: its client does not send the records again.
	Settled time.Time
	// Asked is when the verdict was asked for. Records that arrived later are not pending. Zero for none.
	Asked time.Time
}

// A FaultSource is a fault rule at one kind of request. The zero value stands for all other faults, such as a leader that has moved.
type FaultSource struct {
	Rule      string
	AtProduce bool // the deliveries show what has become of these requests
}

// A ManualAbort is a user's successful request to abort the open transaction of a transactional id.
type ManualAbort struct {
	TxnID string
	Asked time.Time
}

// EqualToEarlier is a record with the places of its two copies.
type EqualToEarlier struct {
	Record
	Earlier, Later Place
}

// A Place is the base offset of a batch in a partition.
type Place struct {
	Partition
	Offset int64
}

// A MetadataError is a topic that a Metadata response lacked because of a fault rule.
type MetadataError struct {
	Topic, Client string
	At            time.Time
	Code          int16 // 0 if the response had no entry with the topic's name
	Rule          string
}

// A Crash is the end of a broker, with the fault rule or the command that caused it.
type Crash struct {
	At    time.Time
	Cause string
}

// A Response is what was written to the client.
type Response uint8

// The responses.
const (
	InFlight     Response = iota // nothing yet
	Success                      // or DUPLICATE_SEQUENCE_NUMBER
	Failure                      // an error
	Closed                       // the connection ended first
	Dropped                      // nothing, and the connection stayed open
	NotRequested                 // acks=0
)

// An Exchange is one request and its response.
type Exchange struct {
	Request    uint64 // counts the requests; the batches of one request have the same number
	Client     string
	Software   string // the client's library, or ""; only for advice
	Connection int64
	Arrived    time.Time // when the request could first be read
	Responded  time.Time // when the response was written, or would have been
	Response   Response
	Code       int16  // of a Failure
	WeakAcks   bool   // a Produce without acks=all; only for advice
	Rule       string // the fault rules that fired on it, or that held up its connection
}

// NamesRule reports whether a rule is among those of a text such as Exchange.Rule.
func NamesRule(rules, rule string) bool { return strings.Contains("; "+rules+"; ", "; "+rule+"; ") }

// Compare orders two exchanges by their arrival.
func (e *Exchange) Compare(o *Exchange) int {
	return cmp.Or(e.Arrived.Compare(o.Arrived), cmp.Compare(e.Request, o.Request))
}

// Took returns how long the client had to wait.
func (e *Exchange) Took() time.Duration { return e.Responded.Sub(e.Arrived) }

// Lost reports whether the client waited for a response that never came.
func (e *Exchange) Lost() bool { return e.Response == Closed || e.Response == Dropped }

// Retriable reports whether the response is an error after which clients try again by themselves.
func (e *Exchange) Retriable() bool {
	return e.Response == Failure && (kerr.IsRetriable(kerr.ErrorForCode(e.Code)) || e.Code == kerr.ConcurrentTransactions.Code)
}

// A Topic names a topic. One that is deleted and created again has another Generation.
type Topic struct {
	Name       string
	Generation int
}

// A Partition names a partition.
type Partition struct {
	Topic  Topic
	Number int32
}

// A Producer is a producer id with its epoch. The id is -1 without idempotence.
type Producer struct {
	ID    int64
	Epoch int16
}

// A Delivery is one batch in one Produce request, or several that were stored in a row and acknowledged at once.
type Delivery struct {
	Exchange
	Partition
	Producer
	TxnID      string // "" outside a transaction
	Sequence   int32  // of the first record
	Count      int32  // of the records
	Offset     int64  // that the broker returned, whatever the client got; -1 for none
	Recognized bool   // the broker took it for a retry, and appended nothing
	Loss       Loss
	Records    []Record
}

// A Loss is how a batch that a leader had accepted was lost. The batch then has no offset.
type Loss uint8

// The losses.
const (
	NoLoss          Loss = iota
	Unreplicated         // its leader crashed before a follower had it
	Truncated            // by an unclean election
	MarkerTruncated      // only the marker of its transaction; the batch keeps its offset
)

// A TxnRequest is a request with a transactional id, other than Produce.
type TxnRequest struct {
	Exchange
	Producer // for OpInit the one that the broker returned
	TxnID    string
	Op       TxnOp
	Done     bool       // the broker did it, whatever the client got
	Offsets  []Position // of OpOffsets
}

// A TxnOp is the kind of a TxnRequest.
type TxnOp uint8

// The kinds of transactional requests.
const (
	OpAddPartitions TxnOp = iota
	OpAddOffsets
	OpOffsets // TxnOffsetCommit
	OpCommit
	OpAbort
	OpInit
)

// An Input is a partition as one consumer group reads it.
type Input struct {
	Group string
	Partition
}

// A Position is an offset in an input.
type Position struct {
	Input
	Offset int64
}

// A GroupEvent is something that a consumer did.
type GroupEvent struct {
	Input    // only Group for Joined
	Kind     GroupEventKind
	At       time.Time
	From, To int64 // offsets, see the kinds
	Stable   bool  // an OffsetRead waited for open transactions, as that of a consumer does
	Rule     string
}

// A GroupEventKind is the kind of a GroupEvent.
type GroupEventKind uint8

// The kinds of group events.
const (
	Joined       GroupEventKind = iota // a member joined, or joined again in a rebalance
	Sent                               // a Fetch at From returned everything before To, which may be nothing
	OutOfRange                         // a Fetch at From got OFFSET_OUT_OF_RANGE; the log began at To
	Committed                          // a consumer or a transaction committed To
	CommitFailed                       // a commit was rejected, or its response was lost
	Moved                              // somebody who is no member committed To, such as an admin tool
	OffsetRead                         // OffsetFetch returned To
	Began                              // a member committed To before the group was sent anything
)

// A Share is what a share group (KIP-932) did in one partition.
type Share struct {
	Input
	Start, End int64 // of the records that its members have acquired; Start is -1 for none
	Sent       Spans
	Again      Spans // sent more than once
	Finished   Spans // accepted or rejected
	Rejected   Spans
}
