package services

import (
	"math/rand/v2"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// An appDesign has the choices that the author of an application makes. Its API takes orders, each order becomes an event, and a worker books it.
type appDesign struct {
	style

	Split     bool          // the API, the relay and the worker are processes of their own
	Start     time.Duration // of the API; the others take StartRest
	StartRest time.Duration
	Restart   time.Duration // for which a relay computes after it has connected again
	Spins     bool          // each process computes all the time; no seed has it
	IdleStart bool          // a process that starts does not use the processor
	NeedsAPI  bool          // the other processes exit while the API is down
	Graceful  bool          // a process finishes its work at SIGTERM

	Flow          appFlow
	RespondsEarly bool          // before the broker has acknowledged the event
	IgnoresError  bool          // of a send, in the API or in the relay
	SendTimeout   time.Duration // after which the API responds with 500, while the producer still tries
	Crashes       bool          // the API exits in place of a 500
	ErrorsIn200   appErrors
	RetriesSend   time.Duration // after which the API sends a failed event again; it has responded by then
	Idempotency   appKey
	Resends       bool // a request with a known key sends its event again, so a retry completes it
	PlainProducer bool // without idempotence

	PollEvery   time.Duration // of the relay
	Marks       bool          // the relay marks a row, and does not delete it
	MarksEarly  bool          // before the acknowledgement
	Lease       time.Duration // for which a poll locks its rows
	KeepsClaims bool          // no poll takes a row whose lease has run out; no seed has it
	FixedTimes  bool          // the database does not let the sweep change a lease; no seed has it
	Stamps      bool          // each send has a new time
	AboveLastID bool          // the relay reads only the rows behind the last that it has marked; no seed has it
	GoesOn      bool          // the relay sends the next row after a failed one; no seed has it
	Keyed       bool          // the customer is the key of an event; no seed has it
	ColdSend    time.Duration // of the relay's first send, in the runs without faults beside the cells; no seed has it

	Books      appBooks
	Idempotent bool // the worker drops a repeated event
	KeepsLast  bool // the worker sets a balance to the amount of an order; no seed has it
	Confirms   bool // the worker also sets the status of the order
	Commits    commits
	OnFailure  onFailure
	RetryAfter time.Duration
	WorkTime   time.Duration

	RemindsOf   []int         // the orders for which the worker makes a further call; no seed has it
	RemindAfter time.Duration // the same

	Latest      bool // a group without a commit begins at the end; no seed has it
	ChecksFirst bool // the worker looks for a repeat in a transaction of its own; no seed has it
	AtBadRecord appBad

	OwnOrders time.Duration // after which the API takes an order of its own, again and again; no seed has it

	RandomIDs  bool     // otherwise they come from a sequence
	Times      bool     // rows and events have them
	Stock      bool     // an order lowers it
	ReadsStock appStock // no seed has it
	Login      appLogin
	Pays       bool // a second route takes the id of an order from a response
	Orders     int
}

// An appFlow is how the API turns a request into an event.
type appFlow string

const (
	onlySends      appFlow = "only-sends"
	commitThenSend appFlow = "commit-then-send"
	sendThenCommit appFlow = "send-then-commit"
	viaOutbox      appFlow = "outbox"
	queueInMemory  appFlow = "queue-in-memory" // it responds with 202
	queueInTable   appFlow = "queue-in-table"  // the same; the relay stores the order, too
)

// An appKey is when the API stores the idempotency key. Without one, requests have none.
type appKey string

const (
	keyWithWork appKey = "with-the-work"
	keyBefore   appKey = "before"
	keyAfter    appKey = "after"
	keyChecked  appKey = "checked" // and then inserted with the work, without a unique constraint
)

// appErrors is how an API reports a failure if it always responds with 200. Without it, a failure gets 500.
type appErrors string

const (
	addsError appErrors = "member" // that no other response has
	clearsOK  appErrors = "flag"   // that is true in all other responses
)

// appBad is what the worker does with a record that it cannot read. Without it, it skips the record.
type appBad string

const (
	exitsOnBad   appBad = "exits"
	insistsOnBad appBad = "insists"
	skipsNextToo appBad = "skips-the-next" // no seed has it
)

// appBooks is what the worker writes. Without it, there is no worker.
type appBooks string

const (
	booksRows    appBooks = "rows"
	booksBalance appBooks = "balance"
)

// An appLogin is where the API keeps its sessions.
type appLogin string

const (
	loginInToken  appLogin = "token"
	loginInTable  appLogin = "table"
	loginInMemory appLogin = "memory" // after a restart, all requests get 401
)

// recordsFailure is a worker that stores a status that says so, and goes on.
const recordsFailure onFailure = "records-failed"

func (d *appDesign) hasRelay() bool { return d.Flow == viaOutbox || d.Flow == queueInTable }

// hasAvoidableRepeats reports whether only the producer's setting puts an event into the topic twice, and no worker shows that it is dropped.
// With a relay or an idempotency key, a kill repeats events anyway, so their readers have to expect that.
func (d *appDesign) hasAvoidableRepeats() bool {
	return d.PlainProducer && d.Books == "" && !d.hasRelay() && d.Idempotency == ""
}

func (d *appDesign) String() string { return strings.TrimSpace(simtest.Settings(*d)) }

// flaws returns what is wrong with a design. It goes by the choices alone.
func (d *appDesign) flaws() []flaw {
	all := d.chosenFlaws()
	if d.hasAvoidableRepeats() {
		all = append(all, "sends an event again without idempotence")
	}
	return all
}

// chosenFlaws returns the flaws that an even seed lacks, and of which an odd seed has one.
func (d *appDesign) chosenFlaws() (all []flaw) {
	hasWorker := d.Books != ""
	for _, f := range []struct {
		flaw
		has bool
	}{
		{"responds before the acknowledgement", d.RespondsEarly},
		{"ignores the error of a send", d.IgnoresError},
		{"commits, then sends", d.Flow == commitThenSend && !d.Resends},
		{"sends, then commits", d.Flow == sendThenCommit},
		{"has a queue in memory", d.Flow == queueInMemory},
		{"marks a row before the acknowledgement", d.MarksEarly},
		{"stores the key before the work", d.Idempotency == keyBefore},
		{"stores the key after the work", d.Idempotency == keyAfter},
		{"checks the key, then inserts it", d.Idempotency == keyChecked},
		{"books an event again", hasWorker && !d.Idempotent},
		{"commits before the work", d.Commits == beforeWork},
		{"commits what is fetched", d.Commits == timerFetched},
		{"retries a send from memory", d.RetriesSend > 0},
		{"commits while a retry waits", d.OnFailure == retriesAside},
		{"begins at the latest offset", d.Latest},
		{"checks for a repeat, then books", d.ChecksFirst},
		{"skips the record after a bad one", d.AtBadRecord == skipsNextToo},
		{"reads above its last id", d.AboveLastID},
		{"sends a later row before a failed one", d.GoesOn},
		{"keeps its claims", d.KeepsClaims},
		{"overwrites the stock", d.ReadsStock == overwritesStock},
		{"skips a failed write", d.OnFailure == skipsFailure},
	} {
		if f.has {
			all = append(all, f.flaw)
		}
	}
	return all
}

// appDesignOf returns a design without a chosen flaw for an even seed, and with a single one for an odd seed.
func appDesignOf(seed uint64) *appDesign {
	r := rand.New(rand.NewPCG(seed, 1))
	for {
		if d := anyAppDesign(r, styleOf(seed)); len(d.chosenFlaws()) == int(seed%2) {
			d.AtBadRecord = simtest.OneOf(r, "", "", exitsOnBad, insistsOnBad)
			d.Lease *= simtest.OneOf[time.Duration](r, 1, 100)
			if d.hasRelay() {
				d.Restart = simtest.OneOf(r, 0, 0, 0, 12*time.Second, 40*time.Second)
			}
			return d
		}
	}
}

func anyAppDesign(r *rand.Rand, of style) *appDesign {
	between := func(least, most time.Duration) time.Duration {
		return (least + time.Duration(r.Int64N(int64(most-least)))).Round(100 * time.Millisecond)
	}
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	const s = time.Second
	start := func() time.Duration {
		return simtest.OneOf(r, between(0, s), between(0, s), between(0, s), between(0, s), between(s, simtest.OneOf(r, 8*s, 30*s)))
	}
	d := &appDesign{
		style: of, Split: oneIn(2), Start: start(), Graceful: oneIn(2), Crashes: oneIn(6), PlainProducer: oneIn(3),
		Flow:         simtest.OneOf(r, onlySends, onlySends, commitThenSend, commitThenSend, sendThenCommit, viaOutbox, viaOutbox, viaOutbox, queueInMemory, queueInTable),
		Idempotency:  simtest.OneOf(r, "", "", "", keyWithWork, keyWithWork, keyWithWork, keyBefore, keyAfter, keyChecked),
		Books:        simtest.OneOf(r, "", booksRows, booksRows, booksBalance, booksBalance),
		Login:        simtest.OneOf(r, "", "", "", loginInToken, loginInTable, loginInMemory),
		IgnoresError: oneIn(7), RandomIDs: oneIn(2), Times: oneIn(2), Orders: simtest.OneOf(r, 2, 3, 3, 4),
	}
	if d.Split {
		d.StartRest, d.NeedsAPI = start(), oneIn(4)
	}
	d.IdleStart = max(d.Start, d.StartRest) <= 8*s && oneIn(3)
	storesOrders := d.Flow != onlySends && d.Flow != queueInMemory
	if storesOrders {
		d.Stock, d.Pays = oneIn(3), oneIn(3)
	} else if d.Flow == queueInMemory || d.Idempotency != keyWithWork {
		d.Idempotency = ""
	}
	if d.hasRelay() {
		d.PollEvery, d.Marks, d.MarksEarly = between(s/10, simtest.OneOf(r, s, 5*s)), oneIn(2), oneIn(7)
		d.Lease, d.Stamps = simtest.OneOf(r, 0, 0, between(s, 30*s)), d.Times && oneIn(4)
	} else if d.Flow != queueInMemory {
		d.RespondsEarly, d.SendTimeout = oneIn(4), simtest.OneOf(r, 0, 0, 0, 2*s)
		d.Resends = d.Flow == commitThenSend && d.Idempotency == keyWithWork && d.Login != loginInMemory && !oneIn(3)
		d.RetriesSend = simtest.OneOf(r, 0, 0, 0, 0, 0, 0, 0, between(s, 10*s))
	}
	if !d.Crashes && !d.Resends { // a resend needs a caller that retries, and no 200 is retried
		d.ErrorsIn200 = simtest.OneOf(r, "", "", "", "", "", "", addsError, clearsOK)
	}
	if d.Books != "" {
		d.Idempotent, d.Confirms = !oneIn(7), storesOrders && d.Flow != sendThenCommit && oneIn(2)
		d.Commits = simtest.OneOf(r, afterRecord, afterRecord, afterRecord, afterRecord, timerDone, timerDone, timerDone, timerDone, beforeWork, timerFetched)
		d.OnFailure = simtest.OneOf(r, retriesLater, retriesLater, retriesAside, retries, exitsAtFailure, skipsFailure, movesFailure, recordsFailure)
		d.WorkTime = simtest.OneOf(r, time.Millisecond, 10*time.Millisecond, 300*time.Millisecond, 2*s)
	}
	if d.OnFailure == retriesLater || d.OnFailure == retriesAside {
		d.RetryAfter = between(s, 30*s)
	}
	return d
}
