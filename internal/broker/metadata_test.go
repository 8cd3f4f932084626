package broker

import (
	"net"
	"testing"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Package integration/kafka compares Metadata with Apache Kafka: topics by name and id, errors,
// authorized operations, and all versions.

func TestMetadataAutoCreate(t *testing.T) {
	for _, tt := range []struct {
		name          string
		option, allow bool
		want          string
	}{
		{"enabled and allowed", true, true, "new NONE 3"},
		{"enabled, not allowed", true, false, "new UNKNOWN_TOPIC_OR_PARTITION 0"},
		{"disabled, allowed", false, true, "new UNKNOWN_TOPIC_OR_PARTITION 0"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			everyVersion(t, kmsg.Metadata, func(t *testing.T, version int16) {
				c := startBroker(t, Options{AutoCreate: tt.option, Partitions: 3}).connect()
				req := metadataRequest(version, "new")
				req.AllowAutoTopicCreation = tt.allow
				want(t, "first response", metadataTopics(c.do(req)), []string{"new UNKNOWN_TOPIC_OR_PARTITION 0"})
				second := tt.want
				if version < 4 && tt.option { // always allowed
					second = "new NONE 3"
				}
				want(t, "second response", metadataTopics(c.do(req)), []string{second})
			})
		})
	}
}

func TestMetadataAddress(t *testing.T) {
	b := startBroker(t, Options{})
	address := func(c *client) []any {
		node := c.do(metadataRequest(12)).(*kmsg.MetadataResponse).Brokers[0]
		return []any{node.Host, node.Port}
	}
	c := b.connectVia(wire.AdvertisedAddr{Node: 1, Host: "kafka.example", Port: 29092})
	want(t, "advertised address", address(c), []any{"kafka.example", int32(29092)})

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go b.server.Serve(l, wire.AdvertisedAddr{Node: 1}) // ends with the server
	c = b.connect()
	if c.conn, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	defer c.conn.Close()
	want(t, "address that the client connected to", address(c), []any{"127.0.0.1", int32(l.Addr().(*net.TCPAddr).Port)})
}

// librdkafka sends three extra bytes when it asks for all topics: the list's length has four bytes
// where one is expected.
func TestMetadataTrailingBytes(t *testing.T) {
	_, c := startWithTopics(t, "orders")
	req := metadataRequest(9)
	req.Topics = nil
	c.correlation++
	frame := append(c.format.AppendRequest(nil, req, c.correlation), 0, 0, 0)
	frame[3] += 3
	if _, err := c.conn.Write(frame); err != nil {
		t.Fatal(err)
	}
	want(t, "topics", metadataTopics(c.receive(req)), []string{"orders NONE 2"})
}
