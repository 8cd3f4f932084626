package trace

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An Act is an event with the facts by which it is tied to input records. Its Seconds are its beginning.
type Act struct {
	Event
	Ended float64
	Life  int // an index of State.Lives; -1 if it belongs to no process

	Ranges  map[Partition]Range `json:",omitempty"` // that a fetch has delivered
	Offsets map[Partition]int64 `json:",omitempty"` // that a commit has
	Topic   string              `json:",omitempty"` // of a Produce, which has an act for each
	Shape   string              `json:",omitempty"` // of a call
	Uncut   string              `json:",omitempty"` // the text of a call before it was cut, if it was
	SQL     *access.Summary     `json:",omitempty"` // of a call to a database
	Carries

	Writes  bool  `json:",omitempty"` // it may change something
	Chatter bool  `json:",omitempty"` // a driver makes it for its connection, such as a login
	Applied bool  `json:",omitempty"` // the server has handled it without an error
	NoAck   bool  `json:",omitempty"` // a Produce has acks=0
	Rows    *int  `json:",omitempty"` // that a statement has changed or returned
	Answer  *bool `json:",omitempty"` // of a statement that has returned only true or false

	Acknowledges bool   `json:",omitempty"` // the request has acknowledgements of a share group
	ExitCode     int    `json:",omitempty"` // of a process that has exited
	Brief        string `json:",omitempty"` // what a story says in place of Text, such as: killed

	// Conn is the connection of a call, or the transactional id of a request.
	Conn string  `json:",omitempty"`
	Txn  TxnPart `json:",omitempty"`
}

// WholeText returns the text of an act before it was cut for reports.
func (a *Act) WholeText() string { return cmp.Or(a.Uncut, a.Text) }

// Access returns the tables and columns that an act uses.
func (a *Act) Access() *access.Summary { return access.Of(a.SQL, a.WholeText()) }

// ChangedRows returns the number of rows that a write has changed, or 1 if the server has not reported it.
func (a *Act) ChangedRows() int {
	if a.Rows == nil {
		return 1
	}
	return *a.Rows
}

// Carries has the input records whose words are in a request.
type Carries struct {
	Inputs  []int `json:",omitempty"` // by a word that names the record
	Numbers []int `json:",omitempty"` // by a number of the record, which the request may have by chance
	Shared  []int `json:",omitempty"` // by an id that several records have: the first of them
	// ByWords is nil unless the words name a record of a file that is not open yet. Then it has what Inputs would be with all files open.
	ByWords []int `json:",omitempty"`

	OfInput bool `json:",omitempty"` // a word tells it from what the program writes on its own; false if it writes nothing so
}

// Named returns the records that the words of a request name, whenever it comes.
func (c *Carries) Named() []int {
	if c.ByWords != nil {
		return c.ByWords
	}
	return c.Inputs
}

// Add adds what another part of the request carries.
func (c *Carries) Add(other Carries) {
	if c.ByWords != nil || other.ByWords != nil {
		c.ByWords = append(slices.Clip(c.Named()), other.Named()...)
	}
	c.Inputs = append(c.Inputs, other.Inputs...)
	c.Numbers = append(c.Numbers, other.Numbers...)
	c.Shared = append(c.Shared, other.Shared...)
	c.OfInput = c.OfInput || other.OfInput
}

// A TxnPart says what an act does in the transaction of its connection.
type TxnPart string

// The parts. A statement between Begins and its end is Inside, too.
const (
	Begins  TxnPart = "begins"
	Inside  TxnPart = "inside"
	Commits TxnPart = "commits"
	Aborts  TxnPart = "aborts"
)

// MaxActs is the number of acts that a Trace keeps: the first ones.
const MaxActs = 20_000

// KeepActs begins to keep acts. carries returns the input records that a batch names, and is called concurrently.
func (t *Trace) KeepActs(carries func(*wire.Batch) Carries) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.carries = carries
}

// Acts returns the acts, in the order in which they have ended. The caller must not change them: they are megabytes, and so are not copied.
func (t *Trace) Acts() []Act {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.acts)
}

// MakeRoom forgets the acts so far if they are more than half of MaxActs, and reports whether it has.
func (t *Trace) MakeRoom() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	isFull := len(t.acts) > MaxActs/2
	if isFull {
		t.acts = nil
	}
	return isFull
}

func (t *Trace) keepsActsLocked() bool { return t.carries != nil && len(t.acts) < MaxActs }

// recordLocked adds an event that has just ended to the timeline, and its acts.
func (t *Trace) recordLocked(began time.Time, e Event, acts ...Act) {
	e.Seconds = t.events.seconds(began)
	e.Process = cmp.Or(t.nameLocked(e.Instance), e.Process)
	t.events.add(e)
	for _, a := range acts {
		if a.Event, a.Ended = e, t.events.seconds(time.Now()); t.keepsActsLocked() {
			t.acts = append(t.acts, a)
		}
	}
}

// nameLocked returns the name of an instance's process, or "".
func (t *Trace) nameLocked(instance int) string {
	if 0 < instance && instance <= len(t.names) {
		return t.names[instance-1]
	}
	return ""
}

// Note adds an event that is no request.
func (t *Trace) Note(e Event) { t.NoteAct(time.Now(), Act{Event: e}) }

// NoteAct adds an act that is no request, and has just ended.
func (t *Trace) NoteAct(began time.Time, a Act) {
	t.mu.Lock()
	defer t.mu.Unlock()
	a.Life = -1
	for i, l := range t.state.Lives {
		if l.Instance == a.Instance {
			a.Life = i
		}
	}
	if a.Kind == Called && (a.Error != "" || a.Response == Delivered) {
		t.countLocked(Attempt{a.Instance, a.Dependency, a.Text}, a.Error)
	}
	t.advanceLocked(&a)
	t.recordLocked(began, a.Event, a)
}

// A step is one sort of call that a life makes for an input record.
type step struct {
	life, input int
	shape       string
}

// advanceLocked follows State.Advanced. A poll may name a record, too, but then always the same.
func (t *Trace) advanceLocked(a *Act) {
	before := len(t.steps)
	for _, input := range a.Inputs {
		put(t.steps, step{a.Life, input, a.Shape}, true)
	}
	if len(t.steps) > before {
		t.state.Advanced = time.Now()
	}
}

// carriedBy returns what the batches of a request carry, by topic. It runs before the broker takes ownership of them.
func carriedBy(req *wire.Request, carries func(*wire.Batch) Carries) map[string]Carries {
	all := make(map[string]Carries)
	for i := range req.Batches {
		b := &req.Batches[i]
		c := all[b.Topic]
		c.Add(carries(b))
		all[b.Topic] = c
	}
	return all
}

// delivers adds records to the act of a fetch.
func (x *exchange) delivers(p Partition, r Range) {
	if earlier, ok := x.act.Ranges[p]; ok {
		r = Range{min(earlier.First, r.First), max(earlier.End, r.End)}
	} else if x.act.Ranges == nil {
		x.act.Ranges = make(map[Partition]Range)
	}
	x.act.Ranges[p] = r
}

// commits adds an offset to the act of a commit.
func (x *exchange) commits(p Partition, offset int64) {
	if x.act.Offsets == nil {
		x.act.Offsets = make(map[Partition]int64)
	}
	x.act.Offsets[p] = offset
}

// acts returns those of a request that has ended.
func (x *exchange) acts() (all []Act) {
	a := x.act
	a.Life = x.life
	produce, isProduce := x.req.Body.(*kmsg.ProduceRequest)
	if !isProduce {
		return []Act{a}
	}
	a.NoAck = produce.Acks == 0
	if produce.TransactionID != nil {
		a.Conn, a.Txn = *produce.TransactionID, Inside
	}
	for _, topic := range slices.Sorted(maps.Keys(x.carried)) {
		a.Topic, a.Carries, a.Writes, a.Applied = topic, x.carried[topic], true, isStored(x.reply.Result, topic)
		all = append(all, a)
	}
	return all
}

func isStored(result kmsg.Response, topic string) bool {
	resp, ok := result.(*kmsg.ProduceResponse)
	return ok && slices.ContainsFunc(resp.Topics, func(t kmsg.ProduceResponseTopic) bool {
		return t.Topic == topic && slices.ContainsFunc(t.Partitions, func(p kmsg.ProduceResponseTopicPartition) bool { return p.ErrorCode == 0 })
	})
}
