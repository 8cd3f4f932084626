package kafkatest

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// Verdict reports for each topic whether its records were written exactly once. Its method String
// formats it as text, and State.Result returns "passed", "undecided" or "failed".
//
//	State                            // the worst of all topics: ExactlyOnce, AtLeastOnce, Undecided, Pending or NotExactlyOnce
//	Topics []struct                  // sorted by name
//	    Name string
//	    State
//	    Findings []struct            // the worst first
//	        Kind                     // such as "duplicated" or "missing"
//	        Records int
//	        First, Last string       // such as: key "o-41"
//	        Text, Advice string
//	        AdviceInGo string        // if a Go test prints other advice
//	        Rule string              // the fault rule that caused it
//	        Guess bool               // it rests on an assumption
//	        Tests, EarlierTests []string // empty; they are for the tests of other languages
//	        Copies []struct          // the deliveries of the first record
//	            Client, Response, Rule string
//	            Connection, ProducerID, Offset int64
//	            Partition, Sequence int32
//	            Epoch int16
//	            Time time.Time
//	    DecidedBy string             // what would prove or refute probable duplicates
//	    Totals map[Kind]int          // the number of records for each kind of finding
//	    Doubts []struct              // they make the topic Undecided
//	        Kind
//	        Records int
//	        Text, DecidedBy string
//	        Excused bool             // it counts only with Strict
//	    Counts struct
//	        Records, Batches uint64  // appended
//	        Aborted uint64           // records of aborted transactions
//	        Duplicates uint64        // retries that the broker recognized, and did not append
//	        OutOfOrder, Fenced, Rejected uint64
//	        NotReceived uint64       // batches that a fault kept from the broker
//	        ResponsesLost uint64     // to stored batches
//	        FalseErrors uint64       // errors for stored batches
//	        NotRequested uint64      // batches with acks=0
//	        Unknown uint64           // batches to which a real cluster did not respond
//	        Producers int
//	    Pending int                  // records that may be sent again, or are in an open transaction
//	    Expected *uint64             // see ExpectRecords
//	    Deleted bool
//	    Notes, Limits []string
//	    Seed uint64
//	Groups []struct                  // one for each consumer group and topic
//	    Name, Topic string
//	    Consumed, ReadAgain, Skipped, Lag int
//	    Why string                   // the reason for ReadAgain
//	    Share bool                   // it is a share group
//	    Rejected int                 // by a share group
//	Cluster struct
//	    Crashes, LeadersMoved int
//	Ignored []string                 // topics, see Ignore
//	Notes []string                   // they fail nothing
//	Limits []string                  // what could not be judged
//	Suite                            // nil; it is for the command's flag --drop-acks
//	Seed uint64
type Verdict = verdict.Report

// Query selects what Broker.Verdict reports. The zero value asks for all topics, without
// waiting.
//
//	Topics []string            // nil for all
//	Wait time.Duration         // for records that a client may still send again
//	Asked time.Time            // records that arrive later do not count as pending
//	Final bool                 // no client sends any more, so a pending record is a finding
//	Records map[string]uint64  // the expected number, by topic
//	Expect                     // "exactly-once" or "at-least-once"; "" for that of the broker
//	Ignore []string            // further patterns, as for the option Ignore
//	Ordered, Strict bool       // as the options with these names
type Query = verdict.Query

// States of a Verdict and of each topic in it.
const (
	ExactlyOnce    = verdict.ExactlyOnce
	AtLeastOnce    = verdict.AtLeastOnce // only with Expect("at-least-once"): there are duplicates, and nothing is lost
	Pending        = verdict.Pending     // a client may still send a record again
	Undecided      = verdict.Undecided   // a doubt or a probable duplicate may hide damage
	NotExactlyOnce = verdict.NotExactlyOnce
)

// Verdict reports whether every record was written exactly once. It takes at most one query, and
// otherwise returns an error only if the query is invalid or ctx ends. After Close no record is pending.
func (b *Broker) Verdict(ctx context.Context, query ...Query) (Verdict, error) {
	if len(query) > 1 {
		return Verdict{}, fmt.Errorf("%d queries for one verdict: want at most 1", len(query))
	}
	b.askedForVerdict.Store(true)
	var q Query
	if len(query) == 1 {
		q = query[0]
	}
	return b.server.Journal.Verdict(ctx, q)
}

// Expect sets the number of records that a topic should have, see the option ExpectRecords.
func (b *Broker) Expect(topic string, records uint64) { b.server.Journal.Expect(topic, records) }

// ExpectStored names a record that the code under test has reported as written, as by a success in its results. If the topic lacks that record,
// the verdict calls it falsely acknowledged. So a sweep fails for it even if the function returns an error for other records.
//
// A nil key or value matches any. Records of aborted and open transactions do not count, and a record that is named twice has to be stored twice.
func (b *Broker) ExpectStored(topic string, key, value []byte) {
	b.server.Journal.ExpectStored(topic, key, value)
}

// Event is one attempt to write a batch, or a request that a fault rule applied to. It has the
// result, the response, and the rules that fired.
//
//	Number uint64      // counts from 1
//	Time time.Time     // when the request ended
//	Kind               // "batch" or "request"
//	API, Client, Topic string
//	Node int32         // the id of the broker
//	Connection, ProducerID int64
//	Epoch int16
//	Partition, Records, FirstSequence, LastSequence int32
//	CRC uint32
//	Attempt int        // 1 when the batch arrives for the first time
//	Result struct      // what the broker did
//	    Outcome        // "accepted", "duplicate", "rejected" and so on
//	    BaseOffset int64
//	    Reason string  // why the batch was not accepted
//	Response struct    // what the client got
//	    Status         // "returned", "connection_closed", "dropped" or "not_requested"
//	    Code int16
//	    Error string   // the name of Code
//	    BaseOffset int64
//	Rules []string
//	Missed uint64      // see Broker.WatchFaults
type Event = journal.Event

// Events returns the most recent events, and older events that were not routine, such as retries and errors.
func (b *Broker) Events() []Event { return b.server.Journal.Events() }

// WatchFaults returns the events in which a fault rule fires or a batch arrives again, as they happen. The channel is closed when
// ctx ends. The broker never waits for a slow reader: the field Missed of an event counts those before it that were left out.
func (b *Broker) WatchFaults(ctx context.Context) <-chan Event {
	return b.server.Journal.SubscribeToFaults(ctx)
}

// Reset deletes all events and sets the counters of the fault rules to 0. Topics, records
// and rules stay.
// The next verdict is only about later records, so end open transactions first.
func (b *Broker) Reset() {
	b.member.beforeReset()
	b.server.Faults.Reset()
	b.server.Counter.Reset()
	b.server.Rejected.Reset()
	if b.server.Tracer != nil {
		b.server.Tracer.Reset()
	}
	b.server.Journal.Reset()
}
