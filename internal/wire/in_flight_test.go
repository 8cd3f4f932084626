package wire

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A pipelinedServer has a handler that responds later to pipelined requests.
type pipelinedServer struct {
	*testServer
	conn    *Conn
	handled []int32 // timeouts of the Produce requests, and 0 for each other request
	replies map[int32]Reply
	records []byte // of each Fetch response
}

func newPipelinedServer(t *testing.T) *pipelinedServer {
	s := &pipelinedServer{replies: map[int32]Reply{}}
	s.testServer = newTestServer(t, func(_ context.Context, req *Request) Reply {
		if s.conn == nil {
			s.conn = req.Conn
		}
		produce, ok := req.Body.(*kmsg.ProduceRequest)
		if !ok {
			s.handled = append(s.handled, 0)
			reply := func() Reply {
				resp := req.Body.ResponseKind()
				if fetch, ok := resp.(*kmsg.FetchResponse); ok && s.records != nil {
					req.Conn.AttachRecords(s.records, nil)
					fetch.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: s.records}}}}
				}
				return replyWith(resp)
			}
			if req.Mode == Pipelined {
				return Reply{Later: reply}
			}
			return reply()
		}
		id := produce.TimeoutMillis
		s.handled = append(s.handled, id)
		if req.Mode != Pipelined || !slices.Equal(frameOf(produce, produce.Version, id)[lengthBytes:], req.Frame) {
			t.Errorf("request %d is not pipelined, or its frame has changed", id)
		}
		return Reply{Later: func() Reply {
			if reply, ok := s.replies[id]; ok {
				return reply
			}
			return replyWith(req.Body.ResponseKind())
		}}
	})
	s.MayPipeline = func(api int16, _ int32, _ string) bool { return api != int16(kmsg.InitProducerID) } // on which a fault rule can fire
	return s
}

// produceFrames returns Produce requests with the correlation ids and timeouts from a number up to another, which is
// excluded.
func produceFrames(from, to int32) (all []byte) {
	for id := from; id < to; id++ {
		req := produceTo("orders", make([]byte, 1000))
		req.TimeoutMillis = id
		all = append(all, frameOf(req, 9, id)...)
	}
	return all
}

func initFrame(id int32) []byte { return frameOf(kmsg.NewPtrInitProducerIDRequest(), 4, id) }

// finish finishes requests in flight, all at once.
func (s *pipelinedServer) finish(requests int) {
	for i := range requests {
		s.conn.FinishNext(i < requests-1)
	}
}

func TestRequestsInFlight(t *testing.T) {
	// run sends requests, and then has test look at them.
	run := func(name string, requests []byte, test func(t *testing.T, s *pipelinedServer, c *testClient)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPipelinedServer(t)
				c := s.connect()
				c.send(requests)
				synctest.Wait()
				test(t, s, c)
				c.Close()
				synctest.Wait()
				if used := s.requests.used.Load(); used != 0 {
					t.Errorf("%d bytes still count as request memory", used)
				}
			})
		})
	}
	run("responses are in order and in one write", produceFrames(1, 6), func(t *testing.T, s *pipelinedServer, c *testClient) {
		if !slices.Equal(s.handled, []int32{1, 2, 3, 4, 5}) {
			t.Fatalf("handled %v without a response, want 1 to 5", s.handled)
		}
		go s.finish(5)
		for id := range int32(5) {
			c.receive(kmsg.NewPtrProduceResponse(), 9, id+1)
		}
		if n := c.writes.Load(); n != 1 {
			t.Errorf("the server wrote %d times, want once", n)
		}
	})
	run("there is a limit", produceFrames(1, maxInFlight+10), func(t *testing.T, s *pipelinedServer, c *testClient) {
		if n := len(s.handled); n != maxInFlight+1 {
			t.Errorf("%d requests were handled without a response, want %d", n, maxInFlight+1)
		}
		go s.finish(maxInFlight + 9)
		for id := range int32(maxInFlight + 9) {
			c.receive(kmsg.NewPtrProduceResponse(), 9, id+1)
		}
	})
	others := []kmsg.Request{
		kmsg.NewPtrFetchRequest(), kmsg.NewPtrJoinGroupRequest(), kmsg.NewPtrEndTxnRequest(), kmsg.NewPtrApiVersionsRequest(),
		kmsg.NewPtrSASLHandshakeRequest(), kmsg.NewPtrSASLAuthenticateRequest(),
	}
	all := produceFrames(0, 1)
	version := func(req kmsg.Request) int16 { api, _ := Lookup(req.Key()); return api.Min }
	for i, req := range others {
		all = append(all, frameOf(req, version(req), int32(i+1))...)
	}
	run("requests of all kinds", append(all, produceFrames(7, 8)...), func(t *testing.T, s *pipelinedServer, c *testClient) {
		if !slices.Equal(s.handled, []int32{0, 0, 0, 0, 0, 0, 0, 7}) {
			t.Errorf("handled %v without a response, want all", s.handled)
		}
		go s.finish(8)
		c.receive(kmsg.NewPtrProduceResponse(), 9, 0)
		for i, req := range others {
			c.receive(req.ResponseKind(), version(req), int32(i+1))
		}
		c.receive(kmsg.NewPtrProduceResponse(), 9, 7)
	})
	unknown := frameOf(kmsg.NewPtrApiVersionsRequest(), 0, 2)
	unknown[lengthBytes+3] = 100 // the version
	run("a version that is not served", append(produceFrames(1, 2), unknown...), func(t *testing.T, s *pipelinedServer, c *testClient) {
		go s.finish(1)
		c.receive(kmsg.NewPtrProduceResponse(), 9, 1)
		resp := kmsg.NewPtrApiVersionsResponse()
		if c.receive(resp, 0, 2); resp.ErrorCode != kerr.UnsupportedVersion.Code {
			t.Errorf("got %+v, want an error", resp)
		}
	})
	fetch := kmsg.NewPtrFetchRequest()
	run("records are written before their memory is used again", slices.Concat(frameOf(fetch, 4, 1), frameOf(fetch, 4, 2)), func(t *testing.T, s *pipelinedServer, c *testClient) {
		s.records = make([]byte, minZeroCopy)
		go func() {
			for i := range byte(2) {
				s.records[0] = i + 1
				s.conn.FinishNext(i == 0)
			}
		}()
		for i := range byte(2) {
			resp := kmsg.NewPtrFetchResponse()
			if c.receive(resp, 4, int32(i+1)); resp.Topics[0].Partitions[0].RecordBatches[0] != i+1 {
				t.Errorf("response %d has the records of another one", i+1)
			}
		}
	})
	run("a request on which a fault rule can fire waits for them", append(produceFrames(1, 3), initFrame(3)...), func(t *testing.T, s *pipelinedServer, c *testClient) {
		if !slices.Equal(s.handled, []int32{1, 2}) {
			t.Errorf("handled %v before the responses, want only 1 and 2", s.handled)
		}
		go s.finish(2)
		c.receive(kmsg.NewPtrProduceResponse(), 9, 1)
		c.receive(kmsg.NewPtrProduceResponse(), 9, 2)
		c.receive(kmsg.NewPtrInitProducerIDResponse(), 4, 3)
	})
	run("a response ends the connection", produceFrames(1, 4), func(t *testing.T, s *pipelinedServer, c *testClient) {
		s.replies[2] = Reply{Action: Disconnect, Reason: ReasonUpstream}
		go s.finish(3)
		c.receive(kmsg.NewPtrProduceResponse(), 9, 1)
		c.wantEOF()
		s.wantClose(ReasonUpstream)
	})
	run("a response ends the connection before the next request", append(produceFrames(1, 2), initFrame(2)...), func(t *testing.T, s *pipelinedServer, c *testClient) {
		s.replies[1] = Reply{Action: Disconnect, Reason: ReasonAcks0Error}
		s.finish(1)
		c.wantEOF()
		s.wantClose(ReasonAcks0Error)
		if !slices.Equal(s.handled, []int32{1}) {
			t.Errorf("handled %v, want only 1", s.handled)
		}
	})
	run("the client closes the connection", produceFrames(1, 4), func(t *testing.T, s *pipelinedServer, c *testClient) {
		c.Close()
		synctest.Wait()
		if s.conn.ClosedDuringWait().IsZero() {
			t.Error("the end of the connection was not noticed")
		}
		s.finish(3)
		s.wantClose(ReasonClientClosed)
	})
	run("a later reply panics", produceFrames(1, 3), func(t *testing.T, s *pipelinedServer, c *testClient) {
		s.replies[1] = replyWith((*kmsg.ProduceResponse)(nil))
		go s.finish(2)
		c.wantEOF()
		s.wantClose(ReasonInternal)
	})
}
