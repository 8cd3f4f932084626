package services

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// A design has the choices that the author of a service makes.
type design struct {
	style
	handlers
	saga
	readModel
	layout
	memory
	polls

	Commits     commits
	CommitEvery time.Duration // on a timer
	Works       works
	BatchSize   int
	FlushAfter  time.Duration // of a batch with a timer
	Key         bool          // the sink drops a repeated write
	OnFailure   onFailure
	RetryAfter  time.Duration
	Retries     int // at once, before it does what OnFailure says
	OnBad       onBad
	Counts      bool // a second group only counts the records
	Latest      bool // a group without a commit begins at the end
	Sink        sink
	RelayEvery  time.Duration // of an outbox
	Startup     time.Duration
	SlowLook    time.Duration // that the sweep's first look at its connections takes, as on a busy machine; its CPU time is then known, and 0

	WorkTime    time.Duration // of one record
	Graceful    bool          // it finishes its work at SIGTERM
	NewTxnID    bool          // at each start
	Filters     bool          // every fifth order has no output
	Joins       bool          // an order needs its customer, from a second input
	AtLeastOnce bool          // what it promises

	StaysBroken     bool // after a write has failed, all later writes of the process fail
	BadToTable      bool // the dead letter of a bad record goes to a table
	SkipsDeadLetter bool // it goes on if that write fails
	RunsTwice       bool // the user says so, and forbids the note doubled
	SharesOutbox    bool // its relays take no lock
	HasResponse     bool // the user gives a response with status 200 that rejects a charge
	IgnoresBody     bool // it checks only the status

	Rate         int  // by which it multiplies an amount; it asks its store for each order. 0 for none
	DefaultsRate bool // to 0, if that query fails
	AddsAtRetry  bool // each attempt to write an invoice adds the amount to it
	AddsAgain    bool // the Key drops the repeated row, but the balance grows

	Records, Partitions int
	IsUnnumbered        bool // the user gives no topic a number of partitions, so the sweep chooses Partitions

	// No seed chooses these.
	Assigns       bool // it reads all partitions from their start, without a group
	NeedsRecord   bool // it subscribes only once its topic has a record
	BeginsWithOne bool // its first Fetch has one partition and a long wait, as that of franz-go may have
	WritesTwice   bool
	RejectsRepeat bool // with a Key, a repeated write fails
	ForgetsTable  bool // a new process reads the customers from where the last one was
	LateCustomer  bool // the second order is the first of the second customer
	CommitsAtExit bool // what it has fetched, after a failure
	ClaimsRows    bool // its relay marks a row before it sends that
	DropsOverflow bool // at a rebalance it takes the records after the first maxKept of its batch for done

	Retrier     retrier       // with retriesByTopic, see TestRetryTopics
	CallTimeout time.Duration // after which it gives a call up; a retry is then not repeated
	ColdWork    time.Duration // for which a process computes at its first record, except in the first two runs of a sweep
}

type commits string

const (
	beforeWork    commits = "before-the-work"
	afterRecord   commits = "after-each-record"
	afterBatch    commits = "after-a-batch"
	timerDone     commits = "timer"         // what is done
	timerFetched  commits = "timer-fetched" // what is fetched, as librdkafka does by default
	inTransaction commits = "in-a-transaction"
	oneShort      commits = "one-short"
	never         commits = "never"
)

type works string

const (
	inLine       works = "in-line"
	inPool       works = "pool"
	fullBatches  works = "full-batches"
	timedBatches works = "timed-batches"
)

type onFailure string

const (
	exitsAtFailure onFailure = "exits"
	retries        onFailure = "retries"
	retriesLater   onFailure = "retries-later"
	retriesAside   onFailure = "retries-aside"  // later, and commits meanwhile
	retriesBehind  onFailure = "retries-behind" // after later records, and commits only then
	retriesByTopic onFailure = "retry-topic"
	rewinds        onFailure = "rewinds" // it leaves the poll, and seeks back
	skipsFailure   onFailure = "skips"
	movesFailure   onFailure = "dead-letter"
	staysStuck     onFailure = "stuck"
)

type onBad string

const (
	skipsBad   onBad = "skips"
	dropsBatch onBad = "drops-the-batch"
	stopsAtBad onBad = "stops"
	exitsAtBad onBad = "exits"
	movesBad   onBad = "dead-letter"
	batchesBad onBad = "counts-for-a-batch"
)

type sink string

const (
	toTopic        sink = "topic"
	toTable        sink = "table"
	toBalance      sink = "balance" // a table with a sum for each customer; a Key is a row in a second table
	toFile         sink = "file"    // that --effects reads; its writes do not fail
	toAPI          sink = "api"
	toOutbox       sink = "outbox"        // a table, and from there a topic; the relay deletes the rows
	toMarkedOutbox sink = "marked-outbox" // the relay marks them as sent
)

func (d *design) hasOutbox() bool { return d.Sink == toOutbox || d.Sink == toMarkedOutbox }

func (d *design) hasTable() bool { return d.Sink == toTable || d.Sink == toBalance || d.hasOutbox() }

func (d *design) dropsRepeats() bool { return d.Key && !d.AddsAgain }

func (d *design) String() string { return strings.TrimSpace(simtest.Settings(*d)) }

// A flaw is a choice with which some fault breaks the promise.
type flaw string

// flaws returns what is wrong with a design. It goes by the choices alone.
func (d *design) flaws() []flaw { return slices.Concat(d.chosenFlaws(), d.stalls()) }

// stalls returns the flaws that leave work undone until the next start. A seed of either sort may have them.
func (d *design) stalls() (all []flaw) {
	canFail := d.Sink != toFile
	if d.OnFailure == staysStuck && canFail {
		all = append(all, "hangs after a failed write")
	}
	if d.StaysBroken && d.OnFailure == movesFailure && d.Retries == 0 && canFail { // a retry connects again
		all = append(all, "makes dead letters until its next start")
	}
	skips := d.OnFailure == skipsFailure && canFail || d.IgnoresBody || d.SkipsDeadLetter
	if skips && d.Commits == never {
		all = append(all, "skips a record until its next start")
	}
	return all
}

// chosenFlaws returns the flaws that an even seed lacks, and of which an odd seed has one.
func (d *design) chosenFlaws() (all []flaw) {
	if d.Flaw != "" {
		return []flaw{d.Flaw}
	}
	commits := d.Commits != never // otherwise the next start reads everything again
	canFail := d.Sink != toFile && commits || d.hasOutbox() && d.Key
	for _, f := range []struct {
		flaw
		has bool
	}{
		{"commits before the work", d.Commits == beforeWork},
		{"commits what is fetched", d.Commits == timerFetched},
		{"commits while a retry waits", d.OnFailure == retriesAside && (canFail || d.Shape != "" && !d.Versions)},
		{"retries an old event after a newer one", d.OnFailure == retriesBehind && !d.Versions},
		{"commits a retry that is not done", d.Retrier.commitsEarly()},
		{"skips a failed write", d.OnFailure == skipsFailure && canFail},
		{"drops the batch of a bad record", d.OnBad == dropsBatch && commits},
		{"commits the highest finished offset", d.CommitsHighest},
		{"rewinds only one partition", d.RewindsOne},
		{"drops a Fetch with an error", d.DropsFetch},
		{"begins at the end", d.Latest},
		{"skips a failed dead letter", d.SkipsDeadLetter && commits},
		{"two relays send the same rows", d.SharesOutbox},
		{"checks only the status", d.IgnoresBody && commits},
		{"goes on without the rate", d.DefaultsRate},
		{"adds the amount again in a retry", d.AddsAtRetry},
		{"adds to a balance again", d.AddsAgain},
		{"repeats work", !d.AtLeastOnce && !d.Key && d.Commits != inTransaction},
	} {
		if f.has {
			all = append(all, f.flaw)
		}
	}
	return all
}

// designOf returns a design without a chosen flaw for an even seed. An odd seed has a single one, because several are easier to find.
func designOf(seed uint64) *design {
	r, more := rand.New(rand.NewPCG(seed, 0)), rand.New(rand.NewPCG(seed, 1))
	for {
		if d := anyDesign(r).refine(more, styleOf(seed)); len(d.chosenFlaws()) == int(seed%2) {
			callsFail := d.Sink != toTopic && d.Sink != toFile && d.Commits != never && !d.StaysBroken
			if callsFail && slices.Contains([]onFailure{skipsFailure, movesFailure, exitsAtFailure}, d.OnFailure) {
				d.Retries = simtest.OneOf(more, 0, 0, 2, 9)
			}
			return d
		}
	}
}

func anyDesign(r *rand.Rand) *design {
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.Int64N(int64(most-least)))).Round(100 * time.Millisecond)
	}
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	const s = time.Second
	d := &design{
		Commits:   simtest.OneOf(r, beforeWork, afterRecord, afterBatch, timerDone, timerFetched, inTransaction, oneShort, never),
		Works:     simtest.OneOf(r, inLine, inLine, inPool, fullBatches, timedBatches),
		OnFailure: simtest.OneOf(r, exitsAtFailure, retries, retriesLater, retriesAside, skipsFailure, movesFailure, staysStuck),
		OnBad:     simtest.OneOf(r, skipsBad, dropsBatch, stopsAtBad, exitsAtBad, movesBad),
		Sink:      simtest.OneOf(r, toTopic, toTopic, toTable, toTable, toBalance, toFile, toAPI, toOutbox, toMarkedOutbox),
		Startup:   simtest.OneOf(r, between(0, s), between(0, s), between(s, 10*s), between(10*s, 40*s)),
		WorkTime:  simtest.OneOf(r, time.Millisecond, 10*time.Millisecond, 50*time.Millisecond, 300*time.Millisecond),
		Key:       oneIn(2), Counts: oneIn(5), Latest: oneIn(8), Graceful: oneIn(2), Filters: oneIn(4), Joins: oneIn(12), AtLeastOnce: oneIn(2),
		Records: 10 + r.IntN(6), Partitions: 1 + r.IntN(3),
	}
	if d.Commits == inTransaction {
		d.Sink, d.NewTxnID = toTopic, oneIn(3)
	}
	if d.Sink == toTopic {
		d.Key = false
	}
	if d.Commits == timerDone || d.Commits == timerFetched {
		d.CommitEvery = simtest.OneOf(r, s, 5*s, 5*s, 30*s)
	}
	if d.Works == fullBatches || d.Works == timedBatches {
		d.BatchSize = 3 + r.IntN(3)
	}
	if d.Works == timedBatches {
		d.FlushAfter = between(s/2, 10*s)
	}
	if d.OnFailure == retriesLater || d.OnFailure == retriesAside {
		d.RetryAfter = between(s, simtest.OneOf(r, 10*s, 60*s))
	}
	if d.hasOutbox() {
		d.RelayEvery = between(s/10, 5*s)
	}
	return d
}

// refine makes the choices that only some designs have.
func (d *design) refine(r *rand.Rand, s style) *design {
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	d.StaysBroken = d.OnFailure == movesFailure && oneIn(3)
	d.BadToTable = d.OnBad == movesBad && d.Sink == toTable && oneIn(2)
	d.SkipsDeadLetter = d.OnBad == movesBad && oneIn(3)
	d.RunsTwice = oneIn(3)
	d.SharesOutbox = d.RunsTwice && d.hasOutbox() && oneIn(3)
	d.HasResponse = d.Sink == toAPI && oneIn(2)
	d.IgnoresBody = d.HasResponse && oneIn(3)
	d.Rate = simtest.OneOf(r, 0, 0, 0, 0, 0, 0, 1, 3)
	d.DefaultsRate = d.Rate > 0 && oneIn(3)
	isRetried := (d.OnFailure == retries || d.OnFailure == retriesLater) && d.Sink != toFile
	mayAddTwice := d.Sink == toBalance && d.AtLeastOnce
	d.AddsAtRetry = isRetried && !mayAddTwice && oneIn(6)
	d.AddsAgain = d.Sink == toBalance && d.Key && !d.AtLeastOnce && oneIn(2)
	d.style = s
	d.Audit = s.Audit && d.Sink != toAPI
	d.Attempts = s.Attempts && d.Sink != toAPI && d.Sink != toFile
	return d
}

// An order is an input record. An invoice is an order with its price.
type order struct {
	ID       string `json:"id,omitempty"`
	Ref      string `json:"ref,omitempty"` // the order that it needs, in a saga
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
	Test     bool   `json:"test"` // a service may filter it out
	Type     string `json:"type,omitempty"`
	Attempts int    `json:"attempts,omitempty"`
}

func (o order) isSame(other order) bool { return o.ID == other.ID }

var customers = []string{"ana", "bob", "cem", "dia"}

func (d *design) orders() (all []order) {
	if d.Shape != "" {
		return d.events
	}
	for i := 1; i <= d.Records; i++ {
		o := order{ID: fmt.Sprintf("o-%02d", i), Customer: customers[(i+1)%len(customers)], Cents: d.centsOf(i), Test: i%5 == 3 && d.Handlers == 0}
		if d.By == byField {
			o.Type = d.word(eventTypes[d.handler(o)])
		}
		if d.Chains > 0 && i > d.Chains {
			o.Ref = all[i-1-d.Chains].ID
		}
		if d.LateCustomer {
			o.Customer = customers[min(1, i-1)]
		}
		all = append(all, o)
	}
	return all
}

// price returns the right amount of an order's invoice.
func (d *design) price(o order) int { return o.Cents * max(1, d.Rate) }

func (d *design) wants(o order) bool { return !d.Filters || !o.Test }
