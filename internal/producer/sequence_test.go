package producer_test

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const (
	highest   = int32(math.MaxInt32) // the last sequence before the wrap
	sequences = uint64(1) << 31      // how many sequences there are
)

func TestNextSequence(t *testing.T) {
	for _, tt := range []struct {
		name           string
		sequence, want int32
	}{
		{"counts from the first sequence", 0, 1},
		{"counts on", 41, 42},
		{"reaches the highest", highest - 1, highest},
		{"wraps to 0 after the highest", highest, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := producer.NextSequence(tt.sequence); got != tt.want {
				t.Errorf("NextSequence(%d) = %d, want %d", tt.sequence, got, tt.want)
			}
		})
	}
}

func TestLastSequence(t *testing.T) {
	for _, tt := range []struct {
		name                 string
		first, records, want int32
	}{
		{"of one record is the first", 7, 1, 7},
		{"of three records", 0, 3, 2},
		{"ends exactly at the highest", highest - 2, 3, highest},
		{"of one record at the highest", highest, 1, highest},
		{"wraps to 0 by one record", highest, 2, 0},
		{"straddles the wrap", highest - 1, 4, 1},
		{"of the largest batch from 0", 0, highest, highest - 1},
		{"of the largest batch from the highest", highest, highest, highest - 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := producer.LastSequence(tt.first, tt.records); got != tt.want {
				t.Errorf("LastSequence(%d, %d) = %d, want %d", tt.first, tt.records, got, tt.want)
			}
			if got := (producer.Batch{FirstSequence: tt.first, RecordCount: tt.records}).LastSequence(); got != tt.want {
				t.Errorf("Batch.LastSequence() = %d, want %d", got, tt.want)
			}
		})
	}
}

func TestInRange(t *testing.T) {
	for _, tt := range []struct {
		name                     string
		first, records, sequence int32
		want                     bool
	}{
		{"its first", 5, 3, 5, true},
		{"its middle", 5, 3, 6, true},
		{"its last", 5, 3, 7, true},
		{"not the one before", 5, 3, 4, false},
		{"not the one after", 5, 3, 8, false},
		{"the highest as its last", highest - 1, 2, highest, true},
		{"not 0 when it ends at the highest", highest - 1, 2, 0, false},
		{"the highest when it straddles", highest - 1, 4, highest, true},
		{"0 when it straddles", highest - 1, 4, 0, true},
		{"its last when it straddles", highest - 1, 4, 1, true},
		{"not the one after when it straddles", highest - 1, 4, 2, false},
		{"not the one before when it straddles", highest - 1, 4, highest - 2, false},
		{"not the highest when it begins at 0", 0, 4, highest, false},
		{"all but one in the largest batch", 0, highest, highest - 1, true},
		{"not that one in the largest batch", 0, highest, highest, false},
		{"nothing without records", 5, 0, 5, false},
		{"nothing with a negative count", 5, -1, 5, false},
		{"nothing from a negative first", -1, 3, 0, false},
		{"never a negative sequence", highest, 2, -1, false},
		{"never the lowest negative", 0, 1, math.MinInt32, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := producer.InRange(tt.first, tt.records, tt.sequence); got != tt.want {
				t.Errorf("InRange(%d, %d, %d) = %v, want %v", tt.first, tt.records, tt.sequence, got, tt.want)
			}
		})
	}
}

// TestSequenceArithmetic compares with the same arithmetic in uint64.
func TestSequenceArithmetic(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		sequence := rapid.OneOf(rapid.Int32Range(0, highest), rapid.Int32Range(highest-9, highest))
		first := sequence.Draw(t, "first")
		records := rapid.OneOf(rapid.Int32Range(1, 9), rapid.Int32Range(1, highest)).Draw(t, "records")
		other := rapid.OneOf(sequence, rapid.Int32Range(0, 9)).Draw(t, "sequence")

		if got, want := producer.NextSequence(first), wide(first, 1); got != want {
			t.Errorf("NextSequence(%d) = %d, want %d", first, got, want)
		}
		if got, want := producer.LastSequence(first, records), wide(first, uint64(records)-1); got != want {
			t.Errorf("LastSequence(%d, %d) = %d, want %d", first, records, got, want)
		}
		distance := (uint64(other) + sequences - uint64(first)) % sequences
		if got, want := producer.InRange(first, records, other), distance < uint64(records); got != want {
			t.Errorf("InRange(%d, %d, %d) = %v, want %v", first, records, other, got, want)
		}
		if got, want := producer.IsAfter(other, first), distance > 0 && distance < sequences/2; got != want {
			t.Errorf("IsAfter(%d, %d) = %v, want %v", other, first, got, want)
		}
	})
}

// wide adds to a sequence in uint64 modulo 1<<31.
func wide(sequence int32, n uint64) int32 {
	return int32((uint64(sequence) + n) % sequences)
}
