package wire

import (
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kmsg allocates an array before it reads the elements, so a response may not consist of millions of them.
func TestMemoryOfResponses(t *testing.T) {
	const size = 2 * MaxResponse
	for _, req := range []kmsg.Request{kmsg.NewPtrFetchRequest(), kmsg.NewPtrMetadataRequest()} {
		t.Run(kmsg.NameForKey(req.Key()), func(t *testing.T) {
			req.SetVersion(12)
			header := make([]byte, 4+1+4) // correlation id, no tagged fields, throttle time
			if req.Key() == int16(kmsg.Fetch) {
				header = append(header, 0, 0, 0, 0, 0, 0) // error code, session id
			}
			header = kbin.AppendUvarint(header, size/20)
			frame := append(header, make([]byte, size)...)
			fixture.CheckAllocated(t, 1<<20, func() {
				if err := DecodeResponse(frame, 0, req.ResponseKind()); err == nil {
					t.Error("the response was accepted")
				}
			})
		})
	}
}

func TestLargeFetchResponse(t *testing.T) {
	for version := range kmsg.NewPtrFetchRequest().MaxVersion() + 1 {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			resp := filled(kmsg.NewPtrFetchResponse())
			resp.Version = version
			want := 0
			for _, topic := range resp.Topics {
				for _, p := range topic.Partitions {
					want += len(p.RecordBatches)
				}
			}
			if got := recordBytes(version, resp.AppendTo(nil)); got != want {
				t.Errorf("got %d bytes of records, want %d", got, want)
			}
		})
	}
	t.Run("more bytes than other responses may have", func(t *testing.T) {
		req := kmsg.NewPtrFetchRequest()
		req.Version = 11
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: make([]byte, MaxResponse)}}}}
		if err := DecodeResponse(resp.AppendTo(make([]byte, 4)), 0, req.ResponseKind()); err != nil {
			t.Error(err)
		}
	})
}

func TestLargeShareFetchResponse(t *testing.T) {
	for version := range kmsg.NewPtrShareFetchRequest().MaxVersion() + 1 {
		resp := filled(kmsg.NewPtrShareFetchResponse())
		resp.Version = version
		want := 0
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				want += len(p.Records)
			}
		}
		if got := sharedRecordBytes(version, resp.AppendTo(nil)); got != want || want == 0 {
			t.Errorf("version %d: got %d bytes of records, want %d", version, got, want)
		}
	}
}
