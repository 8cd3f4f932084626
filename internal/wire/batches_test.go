package wire

import (
	"context"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A batchSummary is what a test checks of a Batch.
type batchSummary struct {
	Topic     string
	Partition int32
	Raw       string
	Producer  int64
	Records   int32
	Err       string
}

func summarize(b Batch) batchSummary {
	s := batchSummary{Topic: b.Topic, Partition: b.Partition, Raw: string(b.Raw)}
	if b.Err != nil {
		s.Err = b.Err.Error()
	} else {
		s.Producer, s.Records = b.Header.ProducerID, b.Header.NumRecords
	}
	return s
}

func TestBatches(t *testing.T) {
	first := fixture.NewBatch(fixture.SmallRecords(3), fixture.WithProducer(7, 0, 0))
	second := fixture.NewBatch(fixture.SmallRecords(1), fixture.WithProducer(8, 0, 5))
	badChecksum := fixture.Patch(first, 17, 0, 0, 0, 0) // the header is parsed nevertheless
	req := kmsg.NewPtrProduceRequest()
	req.Topics = append(produceOf("orders", first, nil, []byte{}), produceOf("audit", second, []byte("junk"), badChecksum)...)
	want := []batchSummary{
		{"orders", 0, string(first), 7, 3, ""},
		{"orders", 1, "", 0, 0, "the record set is null"},
		{"orders", 2, "", 0, 0, "the record set has no bytes"},
		{"audit", 0, string(second), 8, 1, ""},
		{"audit", 1, "junk", 0, 0, "the record set ends after 4 bytes, inside the header of a batch"},
		{"audit", 2, string(badChecksum), 7, 3, ""},
	}
	api, _ := Lookup(int16(kmsg.Produce))
	for v := api.Min; v < produceTopicIDs; v++ {
		wantBatches(t, req, v, want)
	}

	// With topic IDs, only known topics have a name.
	req.Topics[0].TopicID, req.Topics[1].TopicID = [16]byte{1}, [16]byte{2}
	for i := range want[3:] {
		want[3+i].Topic = ""
	}
	wantBatches(t, req, produceTopicIDs, want)
}

func wantBatches(t *testing.T, req *kmsg.ProduceRequest, v int16, want []batchSummary) {
	t.Helper()
	var got []batchSummary
	s := newTestServerWithTopics(t, func(_ context.Context, req *Request) Reply {
		for _, b := range req.Batches {
			got = append(got, summarize(b))
		}
		return replyWith(req.Body.ResponseKind())
	}, func(id [16]byte) string {
		if id == [16]byte{1} {
			return "orders"
		}
		return ""
	})
	c := s.connect()
	for range 2 { // the second request reuses the memory of the first
		got = nil
		c.request(req, v, 1)
		c.receive(req.ResponseKind(), v, 1)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("version %d: batches (-want +got):\n%s", v, diff)
		}
	}
	got = nil
	c.request(kmsg.NewPtrMetadataRequest(), 9, 1)
	c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
	if len(got) > 0 {
		t.Errorf("a Metadata request has batches: %v", got)
	}
}
