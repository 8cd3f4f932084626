package fencepost

import (
	"context"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
)

// Verdict reports for each topic whether its records were written exactly once. String
// formats it as text.
//
//	State            // the worst of all topics: ExactlyOnce, AtLeastOnce, Pending or NotExactlyOnce
//	Topics           // each with Name, State, Counts, Findings and Doubts
//	Groups           // what each consumer group has read, read again and skipped
//	Notes []string   // they fail nothing
//	Limits []string  // what could not be judged
type Verdict = verdict.Report

// Query selects what Broker.Verdict reports. The zero value asks for all topics, without
// waiting.
//
//	Topics []string            // nil for all
//	Wait time.Duration         // for records that a client may still send again
//	Final bool                 // no client sends any more, so a pending record is a finding
//	Records map[string]uint64  // the expected number, by topic
//	Ordered, Strict bool       // as the options with these names
type Query = verdict.Query

// States of a Verdict and of each topic in it.
const (
	ExactlyOnce    = verdict.ExactlyOnce
	AtLeastOnce    = verdict.AtLeastOnce // only with Expect("at-least-once"): there are duplicates, and nothing is lost
	Pending        = verdict.Pending     // a client may still send a record again
	NotExactlyOnce = verdict.NotExactlyOnce
)

// Verdict reports whether every record was written exactly once. It takes at most one query, and
// otherwise returns an error only if the query is invalid or ctx ends. After Close no record is pending.
func (b *Broker) Verdict(ctx context.Context, query ...Query) (Verdict, error) {
	if len(query) > 1 {
		return Verdict{}, fmt.Errorf("%d queries for one verdict: want at most 1", len(query))
	}
	var q Query
	if len(query) == 1 {
		q = query[0]
	}
	return b.journal.Verdict(ctx, q)
}

// Expect sets the number of records that a topic should have, see the option ExpectRecords.
func (b *Broker) Expect(topic string, records uint64) { b.journal.Expect(topic, records) }

// ExpectStored names a record that the code under test has reported as written, as by a success in its results. If the topic lacks that record,
// the verdict calls it falsely acknowledged. So a sweep fails for it even if the function returns an error for other records.
//
// A nil key or value matches any. Records of aborted and open transactions do not count, and a record that is named twice has to be stored twice.
func (b *Broker) ExpectStored(topic string, key, value []byte) {
	b.journal.ExpectStored(topic, key, value)
}

// Event is one attempt to write a batch, or a request that a fault rule applied to. It has the
// result, the response, and the rules that fired.
//
//	API, Client, Topic string
//	Partition, Records int32
//	Attempt int                // 1 when the batch arrives for the first time
//	Result                     // its Outcome is accepted, duplicate, rejected and so on
//	Response                   // its Status is returned, connection_closed, dropped or not_requested
//	Rules []string
type Event = journal.Event

// Events returns the most recent events, and older events that were not routine, such as retries and errors.
func (b *Broker) Events() []Event { return b.journal.Events() }

// WatchFaults returns the events in which a fault rule fires or a batch arrives again, as they happen. The channel is closed when
// ctx ends. The broker never waits for a slow reader: the field Missed of an event counts those before it that were left out.
func (b *Broker) WatchFaults(ctx context.Context) <-chan Event {
	return b.journal.SubscribeToFaults(ctx)
}

// WatchFaultsAndRejections is like WatchFaults, and also returns the batches that the broker rejects, such as those that are
// out of order or fenced.
func (b *Broker) WatchFaultsAndRejections(ctx context.Context) <-chan Event {
	return b.journal.SubscribeToFaultsAndRejections(ctx)
}

// finishTimeout is how long Finish waits for clients to close their connections.
const finishTimeout = 2 * time.Second

// Finish waits until all requests of a program that has ended are handled. Requests that a
// fault rule delays are handled at once. If connections stay open, Finish returns after two
// seconds. It may take longer in front of a real cluster that did not respond to a batch.
func (b *Broker) Finish(ctx context.Context) {
	resume := b.faults.SuspendDelays()
	defer resume()
	defer b.backend.Settle(ctx)
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	b.host.AwaitAccepted(ctx)
	b.backend.Drain(ctx)
}

// Reset deletes all events and sets the counters of the fault rules to 0. Topics, records
// and rules stay.
func (b *Broker) Reset() {
	b.faults.Reset()
	b.trace.Reset()
	b.journal.Reset()
}
