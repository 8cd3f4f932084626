package trace

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// State is what the program has done so far, in all its instances.
type State struct {
	Requests   map[kmsg.Key]count.Requests
	Topics     map[string]Topic
	Inputs     map[Partition]Input
	Written    map[Partition]int64 `json:",omitempty"` // the offset after the last record that it has written
	Groups     map[string]bool     // that it has joined
	Unknown    map[string]bool     // topics that did not exist when it last asked for them
	HadUnknown bool                `json:",omitempty"` // Unknown has had a topic, which may exist by now
	Created    map[string]int      `json:"-"`          // the number of partitions with which it has tried to create a topic
	// Joins counts the SyncGroup and OffsetFetch requests of each group. A member sends one of them when it gets partitions.
	Joins map[string]int `json:"-"`
	// Transactions has the transactional ids that the program has used.
	Transactions map[string]Transaction

	Lives    []Life           // in the order in which they began
	Commits  []Commit         // the first ones that advanced an offset
	Rewinds  []Commit         `json:",omitempty"` // the first ones below an earlier one
	Failures []Failure        // the first ones
	Errors   []BrokerError    `json:",omitempty"` // the first ones after the fault
	Rejected []RejectedCommit `json:",omitempty"` // the first ones
	Expired  []ExpiredOffset  `json:",omitempty"` // the first ones
	// Unstable has the first offsets that were pending in a transaction while a life has asked for them without RequireStable.
	Unstable []PendingOffset `json:",omitempty"`
	// CommitLag is the longest time from a fetch to its commit.
	CommitLag time.Duration
	Survivors []Survivor
	Active    time.Time `json:"-"` // when a group or a transaction last changed
	Advanced  time.Time `json:"-"` // when a life last made a call for a record for the first time
}

// UsesGroup reports whether the program has joined a consumer group, or has committed offsets for one.
func (s *State) UsesGroup() bool { return len(s.Groups)+len(s.Commits) > 0 }

// A Location is where an input record is stored.
type Location struct {
	Partition Partition
	Offset    int64 // -1 until it is written
}

// A Partition is a partition of a topic. It can be a key in JSON.
type Partition wire.TopicPartition

func (p Partition) String() string { return wire.TopicPartition(p).String() }

// MarshalText implements encoding.TextMarshaler.
func (p Partition) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Partition) UnmarshalText(text []byte) error {
	topic, number := "", string(text)
	if i := strings.LastIndexByte(number, '-'); i >= 0 {
		topic, number = number[:i], number[i+1:]
	}
	n, err := strconv.ParseInt(number, 10, 32)
	*p = Partition{topic, int32(n)}
	return err
}

// A Life is one process of one instance, from its start to its end. Each connection belongs to one life.
type Life struct {
	Instance  int
	Ended     bool
	Connected bool // it has sent a request
	Joining   int  // its JoinGroup and SyncGroup requests that wait
	InFlight  int  // its requests that write, and have no response yet
	Assigned  int  // how often a group has given it an assignment
	Members   []Member
	Positions map[Partition]Position // of the partitions that it fetches
	Delivered time.Time              `json:"-"` // when it last got records
	Polled    time.Time              `json:"-"` // when its last Fetch has ended, also one without records
	FetchWait time.Duration          `json:"-"` // the longest that it has let a Fetch wait for records
}

// A Member is a membership in a group.
type Member struct {
	Group, ID string
	Static    bool

	RebalanceTimeout time.Duration `json:"-"` // after which Kafka removes it if it has not taken part in a rebalance
}

// A Position is how far one life has read a partition.
type Position struct {
	First   int64 // the offset at which it began
	Fetched int64 // the offset after the last record that it has got
}

// Got reports whether the life has got the record at an offset.
func (l *Life) Got(p Partition, offset int64) bool {
	at, ok := l.Positions[p]
	return ok && at.First <= offset && offset < at.Fetched
}

// Current returns the last life of an instance, which is empty if the instance has had none.
func (s *State) Current(instance int) *Life {
	for i := range slices.Backward(s.Lives) {
		if s.Lives[i].Instance == instance {
			return &s.Lives[i]
		}
	}
	return &Life{Instance: instance, Ended: true}
}

// A Commit is an offset that a life has committed.
type Commit struct {
	Partition Partition
	Offset    int64
	Group     string
	Life      int     // an index of State.Lives
	Seconds   float64 // as in its Event
}

// CommitPast returns the first commit that covers the record at an offset. If several groups cover it, that is the commit of the last one.
func (s *State) CommitPast(p Partition, offset int64) (last Commit, ok bool) {
	var groups []string
	for _, c := range s.Commits {
		if c.Partition == p && c.Offset > offset && !slices.Contains(groups, c.Group) {
			last, groups = c, append(groups, c.Group)
		}
	}
	return last, groups != nil
}

// A Failure is a Produce request for which a life has got an error, or no response.
type Failure struct {
	Life     int
	Seconds  float64 // when the life could know
	Rejected bool    // with an error code
}

// A Survivor is a client that goes on reading a topic after its life has ended.
type Survivor struct{ Client, Topic string }

// A Topic is what the program has done with a topic.
type Topic struct {
	count.Writes

	Produces int             // requests with the first attempt of a batch
	Records  int             // in those batches
	Client   string          // that first wrote to it
	Software string          `json:",omitempty"` // the library of a client that wrote to it
	HasIDs   bool            `json:",omitempty"` // its batches have a producer id, as with idempotence
	Starts   map[int32]int64 // the lowest offset that the program wrote, by partition; never changed
	Active   time.Time       `json:"-"` // when records were last written, fetched or committed
}

// An Input is how far the program has come in a partition that it reads.
type Input struct {
	Committed int64 // by all groups that count, see Trace.CountGroups
	// Groups has the offset of each group that reads or commits here, 0 without a commit. It is never changed.
	Groups    map[string]int64 `json:",omitempty"`
	Delivered []Range          // to any life; never changed
	Repeated  []Range          // delivered more than once; never changed
	Rejected  []Range          // by a share consumer; never changed
}

// A Range is the offsets from First up to End, which is not included.
type Range struct{ First, End int64 }

// String returns the range as people read it, such as: offsets 4 to 7.
func (r Range) String() string {
	if r.End == r.First+1 {
		return fmt.Sprint("offset ", r.First)
	}
	return fmt.Sprintf("offsets %d to %d", r.First, r.End-1)
}

// WasDelivered reports whether any life has got the record at an offset.
func (in *Input) WasDelivered(offset int64) bool { return covers(in.Delivered, offset) }

// WasRepeated reports whether the record at an offset was delivered more than once.
func (in *Input) WasRepeated(offset int64) bool { return covers(in.Repeated, offset) }

// WasRejected reports whether a share consumer has rejected the record at an offset.
func (in *Input) WasRejected(offset int64) bool { return covers(in.Rejected, offset) }

func covers(all []Range, offset int64) bool {
	return slices.ContainsFunc(all, func(r Range) bool { return r.First <= offset && offset < r.End })
}

// A Transaction is the state of a transactional id as its client knows it. The broker may have aborted it since.
type Transaction struct {
	Open bool
	Life int // that last used it
}

// Abandoned returns the transactional ids that a life has left open when it ended.
func (s *State) Abandoned() (ids []string) {
	for id, txn := range s.Transactions {
		if txn.Open && s.Lives[txn.Life].Ended {
			ids = append(ids, id)
		}
	}
	return ids
}

// Reads reports whether any life has fetched from a partition.
func (s *State) Reads(p Partition) bool {
	return slices.ContainsFunc(s.Lives, func(l Life) bool { _, ok := l.Positions[p]; return ok })
}

// HasIgnoredCommit reports whether a life has begun to read a partition elsewhere than at the offset that an earlier life had left.
// It is false if several groups read the partition.
func (s *State) HasIgnoredCommit(p Partition) bool {
	if len(s.Inputs[p].Groups) != 1 {
		return false
	}
	for i, life := range s.Lives {
		committed := int64(0)
		for _, c := range s.Commits {
			if c.Partition == p && c.Life < i {
				committed = c.Offset
			}
		}
		if at, reads := life.Positions[p]; reads && committed > 0 && at.First != committed {
			return true
		}
	}
	return false
}

// IsShareConsumer reports whether the program reads as a member of a share group.
func (s *State) IsShareConsumer() bool { return s.Requests[kmsg.ShareFetch].Arrived > 0 }

// clone returns a state that later requests do not change. The slices only grow, and so are shared.
func (s *State) clone() State {
	c := *s
	c.Topics, c.Inputs = maps.Clone(s.Topics), maps.Clone(s.Inputs)
	c.Created, c.Joins = maps.Clone(s.Created), maps.Clone(s.Joins)
	c.Groups, c.Unknown, c.Transactions = maps.Clone(s.Groups), maps.Clone(s.Unknown), maps.Clone(s.Transactions)
	c.Written, c.Lives = maps.Clone(s.Written), slices.Clone(s.Lives)
	for i := range c.Lives {
		if l := &c.Lives[i]; !l.Ended {
			l.Positions = maps.Clone(l.Positions)
		}
	}
	return c
}

// maxTracked is the number of topics, partitions, groups, transactional ids, commits and failures that a Trace follows, each.
const maxTracked = 10_000

// put sets a value unless the map is full.
func put[K comparable, V any](m map[K]V, key K, value V) {
	if _, ok := m[key]; ok || len(m) < maxTracked {
		m[key] = value
	}
}

// add appends a value unless the slice is full.
func add[V any](all []V, value V) []V {
	if len(all) < maxTracked {
		return append(all, value)
	}
	return all
}

// HasReadAgain reports whether any record was delivered more than once.
func (s *State) HasReadAgain() bool {
	for _, in := range s.Inputs {
		if len(in.Repeated) > 0 {
			return true
		}
	}
	return false
}
