package histories

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A consumerClient reads all partitions until the producers have ended and nothing is left.
type consumerClient struct {
	baseClient
	offsets []int64
}

func newConsumerClient(w *world, n int) *consumerClient {
	return &consumerClient{newBaseClient(w, fmt.Sprint("consumer", n)), make([]int64, w.plan.partitions)}
}

func (c *consumerClient) run() {
	defer c.disconnect()
	for more := true; (more || !c.allProduced()) && !c.timedOut() && !c.isShuttingDown(); {
		more = c.poll()
	}
}

// poll sends one Fetch, and reports whether there may be more records.
func (c *consumerClient) poll() (more bool) {
	positions := map[int32]int64{}
	knownEnds := make([]int64, len(c.offsets))
	for n, offset := range c.offsets {
		positions[int32(n)] = offset
		_, knownEnds[n] = c.history.bounds(int32(n))
	}
	req := simtest.FetchRequest(topic, oneOf[int32](c.Random, 1, 300, 1<<20), positions)
	req.MinBytes, req.MaxWaitMillis = c.Random.Int32N(500), c.Random.Int32N(200)
	resp, ok := c.request(req).(*kmsg.FetchResponse)
	if !ok || resp.ErrorCode != 0 {
		return !c.faultsOver()
	}
	for i := range resp.Topics[0].Partitions {
		p := &resp.Topics[0].Partitions[i]
		more = c.handlePartition(p, knownEnds[p.Partition]) || more
	}
	return more
}

func (c *consumerClient) handlePartition(p *kmsg.FetchResponseTopicPartition, knownEnd int64) (more bool) {
	offset := &c.offsets[p.Partition]
	if p.ErrorCode == kerr.OffsetOutOfRange.Code {
		start, _ := c.history.bounds(p.Partition)
		if start <= *offset {
			start = offsetOf(c.request(listOffsetsRequest(p.Partition, simtest.Earliest)))
		}
		*offset = max(*offset, start)
		return true
	}
	got := c.checkFetch(p, *offset, knownEnd)
	if len(got) > 0 {
		*offset = got[len(got)-1].end()
	}
	return p.ErrorCode != 0 || *offset < p.HighWatermark
}
