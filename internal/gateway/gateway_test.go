package gateway

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

func TestTooManyBrokers(t *testing.T) {
	g := &Gateway{addresses: map[int32]string{}, ports: map[int32]int32{}}
	for first := int32(0); first < 3*maxBrokers; first += maxBrokers / 2 {
		resp := kmsg.NewPtrMetadataResponse()
		for id := first; id < first+maxBrokers; id++ {
			resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "kafka", Port: 9092})
		}
		g.learn(resp)
	}
	if n := len(g.Nodes()); n != maxBrokers {
		t.Errorf("%d brokers get a port, want at most %d", n, maxBrokers)
	}
}

// TestVersionsForLibrdkafka has the versions without which librdkafka neither authenticates nor compresses.
func TestVersionsForLibrdkafka(t *testing.T) {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
		{ApiKey: int16(kmsg.Produce), MaxVersion: 99},
		{ApiKey: int16(kmsg.SASLHandshake), MaxVersion: 99},
	}
	limitVersions(wire.Kafka44, resp)
	for _, k := range resp.ApiKeys {
		if k.MinVersion != 0 || k.MaxVersion == 99 {
			t.Errorf("%s has versions %d to %d, want 0 to what the gateway can read", kmsg.NameForKey(k.ApiKey), k.MinVersion, k.MaxVersion)
		}
	}
	if len(resp.ApiKeys) != 2 {
		t.Errorf("%d APIs, want 2", len(resp.ApiKeys))
	}
}

func TestProduceResponseLeavesOpen(t *testing.T) {
	resp := kmsg.NewPtrProduceResponse()
	resp.Topics = []kmsg.ProduceResponseTopic{{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{
		{Partition: 0}, {Partition: 1, ErrorCode: kerr.MessageTooLarge.Code},
	}}}
	if leavesOpen(resp, 2) {
		t.Error("a response with a result for each batch leaves something open")
	}
	if !leavesOpen(resp, 3) {
		t.Error("a response without a result for the third batch leaves nothing open")
	}
	resp.Topics[0].Partitions[1].ErrorCode = kerr.RequestTimedOut.Code
	if !leavesOpen(resp, 2) {
		t.Error("a response with REQUEST_TIMED_OUT leaves nothing open")
	}
}

// connect sends requests through a gateway. It returns the connections of the client and to the broker.
func connect(t *testing.T, requests ...kmsg.Request) (client, toBroker net.Conn, g *Gateway) {
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l
	}
	broker, port := listen(), listen()
	g = &Gateway{options: Options{Upstream: new(upstream.Config), IsOwn: func(*net.TCPAddr) bool { return false }}, addresses: map[int32]string{1: broker.Addr().String()}}
	g.sent.partitions = map[wire.TopicPartition]*partition{}
	s := wire.NewServer(g, func([16]byte) string { return "" }, zap.NewNop())
	s.MayPipeline = func(int16, int32, string) bool { return true }
	go s.Serve(port, wire.AdvertisedAddr{Node: 1}) // ends with the test
	t.Cleanup(func() { s.Shutdown(t.Context()) })

	client, err := net.Dial("tcp", port.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	for id, req := range requests {
		if _, err := client.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, int32(id))); err != nil {
			t.Fatal(err)
		}
	}
	conn, err := broker.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return client, conn, g
}

// leaveHangingBroker closes a client's connection after it has sent requests to which the broker does not respond. It returns the connection
// to the broker.
func leaveHangingBroker(t *testing.T, requests ...kmsg.Request) (net.Conn, *Gateway) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not show whether a client has closed its connection")
	}
	client, broker, g := connect(t, requests...)
	client.Close()
	return broker, g
}

// A broker may have a later version of the protocol than the gateway.
func TestUnknownFields(t *testing.T) {
	heartbeat := kmsg.NewPtrHeartbeatRequest()
	heartbeat.Version = 4
	client, broker, _ := connect(t, heartbeat)
	response := []byte{
		0, 0, 0, 18, 0, 0, 0, 0, // length, correlation id
		1, 9, 1, 42, // a tagged field of the header
		0, 0, 0, 0, 0, 27, // throttle time, REBALANCE_IN_PROGRESS
		1, 9, 1, 42, // a tagged field
	}
	// The gateway closes a connection whose response comes before the request.
	if _, err := broker.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := broker.Write(response); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(response))
	if _, err := io.ReadFull(client, got); err != nil || !bytes.Equal(got, response) {
		t.Errorf("the client got % x, want % x: %v", got, response, err)
	}
}

// The connection to a broker that hangs has to end with that of the client. Otherwise the broker would store the requests when it goes on, but
// the client has sent them again.
func TestClientLeavesHangingBroker(t *testing.T) {
	produce := kmsg.NewPtrProduceRequest()
	produce.Version, produce.Acks = 9, -1
	conn, _ := leaveHangingBroker(t, slices.Repeat([]kmsg.Request{produce}, 300)...) // more than the gateway reads before there is a response
	conn.SetReadDeadline(time.Now().Add(10 * time.Second))                           // then the read fails
	if _, err := io.Copy(io.Discard, conn); err != nil {
		t.Errorf("the connection to the broker is still open: %v", err)
	}
}

func TestClientLeavesDuringEndTxn(t *testing.T) {
	conn, _ := leaveHangingBroker(t, kmsg.NewPtrEndTxnRequest())
	conn.SetReadDeadline(time.Now().Add(lastResponseTime + 100*time.Millisecond)) // then the read fails
	if _, err := io.Copy(io.Discard, conn); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the connection has ended before the response (%v)", err)
	}
}

// The broker reads the batches that a client without acknowledgements sent last, but nobody waits for the response to its Fetch.
func TestClientLeavesDuringFetch(t *testing.T) {
	produce, fetch := kmsg.NewPtrProduceRequest(), kmsg.NewPtrFetchRequest()
	produce.Version, fetch.Version = 3, 4
	broker, g := leaveHangingBroker(t, produce, fetch)
	for noticed := false; !noticed; <-time.After(time.Millisecond) {
		g.conns.Range(func(_, c any) bool {
			c.(*conn).mu.Lock()
			defer c.(*conn).mu.Unlock()
			noticed = c.(*conn).closing
			return true
		})
	}
	const correlation = 1
	response := kmsg.NewPtrProduceResponse()
	response.Version = produce.Version
	body := response.AppendTo(binary.BigEndian.AppendUint32(nil, correlation))
	if _, err := broker.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)); err != nil {
		t.Fatal(err)
	}
	broker.SetReadDeadline(time.Now().Add(acks0Time / 2)) // then the read fails
	if _, err := io.Copy(io.Discard, broker); err != nil {
		t.Errorf("the connection to the broker is still open: %v", err)
	}
}
