package integration

import (
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// oneRecordBatch returns a batch of a producer without idempotence.
func oneRecordBatch(options ...fixture.BatchOption) []byte {
	return fixture.NewBatch(fixture.Values("order"), options...)
}

const (
	produceVersion      = 7
	createTopicsVersion = 4
)

// request encodes a request, its length included.
func request(req kmsg.Request, version int16) []byte {
	req.SetVersion(version)
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID("hostile")).AppendRequest(nil, req, 1)
}

// produceRequest returns a Produce request with a batch for each partition.
func produceRequest(topic string, batches ...[]byte) []byte {
	t := kmsg.ProduceRequestTopic{Topic: topic}
	for n, b := range batches {
		t.Partitions = append(t.Partitions, kmsg.ProduceRequestTopicPartition{Partition: int32(n), Records: b})
	}
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis, req.Topics = -1, 10_000, append(req.Topics, t)
	return request(req, produceVersion)
}

// connect opens a connection to a broker in memory.
func connect(t *testing.T, b *kafkatest.Broker) net.Conn {
	t.Helper()
	conn, err := b.Dial(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// readFrame reads a response without its length.
func readFrame(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(r, frame)
	return frame, err
}
