package recordbatch

import "github.com/twmb/franz-go/pkg/kmsg"

// NewSingle builds a batch with one record and no producer. The timestamp is in milliseconds since 1970.
func NewSingle(key, value []byte, timestamp int64) Batch {
	return Encode(kmsg.RecordBatch{
		Magic: 2, PartitionLeaderEpoch: -1, FirstTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: 1, Records: singleRecord(key, value),
	})
}
