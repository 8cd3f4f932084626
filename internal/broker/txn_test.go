package broker

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/txn"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// Package integration/kafka compares transactions with Apache Kafka. These tests cover the APIs and
// versions that it does not use, limits, and what docs/apis.md#limits promises.

// initProducerID returns the producer of a transactional id, or a new one for "". current is the
// producer that the client has, nil for none.
func (c *client) initProducerID(id string, current *txn.Producer) (txn.Producer, string) {
	c.t.Helper()
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionTimeoutMillis = maxVersion(c.t, kmsg.InitProducerID), 1000
	if id != "" {
		req.TransactionalID = &id
	}
	if current != nil {
		req.ProducerID, req.ProducerEpoch = current.ID, current.Epoch
	}
	r := c.do(req).(*kmsg.InitProducerIDResponse)
	return txn.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}, codeName(r.ErrorCode)
}

// initTxnProducer returns the producer of transactional id "tx".
func (c *client) initTxnProducer() txn.Producer {
	c.t.Helper()
	p, code := c.initProducerID("tx", nil)
	want(c.t, "error of InitProducerId", code, "NONE")
	return p
}

func addPartitionsToTxnRequest(id string, p txn.Producer, version int16, topic string, partitions ...int32) *kmsg.AddPartitionsToTxnRequest {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.Version = version
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = id, p.ID, p.Epoch
	req.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: partitions}}
	tx := kmsg.NewAddPartitionsToTxnRequestTransaction() // from version 4 on
	tx.TransactionalID, tx.ProducerID, tx.ProducerEpoch = id, p.ID, p.Epoch
	tx.Topics = []kmsg.AddPartitionsToTxnRequestTransactionTopic{{Topic: topic, Partitions: partitions}}
	req.Transactions = append(req.Transactions, tx)
	return req
}

// addPartitionsToTxn returns the error code of each partition.
func (c *client) addPartitionsToTxn(req *kmsg.AddPartitionsToTxnRequest) (codes []string) {
	c.t.Helper()
	r := c.do(req).(*kmsg.AddPartitionsToTxnResponse)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			codes = append(codes, codeName(p.ErrorCode))
		}
	}
	for _, tx := range r.Transactions {
		for _, t := range tx.Topics {
			for _, p := range t.Partitions {
				codes = append(codes, codeName(p.ErrorCode))
			}
		}
	}
	return codes
}

func addOffsetsToTxnRequest(p txn.Producer, group string) *kmsg.AddOffsetsToTxnRequest {
	req := kmsg.NewPtrAddOffsetsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = "tx", p.ID, p.Epoch, group
	return req
}

func (c *client) txnOffsetCommitRequest(id string, p txn.Producer, version int16, group, topic string, offset int64) *kmsg.TxnOffsetCommitRequest {
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.Version, req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = version, id, p.ID, p.Epoch, group
	t := kmsg.NewTxnOffsetCommitRequestTopic()
	t.Topic, t.TopicID = topic, c.topicID(topic)
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Offset = offset
	t.Partitions = append(t.Partitions, partition)
	req.Topics = append(req.Topics, t)
	return req
}

func endTxnRequest(p txn.Producer, version int16, commit bool) *kmsg.EndTxnRequest {
	req := kmsg.NewPtrEndTxnRequest()
	req.Version = version
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = "tx", p.ID, p.Epoch, commit
	return req
}

// endTxn ends a transaction without changing the epoch. It returns the error code.
func (c *client) endTxn(p txn.Producer, commit bool) string {
	c.t.Helper()
	return codeName(c.do(endTxnRequest(p, 3, commit)).(*kmsg.EndTxnResponse).ErrorCode)
}

// produceTxn produces n transactional records to partition 0 and returns the error code. Version 12
// adds the partition to the transaction.
func (c *client) produceTxn(p txn.Producer, topic string, sequence int32, n int) string {
	c.t.Helper()
	req := c.produceRequest(12, -1, partitionBatch{topic, 0, producerBatch(p.ID, p.Epoch, sequence, n, transactional)})
	req.TransactionID = kmsg.StringPtr("tx")
	return codeName(producedPartition(c.t, c.do(req)).ErrorCode)
}

// A committedView is what a consumer with read_committed sees of partition 0.
type committedView struct {
	End, Stable int64
	Offsets     []int64  // base offsets of the batches
	Aborted     []string // "producer id from offset"
}

func (c *client) fetchCommitted(topic string, offset int64) committedView {
	c.t.Helper()
	req := c.fetchRequest(fetchVersion, fetchFrom(topic, 0, offset))
	req.IsolationLevel = readCommitted
	p := fetchedPartitions(c.do(req))[0]
	wantCode(c.t, p.ErrorCode, "NONE")
	v := committedView{End: p.HighWatermark, Stable: p.LastStableOffset, Offsets: baseOffsets(p.RecordBatches)}
	for _, a := range p.AbortedTransactions {
		v.Aborted = append(v.Aborted, fmt.Sprintf("%d from %d", a.ProducerID, a.FirstOffset))
	}
	return v
}

// marker describes the transaction marker at an offset.
func (c *client) marker(topic string, offset int64) string {
	c.t.Helper()
	batches, _ := splitBatches(c.fetch(topic, 0, offset).RecordBatches)
	if len(batches) == 0 {
		c.t.Fatalf("there is no batch at offset %d", offset)
	}
	h, invalid := recordbatch.ParseHeader(batches[0])
	if invalid != nil || !recordbatch.IsControl(h.Attributes) {
		c.t.Fatalf("the batch at offset %d is no marker: attributes %x, %v", offset, h.Attributes, invalid)
	}
	var key kmsg.ControlRecordKey
	err := recordbatch.Each(batches[0], recordbatch.MaxDecompressed, func(r recordbatch.Record) error { return key.ReadFrom(r.Key) })
	if err != nil {
		c.t.Fatal(err)
	}
	return fmt.Sprintf("%v by %d epoch %d", key.Type, h.ProducerID, h.ProducerEpoch)
}

func TestReadCommitted(t *testing.T) {
	for commit, after := range map[bool]struct {
		marker  string
		aborted []string
	}{
		true:  {"COMMIT by 1000 epoch 0", nil},
		false: {"ABORT by 1000 epoch 0", []string{"1000 from 1"}},
	} {
		t.Run(fmt.Sprint("commit=", commit), func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			c.mustProduce("orders", 0, nonidempotentBatch(1))
			p := c.initTxnProducer()
			want(t, "error", c.produceTxn(p, "orders", 0, 2), "NONE")
			c.mustProduce("orders", 0, nonidempotentBatch(1))
			want(t, "while it is open", c.fetchCommitted("orders", 0), committedView{End: 4, Stable: 1, Offsets: []int64{0}})
			want(t, "from the last stable offset", c.fetchCommitted("orders", 1), committedView{End: 4, Stable: 1})
			want(t, "beyond it", c.fetchCommitted("orders", 3), committedView{End: 4, Stable: 1})
			c.endTxn(p, commit)
			want(t, "after the end", c.fetchCommitted("orders", 0), committedView{End: 5, Stable: 5, Offsets: []int64{0, 1, 3, 4}, Aborted: after.aborted})
			want(t, "marker", c.marker("orders", 4), after.marker)
		})
	}

	t.Run("log trimmed in an open transaction", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer()
		c.produceTxn(p, "orders", 0, 5)
		c.deleteRecords("orders", 0, 3)
		want(t, "inside of the batch", c.fetchCommitted("orders", 3), committedView{End: 5, Stable: 0})
		c.mustProduce("orders", 0, nonidempotentBatch(1))
		c.deleteRecords("orders", 0, 5)
		want(t, "after the batch", c.fetchCommitted("orders", 5), committedView{End: 6, Stable: 5})
	})

	// A limited response lists only the transactions that were aborted in its range.
	t.Run("size limit", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer()
		for i := range int32(3) {
			c.produceTxn(p, "orders", i, 1)
			c.endTxn(p, false)
		}
		for _, tt := range []struct {
			offset   int64
			maxBytes int32
			want     int
		}{{0, 1 << 20, 3}, {0, 1, 1}, {1, 1, 1}, {2, 1 << 20, 2}} {
			req := c.fetchRequest(fetchVersion, fetchPosition{"orders", 0, tt.offset, tt.maxBytes})
			req.IsolationLevel = readCommitted
			want(t, "aborted transactions", len(fetchedPartitions(c.do(req))[0].AbortedTransactions), tt.want)
		}
	})
}

func TestTxnMarkers(t *testing.T) {
	b, c := startWithTopics(t, "orders", "deleted")
	p := c.initTxnProducer()
	c.addPartitionsToTxn(addPartitionsToTxnRequest("tx", p, 3, "orders", 0, 1))
	c.addPartitionsToTxn(addPartitionsToTxnRequest("tx", p, 3, "orders", 1))
	c.produceTxn(p, "deleted", 0, 1)
	c.deleteTopic("deleted")
	b.mustCreateTopic("deleted", 1, nil)
	c.endTxn(p, true)
	want(t, "one marker in each partition", []int64{c.endOffset("orders", 0), c.endOffset("orders", 1), c.endOffset("deleted", 0)}, []int64{1, 1, 0})
	want(t, "memory", b.memory.used.Load(), b.partition("orders", 0).log.Size()+b.partition("orders", 1).log.Size())
}

func TestTxnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer() // with a timeout of a second
		c.produceTxn(p, "orders", 0, 1)
		start := time.Now()
		c.do(c.waitingFetchRequest(1, 60_000, fetchFrom("orders", 0, 1))) // the marker ends the wait
		want(t, "duration", time.Since(start), time.Second)
		want(t, "marker", c.marker("orders", 1), "ABORT by 1000 epoch 1")
		want(t, "error of a late commit", c.endTxn(p, true), "PRODUCER_FENCED")
	})
}

func TestProducerFencing(t *testing.T) {
	t.Run("a new instance aborts and fences the old one", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		old := c.initTxnProducer()
		c.produceTxn(old, "orders", 0, 2)
		want(t, "new instance", c.initTxnProducer(), txn.Producer{ID: old.ID, Epoch: 2}) // the abort takes one epoch
		want(t, "marker", c.marker("orders", 2), "ABORT by 1000 epoch 1")
		want(t, "error of Produce", c.produceTxn(old, "orders", 2, 1), invalidEpoch)
		want(t, "error of EndTxn", c.endTxn(old, true), "PRODUCER_FENCED")
	})

	// An idempotent producer is fenced only when the new instance writes.
	t.Run("without transactions", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		old := c.initTxnProducer()
		c.mustProduce("orders", 0, producerBatch(old.ID, old.Epoch, 0, 3))
		current := c.initTxnProducer()
		want(t, "new instance", current, txn.Producer{ID: old.ID, Epoch: 1})
		want(t, "offset of the old one", c.mustProduce("orders", 0, producerBatch(old.ID, old.Epoch, 3, 1)), 3)
		want(t, "offset of the new one", c.mustProduce("orders", 0, producerBatch(current.ID, current.Epoch, 0, 2)), 4)
		wantCode(t, c.produce("orders", 0, producerBatch(old.ID, old.Epoch, 4, 1)).ErrorCode, invalidEpoch)
		wantCode(t, c.produce("orders", 0, producerBatch(old.ID, old.Epoch, 0, 3)).ErrorCode, invalidEpoch) // a retry
	})

	t.Run("without a transactional id", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		one, _ := c.initProducerID("", nil)
		two, _ := c.initProducerID("", nil)
		c.mustProduce("orders", 0, producerBatch(one.ID, 0, 0, 1))
		c.mustProduce("orders", 0, producerBatch(two.ID, 0, 0, 1))
		want(t, "offset of the first", c.mustProduce("orders", 0, producerBatch(one.ID, 0, 1, 1)), 2)
	})

	// A client that misses the response asks again with its old epoch (KIP-360).
	t.Run("a retry of InitProducerId", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer()
		for range 2 {
			next, code := c.initProducerID("tx", &p)
			want(t, "producer", next, txn.Producer{ID: p.ID, Epoch: 1})
			want(t, "error", code, "NONE")
		}
	})
}

func TestProduceTxn(t *testing.T) {
	for _, tt := range []struct {
		name    string
		version int16
		id      string
		change  txn.Producer // added to the current producer
		want    string
	}{
		{"partition not added, version 10", 10, "tx", txn.Producer{}, "INVALID_TXN_STATE"},
		{"partition not added, version 11", 11, "tx", txn.Producer{}, "TRANSACTION_ABORTABLE"},
		{"partition not added, version 12", 12, "tx", txn.Producer{}, "NONE"},
		{"unknown transactional id", 12, "other", txn.Producer{}, "INVALID_PRODUCER_ID_MAPPING"},
		{"another producer id", 12, "tx", txn.Producer{ID: 1}, "INVALID_PRODUCER_ID_MAPPING"},
		{"old epoch", 12, "tx", txn.Producer{Epoch: -1}, invalidEpoch},
		{"new epoch", 12, "tx", txn.Producer{Epoch: 1}, invalidEpoch},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			c.initTxnProducer()
			p := c.initTxnProducer() // epoch 1
			req := c.produceRequest(tt.version, -1, partitionBatch{"orders", 0, producerBatch(p.ID+tt.change.ID, p.Epoch+tt.change.Epoch, 0, 1, transactional)})
			req.TransactionID = &tt.id
			wantCode(t, producedPartition(t, c.do(req)).ErrorCode, tt.want)
			want(t, "written", c.endOffset("orders", 0) == 1, tt.want == "NONE")
		})
	}

	t.Run("the old producer id after the last epoch", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		old := c.initTxnProducer()
		for old.Epoch < txn.MaxEpoch {
			old = c.initTxnProducer()
		}
		want(t, "error", c.produceTxn(old, "orders", 0, 1), "NONE")
		c.endTxn(old, true)
		if p := c.initTxnProducer(); p.ID == old.ID {
			t.Fatalf("the producer id is still %d", p.ID)
		}
		old.Epoch--
		want(t, "error in a partition that it wrote to", c.produceTxn(old, "orders", 0, 1), invalidEpoch)
		req := c.produceRequest(12, -1, partitionBatch{"orders", 1, producerBatch(old.ID, old.Epoch, 0, 1, transactional)})
		req.TransactionID = kmsg.StringPtr("tx")
		wantCode(t, producedPartition(t, c.do(req)).ErrorCode, "INVALID_PRODUCER_ID_MAPPING")
	})

	t.Run("partition not added and invalid batch", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer()
		req := c.produceRequest(11, -1, partitionBatch{"orders", 0, fixture.Patch(producerBatch(p.ID, 0, 0, 1, transactional), recordbatch.CRCOffset, 0, 0, 0, 0)})
		req.TransactionID = kmsg.StringPtr("tx")
		wantCode(t, producedPartition(t, c.do(req)).ErrorCode, "TRANSACTION_ABORTABLE")
	})

	t.Run("batch without a transaction", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		p := c.initTxnProducer()
		req := c.produceRequest(9, -1, partitionBatch{"orders", 0, producerBatch(p.ID, 0, 0, 1)})
		req.TransactionID = kmsg.StringPtr("tx")
		wantCode(t, producedPartition(t, c.do(req)).ErrorCode, "NONE")
		want(t, "error in a transaction", c.produceTxn(p, "orders", 1, 1), "NONE")
		wantCode(t, c.produce("orders", 0, producerBatch(p.ID, 0, 2, 1)).ErrorCode, "INVALID_TXN_STATE")
	})
}

// A batch that takes long to decompress must not block other transactions.
func TestProduceTxnDecompressesWithoutLock(t *testing.T) {
	b, c := startWithTopics(t, "orders")
	p := c.initTxnProducer()
	batch := producerBatch(p.ID, p.Epoch, 0, 1, transactional, withValueSize(16<<20), fixture.WithCodec(fixture.Gzip))
	req := c.produceRequest(12, -1, partitionBatch{"orders", 0, batch})
	req.TransactionID = kmsg.StringPtr("tx")
	produced := make(chan error)
	produce := func() {
		_, err := c.roundTrip(req)
		produced <- err
	}
	go produce()
	const minSamples = 20 // a busy machine may leave time for only one during a request
	for free, locked := 0, 0; ; {
		select {
		case err := <-produced:
			if err != nil {
				t.Fatal(err)
			}
			if free+locked < minSamples {
				go produce() // a retry is decompressed, too
				continue
			}
			want(t, "records", c.endOffset("orders", 0), 1)
			if locked > free {
				t.Errorf("the lock was held %d times and free %d times", locked, free)
			}
			return
		case <-time.After(time.Millisecond):
		}
		if b.txns.mu.TryLock() {
			b.txns.mu.Unlock()
			free++
		} else {
			locked++
		}
	}
}

func TestTxnLimits(t *testing.T) {
	t.Run("memory for markers", func(t *testing.T) {
		b := startBroker(t, Options{Memory: 2*txnPartitionBytes + 10})
		b.mustCreateTopic("a", 3, nil)
		c := b.connect()
		p := c.initTxnProducer()
		add := func(partitions ...int32) []string {
			return c.addPartitionsToTxn(addPartitionsToTxnRequest("tx", p, 3, "a", partitions...))
		}
		want(t, "three partitions", add(0, 1, 2), []string{storageError, storageError, storageError})
		want(t, "two partitions", add(0, 1, 1), []string{"NONE", "NONE", "NONE"})
		want(t, "one more", add(2), []string{storageError})
		c.endTxn(p, false)
		want(t, "memory", b.memory.used.Load(), b.partition("a", 0).log.Size()+b.partition("a", 1).log.Size())
	})

	t.Run("retention frees memory for markers", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			b := startBroker(t, Options{Memory: txnPartitionBytes + 100})
			b.mustCreateTopic("a", 1, map[string]string{"retention.ms": "1000"})
			c := b.connect()
			c.mustProduce("a", 0, nonidempotentBatch(1, withValueSize(200), withTimestamps(time.Now().UnixMilli())))
			req := addPartitionsToTxnRequest("tx", c.initTxnProducer(), 3, "a", 0)
			want(t, "errors", c.addPartitionsToTxn(req), []string{storageError})
			time.Sleep(time.Minute)
			want(t, "errors after a minute", c.addPartitionsToTxn(req), []string{"NONE"})
			time.Sleep(time.Minute) // the transaction ends
		})
	})

	t.Run("producers", func(t *testing.T) {
		b, c := startWithTopics(t, "a")
		p := c.initTxnProducer()
		b.memory.producers.Store(MaxProducers)
		want(t, "errors", c.addPartitionsToTxn(addPartitionsToTxnRequest("tx", p, 3, "a", 0)), []string{"POLICY_VIOLATION"})
		want(t, "producers", b.memory.producers.Load(), MaxProducers)
	})

	t.Run("deleted topic", func(t *testing.T) {
		b, c := startWithTopics(t, "a")
		p := c.initTxnProducer()
		c.produceTxn(p, "a", 0, 5)
		partition := b.partition("a", 0)
		c.deleteTopic("a")
		want(t, "memory of the log", partition.log.MemoryUsage(), 0)
		want(t, "memory", b.memory.used.Load(), txnPartitionBytes)
		c.endTxn(p, true)
		want(t, "memory and producers after the end", []int64{b.memory.used.Load(), b.memory.producers.Load()}, []int64{0, 0})
	})

	t.Run("transactional ids", func(t *testing.T) {
		core, logs := observer.New(zapcore.WarnLevel)
		b := startBroker(t, Options{Log: zap.New(core)})
		c := b.connect()
		c.initTxnProducer()
		b.isEdited = true
		b.txns.idBytes = maxTransactionalBytes - transactionalOverhead - len("fits")
		for _, tt := range [][2]string{{"fits", "NONE"}, {"more", "POLICY_VIOLATION"}, {"tx", "NONE"}, {"", "NONE"}} {
			_, code := c.initProducerID(tt[0], nil)
			want(t, "error for id "+tt[0], code, tt[1])
		}
		want(t, "warnings", logs.Len(), 1)
	})

	t.Run("retention drops aborted transactions", func(t *testing.T) {
		b, c := startWithConfigs(t, map[string]string{"retention.bytes": "1"})
		p := c.initTxnProducer()
		c.produceTxn(p, "orders", 0, 1)
		c.endTxn(p, false)
		c.mustProduce("orders", 0, nonidempotentBatch(1))
		want(t, "aborted transactions", len(b.partition("orders", 0).txns.aborted), 0)
	})
}
