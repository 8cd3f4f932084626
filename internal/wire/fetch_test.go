package wire

import (
	"net"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDeliveries(t *testing.T) {
	batch := func(first int64) []byte { // three records
		return fixture.NewBatch(fixture.SmallRecords(3), func(b *kmsg.RecordBatch) { b.FirstOffset = first })
	}
	orders := TopicPartition{Topic: "orders", Partition: 1}
	for _, c := range []struct {
		name     string
		offset   int64
		records  []byte
		attached [][]byte
		want     []Delivery
	}{
		{name: "no records", offset: 3},
		{name: "two batches", records: slices.Concat(batch(0), batch(3)), want: []Delivery{{orders, 0, 6}}},
		{name: "from the middle of a batch", offset: 4, records: batch(3), want: []Delivery{{orders, 4, 6}}},
		{name: "the last batch is cut off", records: slices.Concat(batch(0), batch(3)[:70]), want: []Delivery{{orders, 0, 3}}},
		{name: "only a part of a batch", records: batch(0)[:70]},
		{name: "only records before the offset", offset: 3, records: batch(0)},
		{name: "batches in other memory", records: batch(0), attached: [][]byte{batch(3), batch(6)}, want: []Delivery{{orders, 0, 9}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			req := &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{
				{Topic: "other", Partitions: []kmsg.FetchRequestTopicPartition{{Partition: 1, FetchOffset: 2}}},
				{Topic: "orders", Partitions: []kmsg.FetchRequestTopicPartition{{Partition: 0, FetchOffset: 1}, {Partition: 1, FetchOffset: c.offset}}},
			}}
			resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: "orders", Partitions: []kmsg.FetchResponseTopicPartition{
				{Partition: 1, RecordBatches: c.records}, {Partition: 0}, {Partition: 7, RecordBatches: batch(0)}, // 7 was not asked for
			}}}}
			conn := &Conn{conn: &net.TCPConn{}}
			conn.AttachRecords(c.records, c.attached)
			if got := slices.Collect(conn.Deliveries(req, resp)); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
