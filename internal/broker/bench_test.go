package broker

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"net"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// BenchmarkProduce produces idempotent batches over one TCP connection with acks=all.
func BenchmarkProduce(b *testing.B) {
	defer wire.OverwriteRequests.Store(wire.OverwriteRequests.Swap(false))
	for _, size := range []struct{ records, bytes int }{{100, 1000}, {1, 100}} {
		for _, inFlight := range []int{1, 5} {
			b.Run(fmt.Sprintf("%dx%dB/%d in flight", size.records, size.bytes, inFlight), func(b *testing.B) {
				benchmarkProduce(b, producerBatch(1, 0, 0, size.records, withValueSize(size.bytes)), size.records, inFlight)
			})
		}
	}
}

func benchmarkProduce(b *testing.B, batch []byte, records, inFlight int) {
	const maxLog = 256 << 20 // deleted when it is larger
	broker := startBroker(b, Options{})
	broker.mustCreateTopic("bench", 1, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	go broker.server.Serve(l, wire.AdvertisedAddr{Node: 1}) // ends with the server
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()

	client := broker.connect()
	frame := client.format.AppendRequest(nil, client.produceRequest(produceVersion, -1, partitionBatch{"bench", 0, batch}), 0)
	batch = frame[bytes.Index(frame, batch):][:len(batch)] // edited in place
	r := bufio.NewReader(conn)
	discardResponse := func() {
		length, err := r.Peek(4)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := r.Discard(4 + int(binary.BigEndian.Uint32(length))); err != nil {
			b.Fatal(err)
		}
	}

	b.SetBytes(int64(len(batch)))
	b.ReportAllocs()
	b.ResetTimer()
	for i := range b.N {
		sequence := uint32(i*records) & math.MaxInt32
		binary.BigEndian.PutUint32(batch[recordbatch.BaseSequenceOffset:], sequence)
		fixture.SetChecksum(batch)
		if _, err := conn.Write(frame); err != nil {
			b.Fatal(err)
		}
		if i >= inFlight-1 {
			discardResponse()
		}
		if i%(maxLog/len(batch)) == 0 {
			client.deleteRecords("bench", 0, -1)
		}
	}
	for range min(inFlight-1, b.N) {
		discardResponse()
	}
	b.StopTimer()
	want(b, "records", client.endOffset("bench", 0), int64(b.N*records))
}

// BenchmarkFetch measures Broker.Handle alone.
func BenchmarkFetch(b *testing.B) {
	for _, partitions := range []int32{1, 10, 100} {
		b.Run(fmt.Sprintf("%d partitions", partitions), func(b *testing.B) {
			broker := startBroker(b, Options{})
			broker.mustCreateTopic("bench", partitions, nil)
			client := broker.connect()
			var positions []fetchPosition
			for i := range partitions {
				client.mustProduce("bench", i, nonidempotentBatch(1))
				positions = append(positions, fetchFrom("bench", i, 0))
			}
			req := &wire.Request{Conn: &wire.Conn{}, Body: client.waitingFetchRequest(1, 500, positions...)}
			b.ReportAllocs()
			for b.Loop() {
				broker.Handle(b.Context(), req)
			}
		})
	}
}
