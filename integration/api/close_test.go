package api

import (
	"io"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestClose checks that Close takes at most a second, whatever clients and fault rules do.
func TestClose(t *testing.T) {
	for _, tt := range []struct {
		name, rule string
		sent       []byte
		reads      bool
	}{
		{"while a Fetch waits", "", fetchRequest(), true},
		{"while a response is delayed", "delay 1h after produce", produceRequest(0, 1), true},
		{"while a request is delayed", "delay 1h before produce", produceRequest(0, 1), true},
		{"while a client does not read", "", produceRequest(0, 1), false},
		{"while a request is incomplete", "", produceRequest(0, 1)[:20], true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				options := []kafkatest.Option{kafkatest.InMemory(), kafkatest.Topic("orders", 1)}
				if tt.rule != "" {
					options = append(options, kafkatest.Fault(tt.rule))
				}
				closeWithin(t, options, tt.sent, tt.reads)
			})
		})
	}
}

// TestFinish sends requests that a fault rule delays and closes the connection.
func TestFinish(t *testing.T) {
	for _, rule := range []string{"delay 1h before produce", "delay 1h after produce"} {
		t.Run(rule, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.Topic("orders", 1), kafkatest.Fault(rule))
			c, err := net.Dial("tcp", b.Addr())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write(append(produceRequest(0, 1), produceRequest(1, 1)...)); err != nil {
				t.Fatal(err)
			}
			c.Close()
			server.Of(b).Finish(t.Context())
			events := b.Events()
			if open, _ := b.Connections(); open != 0 || len(events) != 2 {
				t.Errorf("got %d open connections and events %v, want no connection and 2 events", open, events)
			}
		})
	}
}

func TestFinishDoesNotWaitForRecords(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("only a read shows that a client is gone")
	}
	b := kafkatest.RunT(t, kafkatest.Topic("orders", 1))
	c, err := net.Dial("tcp", b.Addr())
	if err != nil {
		t.Fatal(err)
	}
	fetch := &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxWaitMillis: 3_600_000, MinBytes: 1, MaxBytes: 1000, Topics: []kmsg.FetchRequestTopic{
		{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: 1000}}},
	}}
	if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, fetch, 1)); err != nil {
		t.Fatal(err)
	}
	c.Close()
	server.Of(b).Finish(t.Context())
	if open, _ := b.Connections(); open != 0 {
		t.Errorf("%d connections are open", open)
	}
}

func closeWithin(t *testing.T, options []kafkatest.Option, sent []byte, reads bool) {
	b, err := kafkatest.Run(options...)
	if err != nil {
		t.Fatal(err)
	}
	var c net.Conn
	if c, err = b.Dial(t.Context(), "", ""); err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write(sent); err != nil {
		t.Fatal(err)
	}
	if reads {
		go io.Copy(io.Discard, c) // ends with the connection
	}
	synctest.Wait()
	start := time.Now()
	b.Close()
	if took := time.Since(start); took > time.Second {
		t.Errorf("Close took %v", took)
	}
}
