package api

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// The cluster gets the first Produce requests only when all of them have been sent, so a gateway that waits for a response
// would wait forever.
func TestUpstreamRequestsInFlight(t *testing.T) {
	const requests = 5
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Listen("127.0.0.1:0="+l.Addr().String()))
	go collectProduce(l, cluster.Addr(), requests)
	gateway := kafkatest.RunT(t, fencepost.Upstream(l.Addr().String()))
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.Produce), 12) // with the names of topics
	client := newClient(t, gateway, kgo.MaxVersions(versions))

	var all sync.WaitGroup
	for i := range requests {
		req := kmsg.NewPtrProduceRequest()
		req.Acks, req.TimeoutMillis = 1, 10_000
		req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{
			{Records: fixture.NewBatch(fixture.Values(fmt.Sprint("value ", i)))},
		}}}
		all.Go(func() {
			if _, err := client.Broker(1).Request(t.Context(), req); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if stored, err := cluster.Records("orders"); len(stored) != requests {
		t.Errorf("the cluster has %d records (%v), want %d", len(stored), err, requests)
	}

	// A rule that is added later applies to the next request.
	if err := gateway.Fault("disconnect after produce"); err != nil {
		t.Fatal(err)
	}
	produce(t, newClient(t, gateway), 0, requests)
	if n, err := gateway.Fired(""); n != 1 {
		t.Errorf("the rule fired %d times (%v), want once", n, err)
	}
	gateway.CheckExactlyOnce(t, "orders")
}

// collectProduce passes on all requests to a broker, but the first Produce requests only when several have arrived.
func collectProduce(l net.Listener, broker string, several int32) {
	var produced atomic.Int32
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", broker)
		if err != nil {
			client.Close()
			return
		}
		go func() {
			defer client.Close()
			io.Copy(client, server) // one side has closed the connection
		}()
		go func() {
			defer server.Close()
			var held []byte
			for r := bufio.NewReader(client); ; {
				header, err := r.Peek(6) // length and API key
				if err != nil {
					return
				}
				isProduce := kmsg.Key(binary.BigEndian.Uint16(header[4:])) == kmsg.Produce
				frame := make([]byte, 4+binary.BigEndian.Uint32(header))
				if _, err := io.ReadFull(r, frame); err != nil {
					return
				}
				if held = append(held, frame...); isProduce && produced.Add(1) < several {
					continue
				}
				server.Write(held) // the client gets no response, and the test fails
				held = nil
			}
		}()
	}
}

// A client names its partitions only in the first request of a fetch session, but a rule that is added later matches them.
func TestUpstreamFetchSession(t *testing.T) {
	cluster := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	gateway := kafkatest.RunT(t, fencepost.Upstream(cluster.Addr()))
	client := newClient(t, gateway, kgo.MaxVersions(kversion.V2_8_0())) // with the names of topics
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.SessionEpoch = 1, 0
	req.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1}}}}
	for range 3 {
		resp, err := client.Broker(1).Request(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		fetched := resp.(*kmsg.FetchResponse)
		if fetched.ErrorCode != 0 || fetched.SessionID == 0 {
			t.Fatalf("request %d of the session: got session %d and error %d", req.SessionEpoch+1, fetched.SessionID, fetched.ErrorCode)
		}
		req.SessionID, req.Topics = fetched.SessionID, nil
		if req.SessionEpoch++; req.SessionEpoch == 1 {
			if err := gateway.Fault("delay 1ms after fetch topic=orders"); err != nil {
				t.Fatal(err)
			}
		}
	}
}
