package wire

import (
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A fakeBroker has one topic with one partition. It validates batches and does not keep them.
type fakeBroker struct {
	mu       sync.Mutex
	requests map[string]bool // API and version
	batches  []recordbatch.Batch
	rejected []*recordbatch.Error
}

var fakeTopicID = [16]byte{15: 1}

func (b *fakeBroker) Handle(_ context.Context, req *Request) Reply {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.requests == nil {
		b.requests = map[string]bool{}
	}
	b.requests[fmt.Sprintf("%s %d", kmsg.NameForKey(req.Body.Key()), req.Body.GetVersion())] = true
	resp := req.Body.ResponseKind()
	switch resp := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		resp.ApiKeys = Kafka44.APIVersions()
	case *kmsg.MetadataResponse:
		b.metadata(req, resp)
	case *kmsg.InitProducerIDResponse:
		resp.ProducerID = 1000
	case *kmsg.ProduceResponse:
		b.produce(req, resp)
	}
	return replyWith(resp)
}

func (b *fakeBroker) metadata(req *Request, resp *kmsg.MetadataResponse) {
	id, name := "tiny", "orders"
	resp.ClusterID, resp.ControllerID = &id, 0
	resp.Brokers = []kmsg.MetadataResponseBroker{{NodeID: 0, Host: req.Conn.Host, Port: req.Conn.Port}}
	topic := kmsg.NewMetadataResponseTopic()
	topic.Topic, topic.TopicID = &name, fakeTopicID
	part := kmsg.NewMetadataResponseTopicPartition()
	part.Replicas, part.ISR = []int32{0}, []int32{0}
	topic.Partitions = append(topic.Partitions, part)
	resp.Topics = append(resp.Topics, topic)
}

func (b *fakeBroker) produce(req *Request, resp *kmsg.ProduceResponse) {
	for _, batch := range req.Batches {
		checked, err := new(Request).CheckBatch(append([]byte(nil), batch.Raw...), recordbatch.Options{MaxBytes: 1 << 20, Version: req.Body.GetVersion()})
		if err != nil {
			b.rejected = append(b.rejected, err)
		}
		b.batches = append(b.batches, *checked)
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic, topic.TopicID = "orders", fakeTopicID
		part := kmsg.NewProduceResponseTopicPartition()
		part.Partition = batch.Partition
		topic.Partitions = append(topic.Partitions, part)
		resp.Topics = append(resp.Topics, topic)
	}
}

// kgo first sends a version of ApiVersions that is not served. The response lists the served
// versions, and kgo uses the latest.
func TestFranzGoProducer(t *testing.T) {
	for name, codec := range map[string]kgo.CompressionCodec{
		"uncompressed": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	} {
		t.Run(name, func(t *testing.T) {
			broker := &fakeBroker{}
			s := newTestServerWithTopics(t, broker.Handle, func(id [16]byte) string {
				if id == fakeTopicID {
					return "orders"
				}
				return ""
			})
			client, err := kgo.NewClient(kgo.SeedBrokers("pipe:9092"), kgo.DefaultProduceTopic("orders"), kgo.ProducerBatchCompression(codec),
				kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
					near, far := net.Pipe()
					return near, s.ServeConn(far, AdvertisedAddr{})
				}))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			record := kgo.StringRecord(strings.Repeat("a record of some size ", 100))
			record.Headers = []kgo.RecordHeader{{Key: "id", Value: []byte("1")}}
			if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
			broker.wantProduced(t)
		})
	}
}

func (b *fakeBroker) wantProduced(t *testing.T) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, request := range []string{"ApiVersions 5", "Metadata 13", "InitProducerID 5", "Produce 13"} {
		if !b.requests[request] {
			t.Errorf("the client did not send %s, only %v", request, b.requests)
		}
	}
	if len(b.rejected) > 0 {
		t.Errorf("a batch was rejected: %v", b.rejected[0])
	}
	if len(b.batches) != 1 || b.batches[0].ProducerID != 1000 || b.batches[0].NumRecords != 1 {
		t.Errorf("got %d batches, %+v; want one record of producer 1000", len(b.batches), b.batches)
	}
}

// A clientFrame is a request that a real client sent, without its length. The files are
// testdata/frames/CLIENT/API-vVERSION.hex or API-vVERSION-VARIANT.hex.
type clientFrame struct {
	name string
	raw  []byte
}

func clientFrames(t testing.TB) []clientFrame {
	t.Helper()
	files, err := filepath.Glob("testdata/frames/*/*.hex")
	if err != nil || len(files) == 0 {
		t.Fatalf("no client frames found: %v", err)
	}
	var frames []clientFrame
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		raw, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		name := strings.TrimSuffix(strings.TrimPrefix(filepath.ToSlash(file), "testdata/frames/"), ".hex")
		frames = append(frames, clientFrame{name, raw})
	}
	return frames
}

func TestDecodeClientFrames(t *testing.T) {
	for _, f := range clientFrames(t) {
		t.Run(f.name, func(t *testing.T) {
			h, req, failed := new(decoder).decode(f.raw, reserveAll)
			if failed != nil {
				t.Fatal(failed.err)
			}
			api, _ := Lookup(h.key)
			if prefix := fmt.Sprintf("%s-v%d", api.Name, h.version); !strings.HasPrefix(filepath.Base(f.name), prefix) {
				t.Errorf("decoded as %s", prefix)
			}
			if h.client == "" {
				t.Error("no client id")
			}
			if req == nil { // a version of ApiVersions that is not served
				return
			}
			body := req.AppendTo(nil)
			if !strings.Contains(string(f.raw), string(body)) {
				t.Errorf("the request is encoded as %x, which is not in %x", body, f.raw)
			}
			wantValidBatches(t, req)
		})
	}
}

func wantValidBatches(t *testing.T, req kmsg.Request) {
	t.Helper()
	produce, ok := req.(*kmsg.ProduceRequest)
	if !ok {
		return
	}
	for _, b := range AppendBatches(nil, produce) {
		checked, bad := new(Request).CheckBatch(b.Raw, recordbatch.Options{MaxBytes: 1 << 20, Version: req.GetVersion()})
		if bad != nil {
			t.Fatalf("the batch is rejected: %v", bad)
		}
		n := int32(0)
		if err := recordbatch.Each(b.Raw, 1<<20, func(recordbatch.Record) error { n++; return nil }); err != nil || n != checked.NumRecords {
			t.Errorf("got %d records and error %v, want %d records", n, err, checked.NumRecords)
		}
	}
}
