package journal

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// maxFalseRetries is the number of producers that get a warning between two resets.
const maxFalseRetries = 100

// warnOfFalseRetry warns once for each producer if the broker has taken a batch with other records for a retry. The client sees a success.
func (d *deliveries) warnOfFalseRetry(q *hashedBatch) {
	isSame := func(a, b facts.Record) bool { return a.Hash == b.Hash } // kafkajs gives a true retry new timestamps
	if q.inLog == nil || slices.EqualFunc(q.Records, q.inLog, isSame) {
		return
	}
	j, id, isNew := d.journal, q.Producer.ID, false
	j.withLock(func() {
		warned := d.state.falseRetries
		isNew = !warned[id] && len(warned) < maxFalseRetries
		if isNew {
			warned[id] = true
		}
	})
	if !isNew {
		return
	}
	j.options.Warn(fmt.Sprintf("a batch of client %q (producer %d) for %s is not stored: the broker took it for a retry of sequence %d, but it has other records. "+
		"The client may use a sequence number twice",
		d.req.Client, j.ProducerTag.Short(id), wire.TopicPartition{Topic: q.Topic.Name, Partition: q.Number}, q.Sequence))
}
