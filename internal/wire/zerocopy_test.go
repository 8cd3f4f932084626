package wire

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// drawFetch returns a Fetch response and, for each of its partitions, further records in other
// memory.
func drawFetch(t *rapid.T) (resp *kmsg.FetchResponse, more [][][]byte) {
	resp = filled(kmsg.NewPtrFetchResponse())
	resp.Topics = nil
	sizes := rapid.SampledFrom([]int{0, 1, 100, minZeroCopy - 1, minZeroCopy, minZeroCopy + 1, 2 << 20})
	for i := range rapid.IntRange(0, 3).Draw(t, "topics") {
		topic := kmsg.FetchResponseTopic{Topic: fmt.Sprint("topic-", i)}
		for j := range rapid.IntRange(0, 3).Draw(t, "partitions") {
			p := *filled(&kmsg.FetchResponseTopicPartition{})
			p.Partition = int32(j)
			p.RecordBatches = bytes.Repeat([]byte{byte(1 + i + j)}, sizes.Draw(t, "size"))
			var chunks [][]byte
			if len(p.RecordBatches) > 0 {
				for range rapid.IntRange(0, 3).Draw(t, "more chunks") {
					chunks = append(chunks, bytes.Repeat([]byte{byte(101 + len(chunks))}, 1+sizes.Draw(t, "chunk size")))
				}
			}
			topic.Partitions, more = append(topic.Partitions, p), append(more, chunks)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, more
}

// encodeByCopy returns the frame that kmsg encodes if all records are copied into resp.
func encodeByCopy(resp *kmsg.FetchResponse, more [][][]byte, correlation int32) []byte {
	n := 0
	for i := range resp.Topics {
		for j := range resp.Topics[i].Partitions {
			p := &resp.Topics[i].Partitions[j]
			p.RecordBatches = append(bytes.Clone(p.RecordBatches), bytes.Join(more[n], nil)...)
			n++
		}
	}
	frame := kbin.AppendInt32(make([]byte, 4), correlation)
	if resp.IsFlexible() {
		frame = append(frame, 0)
	}
	frame = resp.AppendTo(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// Zero-copy records give the same bytes as copied ones.
func TestAttachRecords(t *testing.T) {
	type fetch struct {
		resp *kmsg.FetchResponse
		more [][][]byte
	}
	const maxRequests = 3
	responses := make(chan fetch, maxRequests)
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		f, n := <-responses, 0
		for i := range f.resp.Topics {
			for j := range f.resp.Topics[i].Partitions {
				records := f.resp.Topics[i].Partitions[j].RecordBatches
				if attached := req.Conn.AttachRecords(records, f.more[n]); attached != (len(f.more[n]) > 0 || len(records) >= minZeroCopy) {
					t.Errorf("AttachRecords with %d bytes and %d more chunks returned %t", len(records), len(f.more[n]), attached)
				}
				n++
			}
		}
		return replyWith(f.resp)
	})
	api, _ := Lookup(int16(kmsg.Fetch))
	conns := map[string]net.Conn{"pipe": s.connect(), "TCP": s.connectTCP()}
	tier.Check(t, func(t *rapid.T) {
		c := conns[rapid.SampledFrom([]string{"pipe", "TCP"}).Draw(t, "connection")]
		version := rapid.Int16Range(api.Min, api.Max).Draw(t, "version")
		var want, requests []byte
		n := rapid.IntRange(1, maxRequests).Draw(t, "requests")
		for i := range n {
			resp, more := drawFetch(t)
			resp.SetVersion(version)
			responses <- fetch{cloneFetch(resp), more}
			want = append(want, encodeByCopy(resp, more, int32(i))...)
			requests = append(requests, frameOf(kmsg.NewPtrFetchRequest(), version, int32(i))...)
		}
		if _, err := c.Write(requests); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 0, len(want))
		for range n {
			frame, err := readResponse(c)
			if err != nil {
				t.Fatal(err)
			}
			got = append(binary.BigEndian.AppendUint32(got, uint32(len(frame))), frame...)
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("got %d bytes that differ from the %d of kmsg", len(got), len(want))
		}
	})
}

func TestRecordsFields(t *testing.T) {
	api, _ := Lookup(int16(kmsg.Fetch))
	for version := api.Min; version <= api.Max; version++ {
		resp := filled(kmsg.NewPtrFetchResponse())
		resp.SetVersion(version)
		var want, got []string
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				p := &resp.Topics[i].Partitions[j]
				p.RecordBatches = fmt.Appendf(nil, "records of %d-%d", i, j)
				want = append(want, string(append(appendRecordsLength(nil, len(p.RecordBatches), version), p.RecordBatches...)))
			}
		}
		body := resp.AppendTo(nil)
		for start, end := range recordsFields(body, version) {
			got = append(got, string(body[start:end]))
		}
		if !slices.Equal(got, want) {
			t.Errorf("version %d: got %q, want %q", version, got, want)
		}
	}
}

func cloneFetch(resp *kmsg.FetchResponse) *kmsg.FetchResponse {
	c := *resp
	c.Topics = nil
	for _, topic := range resp.Topics {
		topic.Partitions = append([]kmsg.FetchResponseTopicPartition(nil), topic.Partitions...)
		c.Topics = append(c.Topics, topic)
	}
	return &c
}

// The connection must not keep the log's memory in use after the response was written or
// dropped, nor large slices.
func TestAttachedRecordsAreReleased(t *testing.T) {
	drop := false
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		if out := &req.Conn.out; len(out.attached) > 0 || cap(out.zeroCopy) > maxKeptZeroCopy || cap(out.chunks) > 3*maxKeptZeroCopy || out.unwritten != nil {
			t.Errorf("%d records are still attached; the capacities are %d, %d, and %d",
				len(out.attached), cap(out.zeroCopy), cap(out.chunks), cap(out.unwritten))
		}
		resp := req.Body.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{}}
		for range 5 * maxKeptZeroCopy {
			p := kmsg.NewFetchResponseTopicPartition()
			p.RecordBatches = []byte{1, 2}
			req.Conn.AttachRecords(p.RecordBatches, [][]byte{{3}})
			resp.Topics[0].Partitions = append(resp.Topics[0].Partitions, p)
		}
		if drop {
			return Reply{Result: resp, Action: DropResponses}
		}
		drop = true
		return replyWith(resp)
	})
	c := s.connect()
	c.request(kmsg.NewPtrFetchRequest(), 11, 1)
	c.receive(kmsg.NewPtrFetchResponse(), 11, 1)
	c.request(kmsg.NewPtrFetchRequest(), 11, 2) // gets no response
	c.request(kmsg.NewPtrFetchRequest(), 11, 3)
	c.Close()
	s.closeEntry()
}
