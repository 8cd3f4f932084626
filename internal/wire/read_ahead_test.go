package wire

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestReadAhead sends a large request each second while the first one is delayed.
func TestReadAhead(t *testing.T) {
	for name, tt := range map[string]struct {
		requests int
		fit      bool
	}{
		"as many as stock clients send": {5, true},
		"more than the queue holds":     {20, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				batch := func(n int) []byte { return bytes.Repeat([]byte{byte(n)}, 1<<20) }
				began, handled := time.Now(), 0
				s := newTestServer(t, func(ctx context.Context, req *Request) Reply {
					if handled == 0 {
						req.Conn.Wait(ctx, time.Minute)
						if closed := !req.Conn.ClosedDuringWait().IsZero(); closed != tt.fit {
							t.Errorf("the end of the connection has arrived: %v, want %v", closed, tt.fit)
						}
					}
					if after := req.Arrived.Sub(began); (tt.fit || !req.Estimated && after < time.Minute) && after != time.Duration(handled)*time.Second {
						t.Errorf("request %d arrived after %v", handled, after)
					}
					if !bytes.Equal(req.Batches[0].Raw, batch(handled)) {
						t.Errorf("request %d has other bytes", handled)
					}
					handled++
					return Reply{Action: NoResponse}
				})
				c := s.connect()
				for n := range tt.requests {
					c.send(frameOf(produceTo("orders", batch(n)), 9, int32(n)))
					<-time.After(time.Second)
				}
				c.Close()
				s.wantClose(ReasonClientClosed)
				if used := s.queues.used.Load(); handled != tt.requests || used != 0 {
					t.Errorf("%d of %d requests were handled, and %d bytes are still reserved", handled, tt.requests, used)
				}
			})
		})
	}
}
