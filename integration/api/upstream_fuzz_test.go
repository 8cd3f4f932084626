package api

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// gatewayMemory is the most bytes that a gateway allocates besides those for the responses of the cluster.
	gatewayMemory = 16 << 20
	// maxPerByte is the most bytes that it allocates for each byte of a response. A response of the smallest elements, each
	// with a tagged field, needs that much.
	maxPerByte = 256
)

// FuzzUpstream responds to all requests with arbitrary bytes, in place of a real cluster. The gateway must log
// no error, stop, give a verdict, and not allocate much more than it gets.
func FuzzUpstream(f *testing.F) {
	for _, api := range wire.APIs() {
		for v := api.Min; v <= api.Max; v++ {
			req := kmsg.RequestForKey(api.Key)
			req.SetVersion(v)
			f.Add(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1), upstreamResponse(req))
		}
	}
	produce := kmsg.NewPtrProduceRequest()
	produce.Version = 9
	f.Add(produceRequest(0, 3), upstreamResponse(produce))
	manyBrokers := append([]byte{0, 1, 0, 0}, make([]byte, 1<<20)...)
	f.Add(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrMetadataRequest(), 1), manyBrokers)
	f.Fuzz(func(t *testing.T, request, response []byte) {
		synctest.Test(t, func(t *testing.T) {
			cluster := kafkatest.RunT(t, kafkatest.InMemory(), kafkatest.Topic("orders", 3))
			dial := cluster.Dial
			send := runFuzzed(t, upstreamWith(&upstream.Config{
				Seeds: []string{cluster.Addr()},
				Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
					return dial(ctx, network, address)
				},
			}))
			var responses atomic.Int64
			dial = func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go respondWith(server, func(int16) []byte { return response }, &responses)
				return client, nil
			}
			allocated := fixture.Allocated(func() { send(request) })
			if limit := gatewayMemory + responses.Load()*int64(len(response))*maxPerByte; allocated > limit {
				t.Errorf("allocated %d kB for %d responses of %d bytes, want at most %d kB", allocated>>10, responses.Load(), len(response), limit>>10)
			}
		})
	})
}

// TestUpstreamWithoutBrokers starts in front of a cluster that responds but has no brokers yet.
func TestUpstreamWithoutBrokers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		respond := func(key int16) []byte {
			if key != int16(kmsg.ApiVersions) {
				return kmsg.NewPtrMetadataResponse().AppendTo(nil)
			}
			versions := kmsg.NewPtrApiVersionsResponse()
			versions.Version = 3
			versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata)}, {ApiKey: int16(kmsg.ApiVersions), MaxVersion: 3}}
			return versions.AppendTo(nil)
		}
		var responses atomic.Int64
		_, err := kafkatest.Run(kafkatest.InMemory(), upstreamWith(&upstream.Config{
			Seeds: []string{"kafka:9092"},
			Dialer: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go respondWith(server, respond, &responses)
				return client, nil
			},
		}))
		if err == nil || !strings.Contains(err.Error(), "no brokers yet") {
			t.Errorf("error %v, want: the cluster has no brokers yet", err)
		}
	})
}

// upstreamResponse encodes a response without the correlation id. Some responses have a partition or a broker.
func upstreamResponse(req kmsg.Request) []byte {
	response := req.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		r.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{BaseOffset: 7}, {Partition: 1, ErrorCode: 7}}}}
	case *kmsg.FetchResponse:
		r.Topics = []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 7, RecordBatches: fixture.NewBatch(fixture.Values("a"))}}}}
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "fencepost", Port: 9092}, {NodeID: 5, Host: "kafka-5"}}
		r.Topics = []kmsg.MetadataResponseTopic{{Topic: kmsg.StringPtr("orders"), Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: 1}, {Partition: 1, Leader: 5}}}}
	}
	encoded := response.AppendTo(nil)
	if response.IsFlexible() && response.Key() != int16(kmsg.ApiVersions) {
		encoded = append([]byte{0}, encoded...) // no tagged fields in the header
	}
	return encoded
}

func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	var frame bytes.Buffer
	_, err := io.CopyN(&frame, r, int64(binary.BigEndian.Uint32(length[:])))
	return frame.Bytes(), err
}

// respondWith sends the response for the API key of each request, and counts them.
func respondWith(c net.Conn, respond func(key int16) []byte, count *atomic.Int64) {
	defer c.Close()
	for {
		request, err := readFrame(c)
		if err != nil || len(request) < 8 {
			return
		}
		response := respond(int16(binary.BigEndian.Uint16(request)))
		frame := binary.BigEndian.AppendUint32(nil, uint32(4+len(response)))
		frame = append(append(frame, request[4:8]...), response...) // with the same correlation id
		count.Add(1)
		if _, err := c.Write(frame); err != nil {
			return
		}
	}
}
