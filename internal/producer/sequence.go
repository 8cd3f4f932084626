package producer

import "math"

// Sequences are int32 in 0..2147483647 and count the records that a producer sends to one
// partition; after 2147483647 comes 0 (KIP-98; in Kafka DefaultRecordBatch.incrementSequence).
// All of the project's arithmetic on them is in this file.

// wrap brings a sum or difference of sequences back into 0..2147483647. There are 1<<31
// sequences, so clearing the sign bit after an overflow gives the remainder.
func wrap(sequence int32) int32 { return sequence & math.MaxInt32 }

// NextSequence returns the sequence after the given one.
func NextSequence(sequence int32) int32 { return wrap(sequence + 1) }

// LastSequence returns the sequence of the last record of a batch with at least one record. It is
// less than first if the sequences wrap around within the batch.
func LastSequence(first, records int32) int32 { return wrap(first + (records - 1)) }

// InRange reports whether a batch with the given first sequence and record count contains a
// sequence. The arguments may come unchecked from a client: the result is false for a negative
// sequence and for a batch without records.
func InRange(first, records, sequence int32) bool {
	if first < 0 || sequence < 0 {
		return false
	}
	return wrap(sequence-first) < records
}

// Between returns how many sequences are between the end of a batch and a later sequence. It is 0 if the batch contains that sequence.
func Between(first, records, sequence int32) int32 { return max(0, wrap(sequence-first)-records) }

// IsAfter reports whether a sequence comes after another one, at most half of all sequences later.
func IsAfter(sequence, earlier int32) bool {
	return sequence != earlier && InRange(earlier, 1<<30, sequence)
}
