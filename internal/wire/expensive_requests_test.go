package wire

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestExpensiveRequests(t *testing.T) {
	t.Run("few at a time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var running atomic.Int64
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				running.Add(1)
				<-release
				return replyWith(req.Body.ResponseKind())
			})
			var clients []*testClient
			for range 3 * MaxExpensiveRequests {
				c := s.connect()
				c.send(metadataFrames(1, 2))
				clients = append(clients, c)
			}
			synctest.Wait()
			if n := running.Load(); n != MaxExpensiveRequests {
				t.Errorf("%d are handled at a time, want %d", n, MaxExpensiveRequests)
			}
			close(release)
			for _, c := range clients {
				c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
			}
		})
	})
	t.Run("those that have waited in Await count again", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var running atomic.Int64
			waiting, endWait := context.WithCancel(t.Context())
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				req.Conn.Await(waiting, func() {})
				running.Add(1)
				<-release
				return replyWith(req.Body.ResponseKind())
			})
			for range 3 * MaxExpensiveRequests {
				s.connect().send(metadataFrames(1, 2))
			}
			synctest.Wait()
			endWait()
			synctest.Wait()
			if n := running.Load(); n != MaxExpensiveRequests {
				t.Errorf("%d are handled at a time, want %d", n, MaxExpensiveRequests)
			}
			close(release)
		})
	})
	t.Run("those that wait do not count", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				if req.Conn.ID <= 2*MaxExpensiveRequests {
					req.Conn.Flush()
					<-release
				}
				return replyWith(req.Body.ResponseKind())
			})
			for range 2 * MaxExpensiveRequests {
				s.connect().send(metadataFrames(1, 2))
			}
			s.wantServed()
			close(release)
		})
	})
	t.Run("cheap requests do not wait for them", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				if req.Body.(*kmsg.MetadataRequest).Topics == nil {
					<-release
				}
				return replyWith(req.Body.ResponseKind())
			})
			for range 2 * MaxExpensiveRequests {
				s.connect().send(metadataFrames(1, 2))
			}
			synctest.Wait()
			cheap := kmsg.NewPtrMetadataRequest()
			cheap.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("orders")}}
			c := s.connect()
			c.request(cheap, 9, 1)
			c.receive(kmsg.NewPtrMetadataResponse(), 9, 1)
			close(release)
		})
	})
}
