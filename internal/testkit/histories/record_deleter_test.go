package histories

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A recordDeleter deletes records at random times.
type recordDeleter struct{ baseClient }

func newRecordDeleter(w *world) *recordDeleter {
	return &recordDeleter{newBaseClient(w, "trimmer")}
}

func (c *recordDeleter) run() {
	defer c.disconnect()
	for range c.plan.deletions {
		if !c.pause(300 * time.Millisecond) {
			return
		}
		c.deleteRecords(c.Random.Int32N(c.plan.partitions))
	}
}

func (c *recordDeleter) deleteRecords(n int32) {
	start, knownEnd := c.history.bounds(n)
	end := offsetOf(c.request(listOffsetsRequest(n, simtest.Latest)))
	if end < 0 {
		return
	}
	if end < knownEnd {
		c.addProblem("partition %d: its end fell to %d from %d", n, end, knownEnd)
	}
	to := start + c.Random.Int64N(max(end-start, 0)+1)
	resp, ok := c.request(simtest.DeleteRecordsRequest(map[int32]int64{n: to})).(*kmsg.DeleteRecordsResponse)
	if !ok || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return
	}
	low := resp.Topics[0].Partitions[0].LowWatermark
	if low < start || low < to {
		c.addProblem("partition %d: DeleteRecords up to %d returned the log start %d, which was %d before", n, to, low, start)
	}
	c.history.updateBounds(n, low, end)
}
