//go:build unix

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topic          = "bench"
	produceVersion = 9
	fetchVersion   = 11
	commitVersion  = 7
	fetchSize      = 1 << 20 // a consumer's default max.partition.fetch.bytes
)

// A client sends prepared requests to one partition, because a Kafka client would take
// more CPU time than the server.
type client struct {
	net.Conn
	r         *bufio.Reader
	partition int32
	id        uint64 // of the next record
	sequence  int32  // of the next batch
	wanted    int64  // the offset up to which the calls of fetch have to read
	fetched   int64  // the offset of the next Fetch
	frame     []byte // the last response
}

func dial(ctx context.Context, address string, partition int) (*client, error) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { c.Close() })
	return &client{Conn: c, r: bufio.NewReaderSize(c, 64<<10), partition: int32(partition), id: uint64(partition)}, nil
}

// idPlaceholder is at the start of each record's value. Before a batch is sent, it is
// replaced by an id, because applications seldom write the same record twice.
const idPlaceholder = "REPLACED"

// newBatch builds a batch of producer 0.
func newBatch(records, size int) []byte {
	value := append([]byte(idPlaceholder), make([]byte, size-len(idPlaceholder))...)
	batch := make([]kmsg.Record, records)
	for i := range batch {
		batch[i].Value = value
	}
	return fixture.NewBatch(batch, fixture.WithProducer(0, 0, 0), fixture.WithTimestamp(time.Now().UnixMilli()))
}

// produce sends the workload's batches and returns the latency of each.
func (c *client) produce(w workload) (latencies []time.Duration, err error) {
	request, batch := c.produceRequest(newBatch(w.records, w.size))
	var ids [][]byte
	for rest := batch; ; rest = rest[len(idPlaceholder):] {
		i := bytes.Index(rest, []byte(idPlaceholder))
		if i < 0 {
			break
		}
		rest = rest[i:]
		ids = append(ids, rest[:len(idPlaceholder)])
	}

	sent := make([]time.Time, w.requests)
	for i := range w.requests + w.inFlight {
		if i >= w.inFlight {
			if err := c.acknowledged(); err != nil {
				return nil, err
			}
			latencies = append(latencies, time.Since(sent[i-w.inFlight]))
		}
		if i >= w.requests {
			continue
		}
		for _, b := range ids {
			binary.BigEndian.PutUint64(b, c.id)
			c.id += partitions
		}
		binary.BigEndian.PutUint32(batch[recordbatch.BaseSequenceOffset:], uint32(c.sequence))
		fixture.SetChecksum(batch)
		c.sequence = producer.NextSequence(producer.LastSequence(c.sequence, int32(w.records)))
		sent[i] = time.Now()
		if _, err := c.Write(request); err != nil {
			return nil, err
		}
	}
	return latencies, nil
}

// produceRequest returns a Produce request with its length, and the batch in it.
func (c *client) produceRequest(batch []byte) (request, inRequest []byte) {
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = produceVersion, -1, 30_000
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: c.partition, Records: batch}}}}
	request = kmsg.NewRequestFormatter().AppendRequest(nil, r, 0)
	start := bytes.Index(request, batch)
	return request, request[start : start+len(batch)]
}

// acknowledged reads a response to a Produce request.
func (c *client) acknowledged() error {
	resp := kmsg.NewPtrProduceResponse()
	resp.Version = produceVersion
	if err := c.read(resp); err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

// fetch reads as many further records of the partition as the workload has.
func (c *client) fetch(w workload) error {
	batchSize := len(newBatch(w.records, w.size))
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MinBytes, request.MaxBytes, request.SessionEpoch = fetchVersion, 1, 50<<20, -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.PartitionMaxBytes = c.partition, fetchSize
	if w.single {
		p.PartitionMaxBytes = int32(batchSize)
	}
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	for c.wanted += int64(w.requests * w.records); c.fetched < c.wanted; {
		request.Topics[0].Partitions[0].FetchOffset = c.fetched
		if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
			return err
		}
		resp := kmsg.NewPtrFetchResponse()
		resp.Version = fetchVersion
		if err := c.read(resp); err != nil {
			return err
		}
		got := resp.Topics[0].Partitions[0]
		if err := kerr.ErrorForCode(got.ErrorCode); err != nil {
			return err
		}
		if len(got.RecordBatches) < batchSize {
			return fmt.Errorf("partition %d ends at offset %d", c.partition, c.fetched)
		}
		c.fetched += int64(len(got.RecordBatches) / batchSize * w.records)
	}
	return nil
}

// commitStart commits offset 0 for a group. Fencepost then takes each Fetch of the client for one of that group.
func (c *client) commitStart() error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version, request.Group = commitVersion, "bench"
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Partition = c.partition
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
		return err
	}
	resp := request.ResponseKind().(*kmsg.OffsetCommitResponse)
	if err := c.read(resp); err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (c *client) read(resp kmsg.Response) error {
	var length [4]byte
	if _, err := io.ReadFull(c.r, length[:]); err != nil {
		return err
	}
	n := int(binary.BigEndian.Uint32(length[:]))
	if cap(c.frame) < n {
		c.frame = make([]byte, n)
	}
	c.frame = c.frame[:n]
	if _, err := io.ReadFull(c.r, c.frame); err != nil {
		return err
	}
	body := c.frame[4:] // after the correlation id
	if resp.IsFlexible() {
		body = body[1:] // no tags
	}
	return resp.ReadFrom(body)
}

// createTopic creates the topic.
func createTopic(ctx context.Context, address string, retain int) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return err
	}
	defer cl.Close()
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, partitions, 1
	if retain > 0 {
		value := fmt.Sprint(retain)
		t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.bytes", Value: &value}}
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{t}
	resp, err := request.RequestWith(ctx, cl)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
}
