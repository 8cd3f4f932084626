package wire

import (
	"bytes"
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOverwriteRequests(t *testing.T) {
	defer OverwriteRequests.Store(OverwriteRequests.Swap(true))
	for name, c := range map[string]struct {
		pipelines, takes bool
		want             byte
	}{
		"a kept slice":                        {want: overwritten},
		"a kept slice of a pipelined request": {pipelines: true, want: overwritten},
		"a buffer that was taken":             {takes: true, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			kept := make(chan []byte, 1)
			s := newTestServer(t, func(_ context.Context, req *Request) Reply {
				raw := req.Batches[0].Raw
				if c.takes && !req.TakeBuffer(raw) {
					t.Error("the batch was not taken")
				}
				kept <- raw
				return replyWith(req.Body.ResponseKind())
			})
			s.MayPipeline = func(int16, int32, string) bool { return c.pipelines }
			client := s.connect()
			client.request(produceTo("t", bytes.Repeat([]byte{1}, minDetachedSize)), 9, 1)
			client.receive(kmsg.NewPtrProduceResponse(), 9, 1)
			if n := bytes.Count(<-kept, []byte{c.want}); n != minDetachedSize {
				t.Errorf("%d of %d bytes are %#x, want all", n, minDetachedSize, c.want)
			}
		})
	}
}
