package broker

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const second = int32(1000) // in milliseconds, for requests

// inSynctest runs a test in a synctest bubble with a broker that has the topics "a" and "b" of
// two partitions each.
func inSynctest(t *testing.T, test func(t *testing.T, n *testBroker, c *client)) {
	synctest.Test(t, func(t *testing.T) {
		n, c := startWithTopics(t, "a", "b")
		test(t, n, c)
	})
}

// sleep lets time pass, and waits until all goroutines of the bubble are blocked.
func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

type pendingFetch struct {
	*pendingRequest
	start time.Time
}

func (n *testBroker) startFetch(req *kmsg.FetchRequest) *pendingFetch {
	n.t.Helper()
	start := time.Now()
	return &pendingFetch{n.startRequest(req), start}
}

// wantResponse waits for the response, which must arrive after this time.
func (p *pendingFetch) wantResponse(after time.Duration) []kmsg.FetchResponseTopicPartition {
	p.t.Helper()
	resp := <-p.response
	if resp == nil {
		p.t.Fatal("there is no response")
	}
	want(p.t, "time until the response", time.Since(p.start), after)
	return fetchedPartitions(resp)
}

// waiters returns how many Fetch requests wait for records.
func (p *partition) waiters() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.waiting)
}

func TestFetchWait(t *testing.T) {
	size := int32(len(nonidempotentBatch(1)))
	for _, tt := range []struct {
		name              string
		minBytes, maxWait int32
		records           int // before the request
		want              time.Duration
	}{
		{"no records", 1, 500, 0, 500 * time.Millisecond},
		{"too few bytes", 2*size + 1, 700, 2, 700 * time.Millisecond},
		{"enough bytes", 2 * size, 500, 2, 0},
		{"no MinBytes", 0, 500, 0, 0},
		{"negative MinBytes", -1, 500, 0, 0},
		{"no MaxWait", 1, 0, 0, 0},
		{"negative MaxWait", 1, -1, 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
				for range tt.records {
					c.mustProduce("a", 0, nonidempotentBatch(1))
				}
				p := n.startFetch(c.waitingFetchRequest(tt.minBytes, tt.maxWait, fetchFrom("a", 0, 0))).wantResponse(tt.want)
				wantCode(t, p[0].ErrorCode, "NONE")
				want(t, "batches", len(baseOffsets(p[0].RecordBatches)), tt.records)
			})
		})
	}
}

func TestFetchWaitForAppend(t *testing.T) {
	t.Run("MinBytes counts all partitions", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			size := int32(len(nonidempotentBatch(1)))
			f := n.startFetch(c.waitingFetchRequest(3*size, second, fetchFrom("a", 0, 0), fetchFrom("a", 1, 0), fetchFrom("b", 1, 0)))
			sleep(10 * time.Millisecond)
			c.mustProduce("b", 0, nonidempotentBatch(3)) // not requested
			c.mustProduce("a", 0, nonidempotentBatch(1))
			c.mustProduce("b", 1, nonidempotentBatch(1))
			f.wantWaiting()
			sleep(10 * time.Millisecond)
			c.mustProduce("a", 1, nonidempotentBatch(1))
			for _, p := range f.wantResponse(20 * time.Millisecond) {
				want(t, "batches", baseOffsets(p.RecordBatches), []int64{0})
			}
		})
	})
	t.Run("too few bytes at the end", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			f := n.startFetch(c.waitingFetchRequest(1<<20, second, fetchFrom("a", 0, 0)))
			c.mustProduce("a", 0, nonidempotentBatch(1))
			want(t, "batches", baseOffsets(f.wantResponse(time.Second)[0].RecordBatches), []int64{0})
		})
	})
	t.Run("duplicates and rejected batches", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			c.mustProduce("a", 0, producerBatch(7, 0, 0, 1))
			f := n.startFetch(c.waitingFetchRequest(1, second, fetchFrom("a", 0, 1)))
			c.mustProduce("a", 0, producerBatch(7, 0, 0, 1))
			c.produce("a", 0, producerBatch(7, 0, 9, 1))
			f.wantResponse(time.Second)
		})
	})
	t.Run("read_committed in an open transaction", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			p := c.initTxnProducer()
			c.produceTxn(p, "a", 0, 5)
			c.mustProduce("a", 0, nonidempotentBatch(1))
			c.deleteRecords("a", 0, 3)
			committedFrom := func(offset int64) *pendingFetch {
				req := c.waitingFetchRequest(1, second, fetchFrom("a", 0, offset))
				req.IsolationLevel = readCommitted
				return n.startFetch(req)
			}
			committedFrom(5).wantResponse(0) // in a later batch
			f := committedFrom(3)
			sleep(10 * time.Millisecond)
			f.wantWaiting()
			c.endTxn(p, true)
			want(t, "batches", baseOffsets(f.wantResponse(10 * time.Millisecond)[0].RecordBatches), []int64{0, 5, 6})
		})
	})
	t.Run("several requests", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			var fetches []*pendingFetch
			for range 10 {
				fetches = append(fetches, n.startFetch(c.waitingFetchRequest(1, second, fetchFrom("a", 0, 0))))
			}
			sleep(10 * time.Millisecond)
			c.mustProduce("a", 0, nonidempotentBatch(1))
			for _, f := range fetches {
				want(t, "batches", baseOffsets(f.wantResponse(10 * time.Millisecond)[0].RecordBatches), []int64{0})
			}
			want(t, "waiters", n.partition("a", 0).waiters(), 0)
		})
	})
}

// TestFetchWaitForWholeProduce stops a Produce between its two partitions.
func TestFetchWaitForWholeProduce(t *testing.T) {
	n, c := startWithTopics(t, "a", "b")
	first, last, woken := n.partition("a", 0), n.partition("b", 0), make(chan struct{}, 1)
	first.addWaiter(woken)
	req := c.produceRequest(produceVersion, -1, partitionBatch{"a", 0, nonidempotentBatch(1)}, partitionBatch{"b", 0, nonidempotentBatch(1)})
	last.mu.Lock()
	c.send(req)
	for _, end := first.offsets(); end == 0; _, end = first.offsets() {
		runtime.Gosched()
	}
	early := len(woken)
	last.mu.Unlock()
	c.receive(req)
	want(t, "wake-ups before the last partition", early, 0)
	want(t, "wake-ups after it", len(woken), 1)
}

func TestFetchWaitInterrupted(t *testing.T) {
	const interrupted = 30 * time.Millisecond
	for name, tt := range map[string]struct {
		interrupt func(n *testBroker, c *client)
		wantA     string // error of partition a-0
	}{
		"topic deleted": {func(_ *testBroker, c *client) { c.do(deleteTopicsRequest(6, "a")) }, "UNKNOWN_TOPIC_OR_PARTITION"},
		"topic recreated": {func(n *testBroker, _ *client) {
			old := n.topicByName("a")
			n.isEdited = true
			n.Broker.mu.Lock() // so that the request does not see that the topic is missing
			delete(n.topics, "a")
			delete(n.byID, old.id)
			n.Broker.mu.Unlock()
			n.mustCreateTopic("a", 2, nil)
			for _, p := range old.allPartitions() {
				p.delete()
			}
		}, "OFFSET_OUT_OF_RANGE"},
		"records deleted": {func(_ *testBroker, c *client) {
			c.deleteRecords("a", 0, -1)
			c.mustProduce("a", 0, nonidempotentBatch(1)) // only this ends the wait
		}, "OFFSET_OUT_OF_RANGE"},
		"shutdown": {func(n *testBroker, _ *client) { n.stop() }, "NONE"},
	} {
		t.Run(name, func(t *testing.T) {
			inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
				c.mustProduce("a", 0, nonidempotentBatch(2))
				f := n.startFetch(c.waitingFetchRequest(1<<20, second, fetchFrom("a", 0, 1), fetchFrom("b", 0, 0)))
				sleep(interrupted)
				f.wantWaiting()
				tt.interrupt(n, c)
				for _, p := range f.wantResponse(interrupted) {
					if p.ErrorCode != 0 || tt.wantA == "NONE" {
						wantCode(t, p.ErrorCode, tt.wantA)
					}
				}
			})
		})
	}
	t.Run("connection closed", func(t *testing.T) {
		inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
			other := n.connect()
			other.send(c.waitingFetchRequest(1, second, fetchFrom("a", 0, 0)))
			synctest.Wait()
			want(t, "waiters", n.partition("a", 0).waiters(), 1)
			other.conn.Close()
			sleep(time.Second)
			want(t, "waiters", n.partition("a", 0).waiters(), 0)
		})
	})
}

// An error ends the wait, except that an unknown partition does so only if there is no known one.
func TestFetchWaitErrors(t *testing.T) {
	for _, tt := range []struct {
		name      string
		positions []fetchPosition
		edit      func(req *kmsg.FetchRequest)
		want      time.Duration
	}{
		{"unknown partition", []fetchPosition{fetchFrom("a", 9, 0)}, nil, 0},
		{"unknown topic", []fetchPosition{fetchFrom("x", 0, 0)}, nil, 0},
		{"no partitions", nil, nil, 0},
		{"unknown and known partition", []fetchPosition{fetchFrom("a", 9, 0), fetchFrom("a", 0, 0)}, nil, time.Second},
		{"unknown and known topic", []fetchPosition{fetchFrom("x", 0, 0), fetchFrom("a", 0, 0)}, nil, time.Second},
		{"offset out of range", []fetchPosition{fetchFrom("a", 1, 0), fetchFrom("a", 0, 1)}, nil, 0},
		{"later leader epoch", []fetchPosition{fetchFrom("a", 0, 0), fetchFrom("a", 1, 0)},
			func(req *kmsg.FetchRequest) { req.Topics[0].Partitions[0].CurrentLeaderEpoch = 5 }, 0},
		{"diverging epoch", []fetchPosition{fetchFrom("a", 0, 1), fetchFrom("a", 1, 0)},
			func(req *kmsg.FetchRequest) { req.Topics[0].Partitions[0].LastFetchedEpoch = 0 }, 0},
		{"replica", []fetchPosition{fetchFrom("a", 0, 0)}, func(req *kmsg.FetchRequest) { req.ReplicaID = 5 }, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
				req := c.waitingFetchRequest(1, second, tt.positions...)
				if tt.edit != nil {
					tt.edit(req)
				}
				n.startFetch(req).wantResponse(tt.want)
			})
		})
	}
}

// A request does not wait for bytes that its limits exclude.
func TestFetchWaitLimits(t *testing.T) {
	small, large := len(nonidempotentBatch(1)), len(nonidempotentBatch(1, withValueSize(1000)))
	for _, tt := range []struct {
		name                              string
		minBytes, maxBytes, partitionMax1 int // partitionMax1 is the limit of partition 1
		want                              time.Duration
		bytes                             []int
	}{
		{"partition limit reached", small + 400, 1 << 20, 400, 0, []int{small, 0}},
		{"one byte below MinBytes", small + 401, 1 << 20, 400, time.Second, []int{small, 0}},
		{"response limit reached", small + 401, small + 401, 1 << 20, 0, []int{small, 0}},
		{"partition limit below response limit", small + 401, small + 401, 400, time.Second, []int{small, 0}},
		{"MinBytes above response limit", 1 << 20, small + large, 1 << 20, 0, []int{small, large}},
		{"all records", small + large, 1 << 20, 1 << 20, 0, []int{small, large}},
		{"all records, one byte below MinBytes", small + large + 1, 1 << 20, 1 << 20, time.Second, []int{small, large}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
				c.mustProduce("a", 0, nonidempotentBatch(1))
				c.mustProduce("a", 1, nonidempotentBatch(1, withValueSize(1000)))
				req := c.waitingFetchRequest(int32(tt.minBytes), second, fetchFrom("a", 0, 0), fetchPosition{"a", 1, 0, int32(tt.partitionMax1)})
				req.MaxBytes = int32(tt.maxBytes)
				p := n.startFetch(req).wantResponse(tt.want)
				want(t, "bytes", []int{len(p[0].RecordBatches), len(p[1].RecordBatches)}, tt.bytes)
			})
		})
	}
}

// Records in several segments of the log are read like those in one.
func TestFetchWaitManySegments(t *testing.T) {
	inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
		for range 40 {
			c.mustProduce("a", 0, nonidempotentBatch(1, withValueSize(1000)))
		}
		all := len(c.fetch("a", 0, 0).RecordBatches)
		for _, tt := range []struct {
			offset             int64
			minBytes, maxBytes int
			want               time.Duration
			bytes              int
		}{
			{0, all, all, 0, all},
			{0, all + 1, 1 << 20, time.Second, all},
			{0, 1, all - 1, 0, all - 1},
			{20, all / 2, 1 << 20, 0, all / 2},
			{38, all / 10, 1 << 20, time.Second, all / 20},
		} {
			f := n.startFetch(c.waitingFetchRequest(int32(tt.minBytes), second, fetchPosition{"a", 0, tt.offset, int32(tt.maxBytes)}))
			want(t, "bytes", len(f.wantResponse(tt.want)[0].RecordBatches), tt.bytes)
		}
	})
}

// Responses have the order of the requests. A request that waits holds up later ones, but not the
// responses of earlier ones.
func TestFetchWaitPipelined(t *testing.T) {
	inSynctest(t, func(t *testing.T, n *testBroker, c *client) {
		produce := c.produceRequest(produceVersion, -1, partitionBatch{"a", 0, nonidempotentBatch(1)})
		requests := []kmsg.Request{produce, c.waitingFetchRequest(1, second, fetchFrom("a", 1, 0)), fixture.ListOffsetsRequest(5, "a", 0, latestOffset)}
		var frames []byte
		for i, req := range requests {
			frames = append(frames, c.format.AppendRequest(nil, req, c.correlation+1+int32(i))...)
		}
		if _, err := c.conn.Write(frames); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		for i, after := range []time.Duration{0, time.Second, time.Second} {
			c.correlation++
			c.receive(requests[i])
			want(t, "time until the response", time.Since(start), after)
		}
	})
}
