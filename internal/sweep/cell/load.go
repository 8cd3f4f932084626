package cell

import (
	"slices"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A Load is what a service does without faults, as far as that decides which cells it has.
type Load struct {
	Workload
	TxnCommits      int      // TxnOffsetCommit requests
	Acknowledges    int      // requests of a share consumer with acknowledgements
	Inputs, Outputs []string // topics
	Group           Membership
	Calls           []Calls

	Kinds  []Kind
	Data   []string // the fields that get no kinds although they have few values, see kinds.Choice
	Writes []Step   // each that both runs without faults make

	Records    int // of the input
	Prelude    int // how many of them precede the first record with all effects
	Partitions int // of the input topic with the most

	HasWords  bool // some output is traced to the input by its words
	HasTotals bool // some output is an aggregate, or is only counted

	Shares   []Share       // of each process, if they have names
	Requests []RequestLoad // that get faults; nil without --requests
	LeftOut  []string      // the labels of the operations that get none
	Share    Share         // of the one process that a load is about, see Load.of
	Request  *RequestLoad  // that it is about, or nil

	MaxOperations int // see the constant

	Instances    int // see Program
	FixedAddress bool
	Retries      bool // see Program.Retry
	Disturbs     bool // there is a command that breaks a dependency

	Responses    []string // the dependencies that have a response of the user
	CallPatterns []string // see Program.Calls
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
)

func (l *Load) IsShareConsumer() bool { return l.Acknowledges > 0 }

// Parts returns the load of each process, and with requests that of each process at each of them.
func (l *Load) Parts() (all []*Load) {
	if l.Requests == nil && l.Shares == nil {
		return []*Load{l}
	}
	if l.Requests == nil {
		for _, s := range l.Shares {
			all = append(all, l.of(s))
		}
	}
	for i := range l.Requests {
		for _, s := range l.Requests[i].Shares {
			all = append(all, l.at(&l.Requests[i], s))
		}
	}
	return all
}

// AtEachRequest returns the load of the same process at each request that gets faults.
func (l *Load) AtEachRequest() []*Load {
	return slices.DeleteFunc(l.Parts(), func(part *Load) bool { return part.Share.Instance != l.Share.Instance })
}

// Reads reports whether the process of a load consumes records.
func (l *Load) Reads() bool {
	return len(l.Share.Inputs) > 0 || l.Request == nil && l.Records > 0 && l.Has(NeedsInput)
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
}

// A Need is what a fault needs in a process.
type Need uint8

// The needs.
const (
	NeedsInput Need = iota // it reads the input of a service, or a record of a request
	NeedsWrite             // any process that writes or calls
	NeedsKey               // it makes the first write of a request with an idempotency key
)

// Has reports whether the process of a load meets a need.
func (l *Load) Has(n Need) bool {
	switch r := l.Request; {
	case n == NeedsWrite:
		return true
	case n == NeedsKey:
		return r != nil && r.HasKey && r.First != nil && r.FirstWriter().Instance == l.Share.Instance
	case r != nil:
		return len(l.Share.Inputs) > 0
	}
	return l.Share.Instance <= stage.ReaderNumber
}

// CallsTo returns the calls to a dependency.
func (l *Load) CallsTo(name string) Calls {
	return l.Calls[slices.IndexFunc(l.Calls, func(c Calls) bool { return c.Dependency == name })]
}

// RecordOf returns the input record whose calls are the points of a dependency.
func (l *Load) RecordOf(name string) int { return l.CallsTo(name).Record }

// PointsOf returns the points of a cell's dependency, and the cell's number among them, or 0.
func (l *Load) PointsOf(c Cell) ([]dependency.Point, int) {
	n, _ := strconv.Atoi(WithoutKind(c.Position))
	for _, calls := range l.Calls {
		if i := slices.IndexFunc(l.Kinds, func(k Kind) bool { return k.Name == c.Kind }); i >= 0 && c.Kind != "" {
			calls.Points = PointsAt(l.Kinds[i].Steps, calls.Dependency)
		}
		if calls.Dependency == c.API && 1 <= n && n <= len(calls.Points) {
			return calls.Points, n
		}
	}
	return nil, 0
}

// HiddenCalls names the dependencies with calls that the proxy cannot read, also if other calls have cells.
func (l *Load) HiddenCalls() (left []Untried) {
	for _, c := range l.Calls {
		if dependency.HidesCalls(c.Obstacle) {
			left = append(left, Untried{What: "faults at " + c.Dependency, Why: c.Obstacle})
		}
	}
	return left
}
