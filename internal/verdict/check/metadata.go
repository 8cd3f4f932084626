package check

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// findRestartedSequences sets afterMetadata for the batches of a producer that went back to sequence 0 directly after its topic was
// missing in Metadata.
func (c *topicChecker) findRestartedSequences() {
	if len(c.MetadataErrors) == 0 {
		return
	}
	acknowledged, causes := map[writer]time.Time{}, map[writer]*facts.MetadataError{}
	for _, b := range c.batches {
		w := writer{b.Number, b.Producer}
		if since, hasWritten := acknowledged[w]; hasWritten && b.Recognized && b.Sequence == 0 {
			causes[w] = c.metadataErrorBetween(since, b)
		}
		b.afterMetadata = causes[w]
		if b.Response == facts.Success {
			acknowledged[w] = b.Arrived
		}
	}
}

// metadataErrorBetween returns the last error that the client of a batch got for its topic between a time and the batch, or nil.
func (c *topicChecker) metadataErrorBetween(since time.Time, b *batch) *facts.MetadataError {
	for i, e := range slices.Backward(c.MetadataErrors) {
		isBetween := !e.At.Before(since) && !e.At.After(b.Arrived)
		if isBetween && e.Topic == b.Topic.Name && e.Client == b.Client {
			return &c.MetadataErrors[i]
		}
	}
	return nil
}

// AfterMetadata returns the Metadata error after which the producer began its sequence numbers again, or nil.
func (c *Copy) AfterMetadata() *facts.MetadataError { return c.batch.afterMetadata }
