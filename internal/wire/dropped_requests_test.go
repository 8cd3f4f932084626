package wire

import (
	"context"
	"runtime"
	"slices"
	"testing"
)

// The broker crashes while a request arrives. The rest of the request follows before the connection is closed.
func TestUnreadRequests(t *testing.T) {
	var sizes []int
	s := newTestServer(t, func(_ context.Context, req *Request) Reply {
		if req.Mode != Unread {
			t.Error("the broker handled a request")
		}
		sizes = append(sizes, len(req.Batches[0].Raw))
		return Reply{}
	})
	l := listen(t)
	client := dial(t, l)
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	c := newConn(s.Server, server, AdvertisedAddr{})
	defer c.cancel()

	const size, first = 100_000, 90_000
	requests := append(frameOf(produceTo("orders", make([]byte, size)), 9, 1), frameOf(produceTo("orders", make([]byte, 100)), 9, 2)...)
	client.send(requests[:first])
	go func() {
		for s.requests.used.Load() == 0 { // it has read less than 64 KiB
			runtime.Gosched()
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		c.interruptLocked()
	}()
	if _, f := c.readRequest(); f != errShutdown {
		t.Fatalf("reading ended because of %v", f)
	}
	client.send(requests[first:])
	c.recordUnread()
	if !slices.Equal(sizes, []int{size, 100}) {
		t.Errorf("recorded batches of %v bytes, want %d and 100", sizes, size)
	}
}
