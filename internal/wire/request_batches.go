package wire

import (
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// batchesOf returns the batches of a Produce request.
func (c *Conn) batchesOf(body kmsg.Request) []Batch {
	produce, ok := body.(*kmsg.ProduceRequest)
	if !ok {
		return nil
	}
	c.batches = AppendBatches(c.batches[:0], produce)
	return c.batches
}

// AppendBatches appends a Batch for each partition of a Produce request.
func AppendBatches(to []Batch, produce *kmsg.ProduceRequest) []Batch {
	for i := range produce.Topics {
		t := &produce.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			b := Batch{Topic: t.Topic, Partition: p.Partition, Raw: p.Records}
			if h, err := recordbatch.ParseHeader(p.Records); err != nil {
				b.Err = err
			} else {
				b.Header = h
			}
			to = append(to, b)
		}
	}
	return to
}

const maxKeptBatches = 1000 // most entries of a slice that is kept for the next Produce

// emptyBatches returns an empty slice for the next request, whose memory is that of batches if that is not too large.
func emptyBatches(batches []Batch) []Batch {
	if cap(batches) > maxKeptBatches {
		return nil
	}
	clear(batches) // they alias the frame
	return batches[:0]
}

// AcksAll is the value of acks=all in a Produce request.
const AcksAll = -1
