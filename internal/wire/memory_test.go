package wire

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A client that announces a large request costs only the read buffer and the first part of
// the frame buffer until it sends more.
func TestMemoryOfAnnouncedRequests(t *testing.T) {
	const conns, perConn = 100, 2 * (readAhead + firstRead)
	for name, sent := range map[string][]byte{
		"length of a Produce of 90 MB":             binary.BigEndian.AppendUint32(nil, 90<<20),
		"length and API key of a Produce of 90 MB": {0x05, 0xa0, 0, 0, 0, 0},
		"header of a Produce of 90 MB":             append([]byte{0x05, 0xa0, 0, 0}, rawHeader(int16(kmsg.Produce), 9, 1)...),
		"length of 2 GB":                           {0x7f, 0xff, 0xff, 0xff, 0, 0},
		"length of a Metadata of 1 MB":             {0, 0x10, 0, 0, 0, 3},
		"length of a Metadata of 2 MB":             {0, 0x20, 0, 0, 0, 3},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			fixture.CheckAllocated(t, conns*perConn, func() {
				for range conns {
					s.connect().Write(sent) // the server may close the connection before it has read everything
				}
				s.Shutdown(context.Background())
			})
		})
	}
	t.Run("8 MB of a Produce of 90 MB", func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		const size = 8 << 20
		sent := unfinishedProduce(size - 100)
		fixture.CheckAllocated(t, 4*size, func() {
			c := s.connect()
			c.send(sent)
			c.Close()
			s.wantClose(ReasonReadFailed)
		})
	})
}

// kmsg allocates an array before it reads the elements. A frame of 1 MB must not allocate a
// million large elements.
func TestMemoryOfFalseTopicCount(t *testing.T) {
	for _, v := range []int16{1, 9, 12} {
		s := newTestServer(t, func(_ context.Context, req *Request) Reply {
			t.Errorf("the handler got %d topics", len(req.Body.(*kmsg.MetadataRequest).Topics))
			return replyWith(req.Body.ResponseKind())
		})
		header := rawHeader(3, v, 1)
		if v >= 9 {
			header = append(header, 0)
			header = kbin.AppendUvarint(header, 1_000_001)
		} else {
			header = kbin.AppendInt32(header, 1_000_000)
		}
		frame := rawFrame(header, make([]byte, MaxSmallFrame-len(header)))
		fixture.CheckAllocated(t, 64*MaxSmallFrame, func() {
			c := s.connect()
			c.send(frame)
			c.wantEOF()
			s.wantClose(ReasonBadBody)
		})
	}
}

// maxPerByte is the most bytes that decoding may allocate for each byte of a frame. A request
// that consists of the smallest elements needs that much.
const maxPerByte = 128

func TestMemoryOfDecoding(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	const size = 16 << 10
	for _, api := range APIs() {
		for _, v := range []int16{api.Min, flexibleFrom[api.Key] - 1, api.Max} {
			if v < api.Min {
				continue
			}
			t.Run(fmt.Sprintf("%s version %d", api.Name, v), func(t *testing.T) {
				perByte := int64(0)
				for _, frame := range falseCountFrames(api.Key, v, size) {
					perByte = max(perByte, fixture.Allocated(func() { new(decoder).decode(frame, reserveAll) })/int64(len(frame)))
				}
				if perByte > maxPerByte {
					t.Errorf("decoding allocates %d times the size of the frame, want at most %d times", perByte, maxPerByte)
				}
			})
		}
	}
}

// falseCountFrames returns the requests that cost most to decode. Each of them has a false
// count at another position of the body. The count is as large as the rest of the body
// allows. Zeros follow it, because they are the smallest elements.
func falseCountFrames(key, version int16, size int) [][]byte {
	whole := frameOf(filled(kmsg.RequestForKey(key)), version, 1)[4:]
	var frames [][]byte
	for at := len(rawHeader(0, 0, 0)); at < len(whole); at++ {
		rest := size - at - 4
		for _, count := range [][]byte{
			binary.BigEndian.AppendUint32(nil, uint32(rest)),
			binary.BigEndian.AppendUint32(nil, uint32(rest/20)),
			kbin.AppendUvarint(nil, uint32(rest)),
			kbin.AppendUvarint(nil, uint32(rest/20)),
		} {
			frames = append(frames, append(append(bytes.Clone(whole[:at]), count...), make([]byte, rest)...))
		}
	}
	return frames
}

// kmsg keeps unknown tagged fields in a map, which takes many times their size.
func TestMemoryOfTaggedFields(t *testing.T) {
	const tags = 1 << 20
	frame := rawHeader(0, 9, 1)
	frame = append(frame, 0, 0 /* transactional id */, 0, 1, 0, 0, 0, 9, 1 /* no topics */)
	frame = kbin.AppendUvarint(frame, tags)
	for i := range uint32(tags) {
		frame = append(kbin.AppendUvarint(frame, i), 0)
	}
	fixture.CheckAllocated(t, int64(len(frame)), func() {
		if _, _, f := new(decoder).decode(frame, reserveAll); f == nil || f.reason != ReasonBadBody {
			t.Errorf("got %+v, want %v", f, ReasonBadBody)
		}
	})
}

func TestLargeBuffersAreNotKept(t *testing.T) {
	var conn *Conn
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		conn = req.Conn
		return replyWith(req.Body.ResponseKind())
	})
	c := s.connect()
	large := produceTo("t", make([]byte, 8<<20))
	c.request(large, 9, 1)
	c.receive(large.ResponseKind(), 9, 1)
	c.request(kmsg.NewPtrMetadataRequest(), 9, 2)
	c.receive(kmsg.NewPtrMetadataResponse(), 9, 2)
	s.Shutdown(context.Background()) // ends the goroutine that uses conn
	if cap(conn.in.frame) > maxKeptFrame || cap(conn.out.buf) > maxKeptFrame {
		t.Errorf("the connection keeps %d bytes for requests and %d for responses, want at most %d", cap(conn.in.frame), cap(conn.out.buf), maxKeptFrame)
	}
}

// A few idle connections that have sent a large request must not keep others from sending.
func TestMemoryOfIdleConnection(t *testing.T) {
	for name, req := range map[string]*kmsg.ProduceRequest{
		"32 MB":              produceTo("t", make([]byte, 32<<20)),
		"100,000 partitions": produceToPartitions(MaxPartitions),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestServer(t, respondEmpty)
				c := s.connect()
				frame := frameOf(req, 9, 1)
				before := heapInUse()
				c.send(frame)
				c.receive(req.ResponseKind(), 9, 1)
				<-time.After(2 * keepBufferTime)
				synctest.Wait()
				if more := heapInUse() - before; more > 4<<20 {
					t.Errorf("an idle connection takes %d kB, want at most 4096 kB", more>>10)
				}
				if n := s.requests.used.Load(); n != 0 {
					t.Errorf("%d bytes of request memory were not returned", n)
				}
				runtime.KeepAlive(frame)
			})
		})
	}
}

func heapInUse() int64 {
	runtime.GC()
	runtime.GC() // frees what sync.Pools held during the first
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestFrameBufferIsReused(t *testing.T) {
	s := newTestServer(t, func(context.Context, *Request) Reply { return Reply{Action: NoResponse} })
	c := s.connect()
	frame := frameOf(produceTo("t", make([]byte, 100_000)), 9, 1)
	c.send(frame)
	const requests = 100
	fixture.CheckAllocated(t, requests*10_000, func() {
		for range requests {
			c.send(frame)
		}
		c.Close()
		io.ReadAll(c) // closed
		s.wantClose(ReasonClientClosed)
	})
}

// entryCost has to cover the request and the response.
func TestProduceResponseMemory(t *testing.T) {
	const topics, partitions = 10_000, 10
	req := kmsg.NewPtrProduceRequest()
	for range topics {
		req.Topics = append(req.Topics, produceOf("t", make([][]byte, partitions)...)...)
	}
	r := &Request{Body: req, produceResponse: &produceResponse{}}
	var resp *kmsg.ProduceResponse
	fixture.CheckAllocated(t, topics*(1+partitions)*entryCost/2, func() { resp = r.NewProduceResponse() })
	for i := range resp.Topics {
		if p := resp.Topics[i].Partitions; len(p) != partitions || cap(p) != partitions || p[partitions-1].BaseOffset != -1 || p[partitions-1].Partition != partitions-1 {
			t.Fatalf("topic %d has %+v", i, p)
		}
	}
	if r.produceResponse.reset(); r.produceResponse.partitions != nil || r.produceResponse.topics != nil {
		t.Error("the memory of a large response is kept")
	}
}
