package wire

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestResponseMemory(t *testing.T) {
	t.Run("stalled clients are disconnected", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			const size, clients = 1 << 20, 20
			s := newTestServer(t, respondToFetch(size))
			s.responses.limit = 4 << 20
			fetch := func() *testClient {
				c := s.connect()
				c.request(kmsg.NewPtrFetchRequest(), 11, 1)
				return c
			}
			for range clients {
				fetch()
				synctest.Wait()
				if used := s.responses.used.Load(); used > s.responses.limit {
					t.Errorf("responses take %d bytes, want at most %d", used, s.responses.limit)
				}
				<-time.After(StallTimeout)
			}
			fetch().receive(kmsg.NewPtrFetchResponse(), 11, 1)
			s.wantClose(ReasonResponseMemory)
		})
	})
	t.Run("a response is larger than the limit", func(t *testing.T) {
		s := newTestServer(t, respondToFetch(1<<20))
		s.responses.limit = 1 << 20
		c := s.connect()
		c.request(kmsg.NewPtrFetchRequest(), 11, 1)
		c.wantEOF()
		s.wantClose(ReasonResponseMemory)
	})
}

func TestRequestMemory(t *testing.T) {
	t.Run("a stalled client is disconnected", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, respondEmpty)
			s.requests.limit = 12 << 20
			stalled := s.connect()
			stalled.send(unfinishedProduce(3 << 20))
			synctest.Wait()
			start := time.Now()
			req := produceTo("t", make([]byte, 5<<20))
			other := s.connect()
			other.request(req, 9, 1)
			other.receive(req.ResponseKind(), 9, 1)
			s.wantClose(ReasonRequestMemory)
			if took := time.Since(start); took > 2*StallTimeout {
				t.Errorf("the other client waited for %v, want at most %v", took, 2*StallTimeout)
			}
			stalled.wantEOF()
			<-time.After(2 * keepBufferTime)
			synctest.Wait()
			if n := s.requests.used.Load(); n != 0 {
				t.Errorf("%d bytes were not returned", n)
			}
		})
	})
	t.Run("a request that is being handled is not interrupted", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				<-release
				return replyWith(req.Body.ResponseKind())
			})
			s.requests.limit = 6 << 20
			req := produceTo("t", make([]byte, 3<<20))
			delayed, second := s.connect(), s.connect()
			delayed.request(req, 9, 1)
			synctest.Wait()
			second.Write(unfinishedProduce(5 << 20)) // the server closes the connection before it has read everything
			s.wantClose(ReasonRequestMemory)
			second.wantEOF()
			close(release)
			delayed.receive(req.ResponseKind(), 9, 1)
		})
	})
	t.Run("a large Fetch that waits for records is interrupted", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, func(ctx context.Context, req *Request) Reply {
				if req.Conn.ID == 1 {
					req.Conn.Flush()
					<-ctx.Done()
				}
				return replyWith(req.Body.ResponseKind())
			})
			fetch := kmsg.NewPtrFetchRequest()
			fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: make([]kmsg.FetchRequestTopicPartition, 20_000)}}
			s.requests.limit = decodedCost * int64(len(frameOf(fetch, 11, 1))) * 3 / 2
			waiting, other := s.connect(), s.connect()
			waiting.request(fetch, 11, 1)
			synctest.Wait()
			other.request(fetch, 11, 1)
			other.receive(kmsg.NewPtrFetchResponse(), 11, 1)
			s.wantClose(ReasonRequestMemory)
			waiting.wantEOF()
		})
	})
	t.Run("partitions count", func(t *testing.T) {
		s := newTestServer(t, respondEmpty)
		s.requests.limit = 10_000 * entryCost
		for partitions, want := range map[int]CloseReason{9_000: ReasonClientClosed, 11_000: ReasonRequestMemory} {
			c := s.connect()
			req := produceToPartitions(partitions)
			c.request(req, 9, 1)
			if want == ReasonClientClosed {
				c.receive(req.ResponseKind(), 9, 1)
				c.Close()
			} else {
				c.wantEOF()
			}
			s.wantClose(want)
		}
	})
}

func TestIdleConnectionFreesBuffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, respondToFetch(500_000))
		c := s.connect()
		c.request(kmsg.NewPtrFetchRequest(), 11, 1)
		c.receive(kmsg.NewPtrFetchResponse(), 11, 1)
		c.request(produceTo("t", make([]byte, 500_000)), 3, 2)
		c.receive(kmsg.NewPtrProduceResponse(), 3, 2)
		synctest.Wait()
		if s.requests.used.Load() == 0 || s.responses.used.Load() == 0 {
			t.Error("no buffers are kept for the next request")
		}
		<-time.After(2 * keepBufferTime)
		synctest.Wait()
		if requests, responses := s.requests.used.Load(), s.responses.used.Load(); requests+responses != 0 {
			t.Errorf("%d bytes for requests and %d for responses were not returned", requests, responses)
		}
	})
}
