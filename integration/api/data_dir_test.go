package api

import (
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fencepostmq/fencepost/kafkatest"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestDataDirAndClusterID(t *testing.T) {
	dir := t.TempDir()
	for i, start := range []struct{ config, want string }{{"cluster.id=a", "a"}, {"cluster.id=", "a"}, {"cluster.id=b", "b"}} {
		t.Run(start.config, func(t *testing.T) {
			b := kafkatest.RunT(t, kafkatest.DataDir(dir), kafkatest.Topic("orders", 1), kafkatest.BrokerConfig(start.config))
			client := newClient(t, b)
			if metadata, err := kadm.NewClient(client).Metadata(t.Context()); metadata.Cluster != start.want {
				t.Errorf("the cluster id is %q (%v), want %q", metadata.Cluster, err, start.want)
			}
			if record, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).First(); err != nil || record.Offset != int64(i) {
				t.Errorf("got the offset %d (%v), want %d", record.Offset, err, i)
			}
		})
	}
}

func TestDataDirDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		b, err := kafkatest.Run(kafkatest.DataDir(dir), kafkatest.InMemory())
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		conn, err := b.Dial(t.Context(), "tcp", b.Addr())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Skip("this system does not delete open files")
		}
		io.Copy(io.Discard, conn) // it waits for the crash
		if _, err := b.Dial(t.Context(), "tcp", b.Addr()); err == nil {
			t.Error("the broker still accepts connections")
		}
		if err := b.Close(); err == nil || !strings.Contains(err.Error(), "was deleted") {
			t.Errorf("Close returned %v, want the deleted file", err)
		}
	})
}
