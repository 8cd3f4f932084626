package recordbatch

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// NewTxnMarker builds the control batch that ends a transaction in one partition (KIP-98;
// EndTransactionMarker and ControlRecordType in Kafka). Its only record has the result,
// commit or abort, in its key. The timestamp is in milliseconds since 1970.
func NewTxnMarker(producerID int64, epoch int16, commit bool, timestamp int64) Batch {
	key := kmsg.ControlRecordKey{Type: kmsg.ControlRecordKeyTypeAbort}
	if commit {
		key.Type = kmsg.ControlRecordKeyTypeCommit
	}
	var value kmsg.EndTxnMarker // the coordinator's epoch is 0
	return Encode(kmsg.RecordBatch{
		Magic: 2, PartitionLeaderEpoch: -1, Attributes: transactionalBit | controlBit,
		FirstTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: producerID, ProducerEpoch: epoch, FirstSequence: -1,
		NumRecords: 1, Records: singleRecord(key.AppendTo(nil), value.AppendTo(nil)),
	})
}

// IsCommit reports whether a control batch commits a transaction.
func IsCommit(raw []byte) (commit bool) {
	Each(raw, MaxDecompressed, func(r Record) error { // another batch does not
		var key kmsg.ControlRecordKey
		commit = key.ReadFrom(r.Key) == nil && key.Type == kmsg.ControlRecordKeyTypeCommit
		return nil
	})
	return commit
}

// singleRecord encodes the first record of a batch, with the timestamp of the batch.
func singleRecord(key, value []byte) []byte {
	body := []byte{0, 0, 0} // attributes, timestamp delta, offset delta
	body = kbin.AppendVarintBytes(body, key)
	body = kbin.AppendVarintBytes(body, value)
	body = kbin.AppendVarint(body, 0) // headers
	return append(kbin.AppendVarint(nil, int32(len(body))), body...)
}
