package journal

import (
	"hash/maphash"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxEarlier is the number of batches that earlierBatches remembers.
const maxEarlier = 20_000

// earlierBatches are the idempotent batches that were stored before a Reset, and that their producers may send again.
// If such a retry is rejected, its records are not missing.
type earlierBatches struct{ known recentMap[struct{}] }

// A writer is a producer in one partition.
type writer struct {
	wire.TopicPartition
	producerID int64
}

type batchOfWriter struct {
	writer
	first int32
	epoch int16
	crc   uint32
}

func (b batchOfWriter) key() uint64 { return maphash.Comparable(clientSeed, b) }

// addFrom takes the batches of a state that is about to be forgotten.
func (e *earlierBatches) addFrom(s *state) {
	for _, producer := range s.producers.ring {
		for _, b := range producer.value.ring {
			if b.stored && !b.acknowledged {
				e.known.findOrAdd(batchOfWriter{producer.value.writer, b.first, b.epoch, b.crc}.key(), maxEarlier)
			}
		}
	}
}

func (e *earlierBatches) has(tp wire.TopicPartition, h *kmsg.RecordBatch) bool {
	return e.known.find(batchOfWriter{writer{tp, h.ProducerID}, h.FirstSequence, h.ProducerEpoch, uint32(h.CRC)}.key()) != nil
}
