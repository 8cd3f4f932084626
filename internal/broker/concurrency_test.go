package broker

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// concurrently runs do on n connections at the same time.
func concurrently(b *testBroker, n int, do func(i int, c *client)) {
	var running sync.WaitGroup
	start := make(chan struct{})
	for i := range n {
		c := b.connect()
		running.Go(func() {
			<-start
			do(i, c)
		})
	}
	close(start)
	running.Wait()
}

// roundTripProduce is produce for goroutines of a test. ok is false after a network error.
func (c *client) roundTripProduce(topic string, partition int32, batch []byte) (result kmsg.ProduceResponseTopicPartition, ok bool) {
	resp, err := c.roundTrip(c.produceRequest(produceVersion, -1, partitionBatch{topic, partition, batch}))
	if err != nil {
		c.t.Error(err)
		return result, false
	}
	return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0], true
}

func TestProduceConcurrently(t *testing.T) {
	t.Run("a batch sent eight times is appended once", func(t *testing.T) {
		b, c := startWithTopics(t, "orders")
		for round := range int32(20) {
			batch := producerBatch(7, 0, 3*round, 3)
			var appended atomic.Int64
			concurrently(b, 8, func(_ int, c *client) {
				r, ok := c.roundTripProduce("orders", 0, batch)
				if ok && (r.ErrorCode != 0 || r.BaseOffset != int64(3*round)) {
					t.Errorf("%s and base offset %d, want %d", codeName(r.ErrorCode), r.BaseOffset, 3*round)
				}
				if r.LogAppendTime == -1 { // a duplicate has a time
					appended.Add(1)
				}
			})
			want(t, "appended", appended.Load(), 1)
			want(t, "log end offset", c.endOffset("orders", 0), int64(3*round+3))
		}
	})

	t.Run("of eight batches with the same sequence one is appended", func(t *testing.T) {
		b, c := startWithTopics(t, "orders")
		var accepted atomic.Int64
		concurrently(b, 8, func(i int, c *client) {
			r, ok := c.roundTripProduce("orders", 0, producerBatch(7, 0, 0, i+1)) // with different record counts
			if ok && r.ErrorCode == 0 {
				accepted.Add(1)
			} else if ok && codeName(r.ErrorCode) != outOfOrder {
				t.Error(codeName(r.ErrorCode))
			}
		})
		want(t, "accepted", accepted.Load(), 1)
		want(t, "batches", len(baseOffsets(c.readAll("orders", 0, 0))), 1)
	})
}

// TestPartitionConcurrently appends, retries, reads and deletes records of one partition at the same
// time. Then it checks that the state of the producers agrees with the log.
func TestPartitionConcurrently(t *testing.T) {
	const producers, batches, seed = 6, 150, 1
	b := startBroker(t, Options{})
	b.mustCreateTopic("orders", 1, nil)
	var writing, reading sync.WaitGroup
	var done atomic.Bool
	for id := range int64(producers) {
		c := b.connect()
		writing.Go(func() { c.produceWithRetries(id, batches, rand.New(rand.NewPCG(seed, uint64(id)))) })
	}
	for range 2 {
		c := b.connect()
		reading.Go(func() { c.readUntil(&done) })
	}
	c := b.connect()
	writing.Go(func() { c.deleteAtRandom(2*producers*batches, rand.New(rand.NewPCG(seed, producers))) })
	writing.Wait()
	done.Store(true)
	reading.Wait()

	p := b.partition("orders", 0)
	p.mu.Lock()
	defer p.mu.Unlock()
	want(t, "producers", p.producers.Len(), producers)
	want(t, "log end offset", p.log.End(), 2*producers*batches)
	for info := range p.producers.All() {
		want(t, "last sequence", info.LastSequence, 2*batches-1)
		if info.LastOffset < p.log.Start() {
			continue // deleted
		}
		batch, offset := p.log.Batch(info.LastOffset), info.BaseOffset // the log may start within the batch
		want(t, "the producer's last batch", batch, storedBatch(producerBatch(info.ProducerID, 0, info.LastSequence-1, 2), offset))
	}
}

// produceWithRetries sends batches of two records in order. At random it repeats one of the last five
// or leaves a gap.
func (c *client) produceWithRetries(id int64, batches int, random *rand.Rand) {
	var offsets []int64
	produce := func(i int) kmsg.ProduceResponseTopicPartition {
		r, _ := c.roundTripProduce("orders", 0, producerBatch(id, 0, int32(2*i), 2))
		return r
	}
	for i := range batches {
		r := produce(i)
		if r.ErrorCode != 0 {
			c.t.Errorf("producer %d, batch %d: %s", id, i, codeName(r.ErrorCode))
			return
		}
		offsets = append(offsets, r.BaseOffset)
		switch random.IntN(3) {
		case 0:
			old := i - random.IntN(min(5, i+1))
			if r := produce(old); r.BaseOffset != offsets[old] {
				c.t.Errorf("producer %d, batch %d: offset %d, and %d for a retry", id, old, offsets[old], r.BaseOffset)
			}
		case 1:
			if r := produce(i + 2); codeName(r.ErrorCode) != outOfOrder {
				c.t.Errorf("producer %d, gap after batch %d: %s", id, i, codeName(r.ErrorCode))
			}
		}
	}
}

// readUntil reads the partition from start to end, until done is set and it has read everything. The
// batches have to follow each other, with correct checksums.
func (c *client) readUntil(done *atomic.Bool) {
	offset := int64(0)
	for last := false; ; {
		resp, err := c.roundTrip(c.fetchRequest(fetchVersion, fetchFrom("orders", 0, offset)))
		if err != nil {
			c.t.Error(err)
			return
		}
		p := fetchedPartitions(resp)[0]
		if codeName(p.ErrorCode) == "OFFSET_OUT_OF_RANGE" {
			offset, _ = c.broker.partition("orders", 0).offsets()
			continue
		}
		batches, rest := splitBatches(p.RecordBatches)
		if p.ErrorCode != 0 || len(rest) > 0 {
			c.t.Errorf("offset %d: %s, %d trailing bytes", offset, codeName(p.ErrorCode), len(rest))
			return
		}
		if len(batches) == 0 && last {
			return
		}
		last = done.Load()
		for _, batch := range batches {
			base := int64(binary.BigEndian.Uint64(batch))
			if base > offset || base+2 <= offset {
				c.t.Errorf("the batch at offset %d has base offset %d", offset, base)
				return
			}
			if !bytes.Equal(batch, fixture.SetChecksum(bytes.Clone(batch))) {
				c.t.Errorf("the batch at offset %d has a wrong checksum", base)
			}
			offset = base + 2
		}
	}
}

// deleteAtRandom deletes records up to random offsets below limit. The log start offset must never
// decrease.
func (c *client) deleteAtRandom(limit int64, random *rand.Rand) {
	start := int64(0)
	for range 200 {
		resp, err := c.roundTrip(deleteRecordsRequest(2, "orders", 0, random.Int64N(limit)))
		if err != nil {
			c.t.Error(err)
			return
		}
		switch p := resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]; {
		case codeName(p.ErrorCode) == "OFFSET_OUT_OF_RANGE": // beyond the end
		case p.ErrorCode != 0 || p.LowWatermark < start:
			c.t.Errorf("%s, start %d after %d", codeName(p.ErrorCode), p.LowWatermark, start)
		default:
			start = p.LowWatermark
		}
	}
}

// A topic is deleted and created again while producers write to it.
func TestDeleteTopicsConcurrently(t *testing.T) {
	b := startBroker(t, Options{Memory: 1 << 30})
	b.mustCreateTopic("orders", 1, nil)
	var writing sync.WaitGroup
	var done atomic.Bool
	for range 3 {
		c := b.connect()
		writing.Go(func() {
			for !done.Load() {
				r, ok := c.roundTripProduce("orders", 0, nonidempotentBatch(1))
				if !ok {
					return
				}
				if name := codeName(r.ErrorCode); name != "NONE" && name != "UNKNOWN_TOPIC_OR_PARTITION" {
					t.Error(name)
				}
			}
		})
	}
	c := b.connect()
	for range 100 {
		c.do(deleteTopicsRequest(6, "orders"))
		c.createTopics(newTopic("orders", 1))
	}
	done.Store(true)
	writing.Wait()
	want(t, "memory", b.memory.used.Load(), b.partition("orders", 0).log.Size())
	c.do(deleteTopicsRequest(6, "orders"))
	want(t, "memory without topics", b.memory.used.Load(), 0)
	want(t, "partitions", b.partitions, 0)
}
