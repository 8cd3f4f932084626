package trial

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A Profile is what a service or an application does without faults, as far as that decides which cells it has.
type Profile struct {
	ended.Workload
	TxnCommits      int      // TxnOffsetCommit requests
	Acknowledges    int      // requests of a share consumer with acknowledgements
	Inputs, Outputs []string // topics
	Group           Membership
	Calls           []Calls

	Kinds  []Kind
	Data   []string // the fields that get no kinds although they have few values, see kinds.Choice
	Writes []Step   // each that both runs without faults make

	LastWrite *LastWrite // or nil
	BulkCalls []string   // the dependencies that get several records in one call
	Shares    Shares
	InputLags []InputLag
	// SharedRows has the tables in which the related records of those lags write one row together.
	SharedRows []string

	TopicEnd  *NamedRecord // the last record of the input topic that is finished first, while another still gets records; or nil
	LastTopic *NamedRecord // the first record of the last topic, if that waits for earlier files; or nil
	// InLastFile is the record in the middle of the last file, if that waits for earlier ones and the program commits nothing; or nil.
	InLastFile *NamedRecord

	Records    int // of the input
	Leading    int // how many of them precede the first record with all effects
	Partitions int // of the input topic with the most

	Overwritten []string   // the sinks whose rows later records replace or delete, and that snapshots judge
	Overwrite   *Overwrite // or nil

	// GetsInputAtOnce says that the program has exited in the run that feeds records one at a time, and has got the rest at its restart.
	GetsInputAtOnce bool

	HasJSONInput   bool // each input topic has JSON objects
	HasEncodedJSON bool `json:",omitempty"` // the same, but a schema encodes some

	HasWords  bool // some output is traced to the input by its words
	HasTotals bool // some output is an aggregate, or is only counted

	ForbidsDuplicates bool // in some output that is compared
	LeavesBatch       bool // the last records wait for a full batch

	HasSilentGroup bool // a group reads the input and commits nothing, while another commits
	// DependsOnBatches says that the program waits for full batches, leaves the last one uncommitted, and may overwrite rows.
	// Its final rows then depend on where that batch begins.
	DependsOnBatches bool

	IsOrdered   bool // the user has given --ordered
	ChecksOrder bool // --ordered finds a key with several outputs in a topic
	HasDisorder bool // those of some key come in another order in each run without faults

	Producers   []ended.Producer        // one for each topic that the program writes
	Idempotent  []string                // the topics whose batches have a producer id
	TopicWrites map[string]count.Writes // by topic
	// BusiestPartitions has the partition that gets the most records, for each topic in which several get some.
	BusiestPartitions map[string]int32

	Processes []ProcessProfile // of each process, if they have names
	Requests  []RequestProfile // that get faults; nil without --requests
	LeftOut   []string         // the labels of the operations that get none
	Process   ProcessProfile   // of the one process that a profile is about, see Profile.of
	Request   *RequestProfile  // that it is about, or nil

	Lags        []Lag     // of each relay and consumer that has a suitable pair of requests
	UntriedLags []Untried // why other related events get no cell

	MaxOperations int // see the constant

	Instances    int // see Program
	FixedAddress bool
	Retries      bool // see Program.Retry
	Disturbs     bool // there is a command that breaks a dependency

	Responses    []string // the dependencies that have a response of the user
	CallPatterns []string // see Program.Calls
}

// An Overwrite is two input records of which the newer overwrites a row of the older.
type Overwrite struct {
	Kind         int // of the older
	Older, Newer int
	Until        int // the longest prefix that has the rows of the newer
	Sink         string
}

// A LastWrite is the last of several writes for one record. Its Nth is more than 1 if the record has several items.
type LastWrite struct {
	Step
	Name   string // of the record, see Kind
	Record int
}

// A Membership says whether a program subscribes as a member of a group.
type Membership uint8

const (
	NoGroup Membership = iota
	DynamicGroup
	StaticGroup
)

// Reasons why a fault does not apply.
const (
	NoInput  = "there is no --input"
	NoMember = "it is no member of a group"
	NoWords  = "no output has a word of the input"
	NotAlone = "the program exited while the sweep fed it one record at a time; let it wait longer for a record"
)

// ShowsLostRecords reports whether a run with one more record can prove the loss of another, by words or by snapshots.
func (pr *Profile) ShowsLostRecords() bool { return pr.HasWords || pr.Overwritten != nil }

func (pr *Profile) IsShareConsumer() bool { return pr.Acknowledges > 0 }

// Parts returns the profile of each process, and with requests that of each process at each of them.
func (pr *Profile) Parts() (all []*Profile) {
	if pr.Requests == nil && pr.Processes == nil {
		return []*Profile{pr}
	}
	if pr.Requests == nil {
		for _, s := range pr.Processes {
			all = append(all, pr.of(s))
		}
	}
	for i := range pr.Requests {
		for _, s := range pr.Requests[i].Processes {
			all = append(all, pr.at(&pr.Requests[i], s))
		}
	}
	return all
}

// AtEachRequest returns the profile of the same process at each request that gets faults.
func (pr *Profile) AtEachRequest() []*Profile {
	return slices.DeleteFunc(pr.Parts(), func(part *Profile) bool { return part.Process.Instance != pr.Process.Instance })
}

// Reads reports whether the process of a profile consumes records.
func (pr *Profile) Reads() bool {
	return len(pr.Process.Inputs) > 0 || pr.Request == nil && pr.Records > 0 && pr.Has(NeedsInput)
}

// Calls are the calls of a program to one dependency.
type Calls struct {
	Dependency  string
	Kind        dependency.Kind
	Idle        []dependency.Call `json:",omitempty"` // without input
	Connections int
	Obstacle    string `json:",omitempty"` // see dependency.Activity
	Points      []dependency.Point
	Record      int                // the input record whose calls are the points
	Streams     []dependency.Point `json:",omitempty"` // see dependency.StreamPoints

	LacksTransactions bool `json:",omitempty"` // the database has a table that a rollback does not restore
	HasTwoPhases      bool `json:",omitempty"` // the program prepares transactions
}

// A Need is what a fault needs in a process.
type Need uint8

// The needs.
const (
	NeedsInput Need = iota // it reads the input of a service, or a record of a request
	NeedsWrite             // any process that writes or calls
	NeedsKey               // it makes the first write of a request with an idempotency key
)

// Has reports whether the process of a profile meets a need.
func (pr *Profile) Has(n Need) bool {
	switch r := pr.Request; {
	case n == NeedsWrite:
		return true
	case n == NeedsKey:
		return r != nil && r.HasKey && r.First != nil && r.FirstWriter().Instance == pr.Process.Instance
	case r != nil:
		return len(pr.Process.Inputs) > 0
	}
	return pr.Process.Instance <= trace.ReaderInstance
}

// CallsTo returns the calls to a dependency.
func (pr *Profile) CallsTo(name string) Calls {
	return pr.Calls[slices.IndexFunc(pr.Calls, func(c Calls) bool { return c.Dependency == name })]
}

// RecordOf returns the input record whose calls are the points of a dependency.
func (pr *Profile) RecordOf(name string) int { return pr.CallsTo(name).Record }

// PointsOf returns the points of a cell's dependency, and the cell's number among them, or 0.
func (pr *Profile) PointsOf(c cell.Cell) ([]dependency.Point, int) {
	n, _ := strconv.Atoi(cell.WithoutKind(c.Position))
	for _, calls := range pr.Calls {
		if i := slices.IndexFunc(pr.Kinds, func(k Kind) bool { return k.Name == c.Kind }); i >= 0 && c.Kind != "" {
			calls.Points = PointsAt(pr.Kinds[i].Steps, calls.Dependency)
		}
		if calls.Dependency == c.API && 1 <= n && n <= len(calls.Points) {
			return calls.Points, n
		}
	}
	return nil, 0
}

// WhyNoHold says why the sweep has no write to hold.
func (pr *Profile) WhyNoHold(what string) []Untried {
	if !slices.ContainsFunc(pr.Calls, func(c Calls) bool { return c.Dependency != spec.RegistryVariable }) {
		return NotTried(what, "the sweep cannot hold writes that go through no proxy", "--dependency")
	}
	if pr.GetsInputAtOnce {
		return NotTried(what, NotAlone, "")
	}
	// For example, the program writes only when a window closes.
	return NotTried(what, "no single record has caused a write to a dependency", "")
}

// HiddenCalls names the dependencies with calls that the proxy cannot read, also if other calls have cells.
func (pr *Profile) HiddenCalls() (left []Untried) {
	for _, c := range pr.Calls {
		if dependency.HidesCalls(c.Obstacle) {
			left = append(left, Untried{What: "faults at " + c.Dependency, Why: c.Obstacle})
		}
	}
	return left
}
