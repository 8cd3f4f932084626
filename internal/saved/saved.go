// Package saved defines the entries in which a broker keeps its state: the format of the folder of --data, without the files.
//
// An entry is a record batch (batch.go), or a Change in JSON. The types are used for nothing else, so that no other change of the code
// changes the format. Those of the sequence check are in producer/saved.go, because that package imports nothing of ours.
//
// Every later release has to read these entries. So never rename or remove a field, or change its meaning. A new field is safe,
// because an older release rejects a folder that uses it.
package saved

import (
	"bytes"
	"encoding/json"

	"github.com/fencepostmq/fencepost/internal/producer"
)

// A Change has exactly one of its fields.
type Change struct {
	Start          *Start          `json:"start,omitempty"`
	Topic          *Topic          `json:"topic,omitempty"`
	DeleteTopic    *TopicID        `json:"delete_topic,omitempty"`
	DeletedTopics  *DeletedTopics  `json:"deleted_topics,omitempty"`
	Configs        *Configs        `json:"configs,omitempty"`
	Leader         *Leader         `json:"leader,omitempty"`
	Trim           *Trim           `json:"trim,omitempty"`
	Compaction     *Compaction     `json:"compaction,omitempty"`
	Partition      *PartitionState `json:"partition,omitempty"`
	NextProducerID int64           `json:"next_producer_id,omitempty"`
	Transaction    *Transaction    `json:"transaction,omitempty"`
	Groups         []Group         `json:"groups,omitempty"` // one entry, because a transaction commits to all its groups or to none
	Share          *Share          `json:"share,omitempty"`
	Registry       *Request        `json:"registry,omitempty"`
	ACLs           *ACLs           `json:"acls,omitempty"`
}

// Encode returns the entry of a change.
func (c Change) Encode() []byte {
	entry, _ := json.Marshal(c) // it has only plain values
	return entry
}

// DecodeChange returns an error if an entry has a field that this release does not know.
func DecodeChange(entry []byte) (c Change, err error) {
	d := json.NewDecoder(bytes.NewReader(entry))
	d.DisallowUnknownFields()
	err = d.Decode(&c)
	return c, err
}

// A Start is the first entry of each start of the broker, and of each snapshot.
type Start struct {
	ClusterID string  `json:"cluster_id"`
	Brokers   []int32 `json:"brokers"`
	Memory    int64   `json:"memory"` // the limit for the records of the entries that follow; 0 for none
}

// A Topic is new, or has more partitions than before.
type Topic struct {
	Name     string          `json:"name"`
	ID       TopicID         `json:"id"`
	Configs  map[string]Text `json:"configs,omitempty"`
	Replicas [][]int32       `json:"replicas"` // by partition
	Leaders  []int32         `json:"leaders"`  // by partition; a first replica that is down does not lead
}

// DeletedTopics is what the broker remembers of the topics that were deleted before a snapshot.
type DeletedTopics struct {
	Names           map[TopicID]string                    `json:"names"`
	FirstGeneration uint64                                `json:"first_generation"` // of the ids of new topics
	Positions       map[string][][]producer.SavedPosition `json:"positions"`        // by topic and partition
}

// Configs replace all configs of a topic, a group, a broker or the cluster.
type Configs struct {
	Type   int8            `json:"type"` // Kafka's number for the type of resource
	Name   Text            `json:"name"`
	Values map[string]Text `json:"values,omitempty"`
}

// A Partition names a partition.
type Partition struct {
	TopicID TopicID `json:"topic_id"`
	Number  int32   `json:"partition"`
}

// A Leader has the replicas of a partition, and its leaders so far.
type Leader struct {
	Partition
	Replicas []int32      `json:"replicas"`
	Leader   int32        `json:"leader"` // -1 for none
	Epoch    int32        `json:"epoch"`
	Epochs   []EpochStart `json:"epochs,omitempty"`
}

// An EpochStart is the first offset of a leader epoch.
type EpochStart struct {
	Epoch int32 `json:"epoch"`
	Start int64 `json:"start"`
}

// A Trim raises the log start offset.
type Trim struct {
	Partition
	Start int64 `json:"start"`
}

// A Compaction removes and replaces batches. A large one has several entries, in the order of their offsets.
type Compaction struct {
	Partition
	Removed  []OffsetRange `json:"removed,omitempty"`  // each batch that begins in one of these
	Replaced [][]byte      `json:"replaced,omitempty"` // each takes the place of the batch with its first offset
	Emptied  []int64       `json:"emptied,omitempty"`  // the markers of the aborted transactions that have no batch any more
}

// An OffsetRange has the offsets from First to Last.
type OffsetRange struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// A PartitionState has what no longer follows from the batches once some of them are gone. It removes the batches outside its offsets.
type PartitionState struct {
	Partition
	Start     int64            `json:"start"`
	End       int64            `json:"end"`
	Producers producer.Saved   `json:"producers"`
	Open      map[int64]int64  `json:"open,omitempty"`    // the first offset of each open transaction, by producer id
	Markers   map[int64]Marker `json:"markers,omitempty"` // the newest one, by producer id
}

// A Marker is the place of a transaction marker.
type Marker struct {
	Offset    int64 `json:"offset"`
	Timestamp int64 `json:"timestamp"`
}

// A Producer is a producer id with its epoch.
type Producer struct {
	ID    int64 `json:"id"`
	Epoch int16 `json:"epoch"`
}

// A Transaction is the state of a transactional id.
type Transaction struct {
	ID       Text           `json:"id"`
	Producer Producer       `json:"producer"`
	Previous Producer       `json:"previous"`
	State    string         `json:"state"`           // as in DescribeTransactions
	Timeout  int32          `json:"timeout"`         // in ms
	Started  int64          `json:"started"`         // in ms since 1970
	Added    []TxnPartition `json:"added,omitempty"` // since the last entry of the open transaction

	// Decision ends the open transaction. Its markers and offsets follow, and then an entry without a decision.
	Decision *Decision `json:"decision,omitempty"`
}

// A TxnPartition is a partition of a transaction. That of a group's offsets has no topic id.
type TxnPartition struct {
	Topic   string  `json:"topic"`
	TopicID TopicID `json:"topic_id,omitzero"`
	Number  int32   `json:"partition"`
}

// A Decision has the content of a transaction's markers.
type Decision struct {
	Producer Producer `json:"producer"`
	Commit   bool     `json:"commit"`
}

// A Group has the type of a group, and its offsets for some partitions. Those of other partitions stay.
type Group struct {
	ID           Text           `json:"id"`
	Deleted      bool           `json:"deleted,omitempty"`
	Type         string         `json:"type,omitempty"` // as in ListGroups
	ProtocolType Text           `json:"protocol_type,omitempty"`
	Partitions   []GroupOffsets `json:"partitions,omitempty"`
}

// GroupOffsets replace all offsets of a group for one partition.
type GroupOffsets struct {
	Topic     string           `json:"topic"`
	Number    int32            `json:"partition"`
	Committed *Offset          `json:"committed,omitempty"`
	Pending   map[int64]Offset `json:"pending,omitempty"` // in open transactions, by producer id
}

// An Offset is a committed or a pending offset.
type Offset struct {
	Offset      int64 `json:"offset"`
	LeaderEpoch int32 `json:"leader_epoch"`
	Metadata    Text  `json:"metadata,omitempty"`
	Time        int64 `json:"time"`                 // in ms since 1970
	Expires     int64 `json:"expires,omitempty"`    // the same, if its commit had a retention time
	Superseded  bool  `json:"superseded,omitempty"` // by a later commit outside the transaction
}

// A Share is the start offset of a share group in a partition.
type Share struct {
	Group Text `json:"group"`
	Partition
	Start int64 `json:"start"` // -1 deletes it
}

// A Request has changed the schema registry.
type Request struct {
	Method   string `json:"method"`
	Target   Text   `json:"target"` // the path and the query
	Body     Text   `json:"body,omitempty"`
	SchemaID int    `json:"schema_id,omitempty"` // that a registration has returned
}

// ACLs are created and deleted. It does no harm if one already exists, or is already gone.
type ACLs struct {
	Created []ACL `json:"created,omitempty"`
	Deleted []ACL `json:"deleted,omitempty"`
}

// An ACL has the fields of CreateAcls, with Kafka's numbers.
type ACL struct {
	ResourceType int8 `json:"resource_type"`
	Name         Text `json:"name"`
	PatternType  int8 `json:"pattern_type"`
	Principal    Text `json:"principal"`
	Host         Text `json:"host"`
	Operation    int8 `json:"operation"`
	Permission   int8 `json:"permission"`
}
