package api

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/gateway/upstream"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

// The ids of some clusters are further apart than there are ports.
func TestUpstreamPorts(t *testing.T) {
	gateway := kafkatest.RunT(t, clusterOf(7, 9, 100_007, 2_000_000_000))
	addrs := gateway.Addrs()
	if len(addrs) != 4 {
		t.Fatalf("the gateway has the ports %q, want 4", addrs)
	}
	if got, want := advertised(t, gateway, addrs[3]), strings.Join(addrs, ","); got != want {
		t.Errorf("a broker advertises %s, want %s", got, want)
	}
	t.Run("another broker has joined", func(t *testing.T) {
		resp, err := newClient(t, gateway).SeedBrokers()[0].Request(t.Context(), &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{"billing"}})
		if err != nil {
			t.Fatal(err)
		}
		addrs := gateway.Addrs()
		if c := resp.(*kmsg.FindCoordinatorResponse).Coordinators[0]; len(addrs) != 5 || addrs[4] != fmt.Sprintf("%s:%d", c.Host, c.Port) {
			t.Errorf("the ports are %q, and the coordinator is at %s:%d", addrs, c.Host, c.Port)
		}
	})
	if err := gateway.Advertise("localhost:32768"); err != nil {
		t.Fatal(err)
	}
	if got, want := advertised(t, gateway, addrs[0]), "localhost:32768,localhost:32770,localhost:32769,localhost:32771"; got != want {
		t.Errorf("a broker advertises %s, want %s", got, want)
	}
}

// TestUpstreamPortTaken lets another program have the port of a broker that joins later.
func TestUpstreamPortTaken(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	retried, started := make(chan struct{}, 100), make(chan struct{})
	core, logged := observer.New(zap.DebugLevel)
	log := zap.New(core, zap.Hooks(func(e zapcore.Entry) error {
		switch {
		case e.Message == "a broker cannot start yet" && e.Level == zap.DebugLevel:
			retried <- struct{}{}
		case e.Message == "broker started":
			close(started)
		}
		return nil
	}))
	gateway, other := gatewayBefore(t, clusterOf(7, 9), kafkatest.Log(log))
	next := other.Addr()
	client := newClient(t, gateway)
	if _, err := client.SeedBrokers()[0].Request(t.Context(), &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{"billing"}}); err != nil {
		t.Fatal(err)
	}
	client.Close()
	<-retried
	if n := logged.FilterLevelExact(zap.ErrorLevel).Len(); n != 1 {
		t.Errorf("got %d errors in the log, want 1", n)
	}
	server.Of(gateway).Finish(t.Context())
	if err := other.SetDeadline(time.Now().Add(50 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := other.Accept(); err == nil {
		t.Error("Finish has connected to the other program")
	}
	other.Close()
	<-started
	advertised(t, gateway, next.String())
}

// gatewayBefore starts a gateway, and listens on the port after its first one. Both ports are below the ephemeral range,
// because any connection on the machine can take an ephemeral port.
func gatewayBefore(t *testing.T, options ...kafkatest.Option) (*kafkatest.Broker, *net.TCPListener) {
	t.Helper()
	for port := 10_000; port < 15_000; port += 10 {
		other, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port + 1})
		if err != nil {
			continue
		}
		t.Cleanup(func() { other.Close() })
		gateway, err := kafkatest.Run(append(options, kafkatest.Listen(fmt.Sprintf("127.0.0.1:%d", port)))...)
		if _, taken := errors.AsType[*kafkatest.ListenError](err); taken {
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { gateway.Close() })
		return gateway, other
	}
	t.Fatal("there are no free ports")
	return nil, nil
}

// clusterOf returns the option for a cluster with these brokers. The coordinator of all groups is the broker after the first one.
func clusterOf(ids ...int32) kafkatest.Option {
	return upstreamWith(&upstream.Config{Seeds: []string{"kafka:9092"}, Dialer: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go listBrokers(server, ids...)
		return client, nil
	}})
}

// listBrokers responds to ApiVersions and Metadata requests in place of a cluster with these brokers.
func listBrokers(c net.Conn, ids ...int32) {
	defer c.Close()
	for {
		frame, err := readFrame(c)
		if err != nil {
			return
		}
		resp := responseTo(frame)
		switch r := resp.(type) {
		case *kmsg.ApiVersionsResponse:
			r.ApiKeys = wire.Kafka44.APIVersions()
		case *kmsg.MetadataResponse:
			for _, id := range ids {
				r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "kafka", Port: 9092})
			}
		case *kmsg.FindCoordinatorResponse:
			r.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{NodeID: ids[0] + 1, Host: "kafka", Port: 9092}}
		}
		c.Write(encodeResponse(frame, resp)) // then reading fails, too
	}
}

// responseTo returns an empty response to a request.
func responseTo(frame []byte) kmsg.Response {
	resp := kmsg.ResponseForKey(int16(binary.BigEndian.Uint16(frame)))
	resp.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	return resp
}

func encodeResponse(request []byte, resp kmsg.Response) []byte {
	encoded := append(make([]byte, 4), request[4:8]...) // the length and the correlation id
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
		encoded = append(encoded, 0) // no tagged fields
	}
	encoded = resp.AppendTo(encoded)
	binary.BigEndian.PutUint32(encoded, uint32(len(encoded)-4))
	return encoded
}
