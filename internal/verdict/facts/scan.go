package facts

import (
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict/identity"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// MaxIdentities is the number of records of a topic that are compared by identity. Each takes about 50 bytes.
	MaxIdentities = 5_000_000
	// MaxCopies is the number of records that a Repeat lists.
	MaxCopies = 8
)

// A Scan has the records in the log of a topic that have the same identity. It needs less memory than the history, and covers all
// visible records, also those that no client has sent.
type Scan struct {
	Identity identity.Identity
	Repeats  map[uint64]*Repeat // by Record.Hash
	Without  int                // records that do not have the identity
	Beyond   int                // records beyond MaxIdentities

	first map[uint64]place
}

type place struct {
	partition int32
	offset    int64
}

// A Repeat is an identity that several records have.
type Repeat struct {
	Name   string   // such as: key "o-41"
	Copies []Stored // the first MaxCopies
	Count  int      // of all copies
}

// Stored is where a record is stored. The producer of a first copy is not kept, and has the id -1.
type Stored struct {
	Partition int32
	Offset    int64
	Producer
}

// NewScan returns a scan without records.
func NewScan(id identity.Identity) *Scan {
	return &Scan{Identity: id, Repeats: map[uint64]*Repeat{}, first: map[uint64]place{}}
}

// Add adds a visible record. It never fails.
func (s *Scan) Add(partition int32, b *kmsg.RecordBatch, r *recordbatch.Record) error {
	found, ok := s.Identity.Of(r.Key, r.Value, r.Headers)
	if !ok {
		s.Without++
		return nil
	}
	hash := HashBytes(found)
	first, known := s.first[hash]
	switch {
	case !known && len(s.first) < MaxIdentities:
		s.first[hash] = place{partition, r.Offset}
	case !known:
		s.Beyond++
	default:
		again := s.Repeats[hash]
		if again == nil {
			again = &Repeat{Name: s.Identity.Name() + " " + Quote(found), Copies: []Stored{{first.partition, first.offset, Producer{-1, -1}}}, Count: 1}
			s.Repeats[hash] = again
		}
		again.Count++
		if len(again.Copies) < MaxCopies {
			again.Copies = append(again.Copies, Stored{partition, r.Offset, Producer{b.ProducerID, b.ProducerEpoch}})
		}
	}
	return nil
}

// Finish frees the memory of the identities that occur once. No record may be added afterwards.
func (s *Scan) Finish() { s.first = nil }
