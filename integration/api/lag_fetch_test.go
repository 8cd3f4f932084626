package api

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	lagOfPartition0 = "lag 1h before fetch partition=0"
	lagFetchWait    = 5 * time.Second
)

// lagFetch returns a Fetch for the first partitions of the topic orders, one for each offset.
func (r *lagReader) lagFetch(minBytes int32, offsets ...int64) *kmsg.FetchRequest {
	r.t.Helper()
	topics, err := kadm.NewClient(r.client).ListTopics(r.t.Context(), "orders")
	if err != nil {
		r.t.Fatal(err)
	}
	req, topic := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopic()
	req.MinBytes, req.MaxWaitMillis = minBytes, int32(lagFetchWait.Milliseconds())
	topic.Topic, topic.TopicID = "orders", topics["orders"].ID
	for number, offset := range offsets {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = int32(number), offset, 10<<20
		topic.Partitions = append(topic.Partitions, p)
	}
	req.Topics = append(req.Topics, topic)
	return req
}

// send returns the partitions of the response by their numbers.
func (r *lagReader) send(req *kmsg.FetchRequest) map[int32]*kmsg.FetchResponseTopicPartition {
	r.t.Helper()
	resp, err := req.RequestWith(r.t.Context(), r.client.SeedBrokers()[0])
	if err != nil {
		r.t.Fatal(err)
	}
	partitions := map[int32]*kmsg.FetchResponseTopicPartition{}
	for tp, p := range wire.FetchResults(resp) {
		partitions[tp.Partition] = p
	}
	return partitions
}

// TestLagFetch has single requests, while partition 0 lags. The clock is that of testing/synctest.
func TestLagFetch(t *testing.T) {
	const meanwhile = 1050 * time.Millisecond // not at a multiple of the rule's steps
	write := func(partitions ...int32) func(*lagReader) { return func(r *lagReader) { r.write(partitions...) } }
	deleteRecord := func(r *lagReader) {
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 1, -1)
		if _, err := kadm.NewClient(r.client).DeleteRecords(r.t.Context(), offsets); err != nil {
			r.t.Error(err)
		}
	}
	for name, c := range map[string]struct {
		before    []int32 // partitions that get a batch of about 70 bytes
		offsets   []int64
		minBytes  int32
		meanwhile func(*lagReader)

		took       time.Duration
		high       int64 // of partition 0, unless it has an error
		err        error
		hasRecords bool // in partition 1
	}{
		"the watermark counts a record from during the wait": {offsets: []int64{0, 0}, minBytes: 1, meanwhile: write(0, 1), took: meanwhile, high: 1, hasRecords: true},
		"the watermark after the whole wait":                 {offsets: []int64{0, 0}, minBytes: 1, meanwhile: write(0), took: lagFetchWait, high: 1},
		"the watermark if all partitions lag":                {offsets: []int64{0}, minBytes: 1, meanwhile: write(0), took: lagFetchWait, high: 1},
		"min_bytes is reached later":                         {before: []int32{1}, offsets: []int64{0, 0}, minBytes: 100, meanwhile: write(1), took: meanwhile, hasRecords: true},
		"lagging records do not count for min_bytes":         {before: []int32{0, 1}, offsets: []int64{0, 0}, minBytes: 100, took: lagFetchWait, high: 1, hasRecords: true},
		"min_bytes is 0":                                     {offsets: []int64{0}},
		"an offset out of range":                             {offsets: []int64{7, 0}, minBytes: 1, err: kerr.OffsetOutOfRange},
		"an offset out of range if all partitions lag":       {offsets: []int64{7}, minBytes: 1, err: kerr.OffsetOutOfRange},
		"an error from during the wait": {
			before: []int32{0}, offsets: []int64{0, 0}, minBytes: 1, meanwhile: deleteRecord, took: 1100 * time.Millisecond, err: kerr.OffsetOutOfRange,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 2), kafkatest.Fault(lagOfPartition0))
				r := newLagReader(t, b, kgo.Dialer(b.Dial), kgo.ProducerLinger(0))
				defer r.client.Close()
				r.write(c.before...)
				req := r.lagFetch(c.minBytes, c.offsets...)
				if c.meanwhile != nil {
					defer time.AfterFunc(meanwhile, func() { c.meanwhile(r) }).Stop()
				}
				start := time.Now()
				got := r.send(req)
				if took := time.Since(start).Truncate(10 * time.Millisecond); took != c.took { // the journal then looks for a closed connection for a millisecond
					t.Errorf("the response came after %s, want %s", took, c.took)
				}
				synctest.Wait() // for the response to the last write
				if err := kerr.ErrorForCode(got[0].ErrorCode); err != c.err {
					t.Errorf("the lagging partition has the error %v, want %v", err, c.err)
				}
				if c.err == nil && got[0].HighWatermark != c.high {
					t.Errorf("the high watermark is %d, want %d", got[0].HighWatermark, c.high)
				}
				if len(got[0].RecordBatches) > 0 {
					t.Error("the lagging partition has records")
				}
				if has := got[1] != nil && len(got[1].RecordBatches) > 0; has != c.hasRecords {
					t.Errorf("the other partition has records: %t, want %t", has, c.hasRecords)
				}
			})
		})
	}
}

// TestLagKeepsRecords has records in several segments of the log, and in the memory that a gateway reuses for the offsets.
func TestLagKeepsRecords(t *testing.T) {
	for name, inFront := range map[string]bool{"in memory": false, "in front of a cluster": true} {
		t.Run(name, func(t *testing.T) {
			cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 2))
			direct := newLagReader(t, cluster, kgo.ProducerBatchCompression(kgo.NoCompression()))
			for i := range 20 {
				record := &kgo.Record{Partition: int32(i % 2), Value: bytes.Repeat([]byte{byte(i)}, 20_000)}
				if err := direct.client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			want := bytes.Clone(direct.send(direct.lagFetch(1, 0, 0))[1].RecordBatches)
			b := cluster
			if inFront {
				b = kafkatest.RunT(t, fencepost.Upstream(cluster.Bootstrap()))
			}
			if err := b.Fault(lagOfPartition0); err != nil {
				t.Fatal(err)
			}
			r := newLagReader(t, b)
			if got := r.send(r.lagFetch(1, 0, 0))[1].RecordBatches; len(want) < 200_000 || !bytes.Equal(got, want) {
				t.Errorf("the %d bytes of records differ from the %d without a lag", len(got), len(want))
			}
		})
	}
}
