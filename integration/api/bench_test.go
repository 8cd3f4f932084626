package api

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BenchmarkFirstAck measures what a broker adds to a test: the time from the call of Run to the
// first acknowledgement, as ns/first-ack. ns/op also has the time of Close.
func BenchmarkFirstAck(b *testing.B) {
	request := firstProduceRequest()
	for _, bb := range []struct {
		name    string
		options []kafkatest.Option
		dial    func(*kafkatest.Broker) (net.Conn, error)
	}{
		{"tcp", nil, func(br *kafkatest.Broker) (net.Conn, error) { return net.Dial("tcp", br.Addr()) }},
		{"in memory", []kafkatest.Option{kafkatest.InMemory()}, func(br *kafkatest.Broker) (net.Conn, error) {
			return br.Dial(context.Background(), "", "")
		}},
	} {
		b.Run(bb.name, func(b *testing.B) {
			var total time.Duration
			for b.Loop() {
				start := time.Now()
				br, err := kafkatest.Run(append(bb.options, kafkatest.Topic("orders", 1))...)
				if err != nil {
					b.Fatal(err)
				}
				c, err := bb.dial(br)
				if err != nil {
					b.Fatal(err)
				}
				produceRaw(b, c, request)
				total += time.Since(start)
				c.Close()
				br.Close()
			}
			b.ReportMetric(float64(total.Nanoseconds())/float64(b.N), "ns/first-ack")
		})
	}
}

// produceRaw sends a Produce request of version 9 and checks the response.
func produceRaw(b *testing.B, c net.Conn, request []byte) {
	if _, err := c.Write(request); err != nil {
		b.Fatal(err)
	}
	var length [4]byte
	if _, err := io.ReadFull(c, length[:]); err != nil {
		b.Fatal(err)
	}
	frame := make([]byte, binary.BigEndian.Uint32(length[:]))
	if _, err := io.ReadFull(c, frame); err != nil {
		b.Fatal(err)
	}
	resp := kmsg.NewPtrProduceResponse()
	resp.Version = 9
	if err := resp.ReadFrom(frame[5:]); err != nil { // after the correlation id and the empty tags
		b.Fatal(err)
	}
	if p := resp.Topics[0].Partitions[0]; p.ErrorCode != 0 || p.BaseOffset != 0 {
		b.Fatalf("got error code %d and offset %d, want 0 and 0", p.ErrorCode, p.BaseOffset)
	}
}

// firstProduceRequest encodes a Produce of one idempotent batch with one record.
func firstProduceRequest() []byte {
	batch := fixture.NewBatch(fixture.SmallRecords(1), fixture.WithProducer(1, 0, 0))
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = 9, -1, 30_000
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	return kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)
}
