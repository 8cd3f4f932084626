package wire

import (
	"context"
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// An actionHandler replies to the requests of a connection with one action after the other,
// and then with Respond.
type actionHandler struct {
	actions []Action
	dropped []bool // for each request, whether the connection dropped its response
}

func (h *actionHandler) handle(_ context.Context, req *Request) Reply {
	action := Respond
	if n := len(h.dropped); n < len(h.actions) {
		action = h.actions[n]
	}
	h.dropped = append(h.dropped, req.Conn.DropsResponses())
	resp := req.Body.ResponseKind()
	if action == Disconnect {
		return Reply{Result: resp, Action: action, Reason: ReasonFault}
	}
	return Reply{Result: resp, Response: resp, Action: action}
}

// collectResponses appends the correlation ids of the responses until the connection ends.
func collectResponses(c *testClient, ids *[]int32) {
	for {
		frame, err := readResponse(c)
		if err != nil {
			return
		}
		*ids = append(*ids, int32(binary.BigEndian.Uint32(frame)))
	}
}

func TestActions(t *testing.T) {
	const requests = 6
	tests := []struct {
		name      string
		actions   []Action
		responses []int32 // correlation ids, beginning with 0
		handled   int     // requests that reached the handler
		dropped   int     // how many of them came over a connection that drops responses
		closes    bool
	}{
		{"Respond", nil, []int32{0, 1, 2, 3, 4, 5}, 6, 0, false},
		{"NoResponse", []Action{Respond, NoResponse}, []int32{0, 2, 3, 4, 5}, 6, 0, false},
		{"DropResponses", []Action{Respond, Respond, DropResponses}, []int32{0, 1}, 6, 3, false},
		{"DropResponses at once", []Action{DropResponses}, nil, 6, 5, false},
		{"DropResponses and then others", []Action{DropResponses, Respond, NoResponse, DropResponses}, nil, 6, 5, false},
		{"DropAll", []Action{Respond, Respond, DropAll}, []int32{0, 1}, 3, 0, false},
		{"DropAll at once", []Action{DropAll}, nil, 1, 0, false},
		{"DropAll after DropResponses", []Action{Respond, DropResponses, DropAll}, []int32{0}, 3, 1, false},
		{"Disconnect", []Action{Disconnect}, nil, 1, 0, true},
		{"Disconnect after responses", []Action{Respond, Respond, Disconnect}, []int32{0, 1}, 3, 0, true},
		{"Disconnect after DropResponses", []Action{Respond, DropResponses, Respond, Disconnect}, []int32{0}, 4, 2, true},
	}
	for _, tt := range tests {
		for name, atOnce := range map[string]int{"one by one": 1, "pipelined": requests} {
			t.Run(tt.name+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					h := &actionHandler{actions: tt.actions}
					s := newTestServer(t, h.handle)
					c := s.connect()
					var responses []int32
					go collectResponses(c, &responses)

					for from := 0; from < requests; from += atOnce {
						c.Write(metadataFrames(from, from+atOnce)) // the server may have closed the connection
					}
					synctest.Wait()

					if !slices.Equal(responses, tt.responses) {
						t.Errorf("got responses to %v, want %v", responses, tt.responses)
					}
					if len(h.dropped) != tt.handled {
						t.Errorf("%d requests were handled, want %d", len(h.dropped), tt.handled)
					}
					if n := count(h.dropped, true); n != tt.dropped {
						t.Errorf("%d requests came over a connection that drops responses, want %d", n, tt.dropped)
					}
					if tt.closes {
						s.wantClose(ReasonFault)
					} else {
						closeOpen(t, s, c)
					}
				})
			})
		}
	}
}

// closeOpen closes a connection, which must still be open.
func closeOpen(t *testing.T, s *testServer, c *testClient) {
	t.Helper()
	if len(s.closed) > 0 {
		t.Fatal("the server closed the connection")
	}
	c.send(metadataFrames(100, 101))
	synctest.Wait()
	c.Close()
	s.wantClose(ReasonClientClosed)
}

func count[E comparable](in []E, what E) int {
	n := 0
	for _, e := range in {
		if e == what {
			n++
		}
	}
	return n
}

func TestRespondWithoutResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(t, func(context.Context, *Request) Reply { return Reply{Action: Respond} })
		c := s.connect()
		c.send(metadataFrames(0, 3))
		synctest.Wait()
		if n := c.writes.Load(); n != 0 {
			t.Errorf("the server wrote %d times", n)
		}
		closeOpen(t, s, c)
	})
}

func TestMalformedRequestOnDroppingConnection(t *testing.T) {
	t.Run("an invalid length closes it", func(t *testing.T) {
		for _, action := range []Action{DropResponses, DropAll} {
			s := newTestServer(t, (&actionHandler{actions: []Action{action}}).handle)
			c := s.connect()
			c.send(metadataFrames(0, 1))
			c.send([]byte{0x7f, 0xff, 0xff, 0xff})
			c.wantEOF()
			s.wantClose(ReasonFrameTooLarge)
		}
	})
	t.Run("a dropped request is not validated", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := newTestServer(t, (&actionHandler{actions: []Action{DropAll}}).handle)
			c := s.connect()
			c.send(metadataFrames(0, 1))
			c.send(rawFrame(rawHeader(999, 0, 1)))
			c.send(rawFrame(rawHeader(3, 9, 1)))
			synctest.Wait()
			closeOpen(t, s, c)
		})
	})
}

func TestActionsOfOtherConnections(t *testing.T) {
	for _, action := range []Action{DropResponses, DropAll, Disconnect} {
		s := newTestServer(t, func(_ context.Context, req *Request) Reply {
			r := replyWith(req.Body.ResponseKind())
			if req.Conn.ID == 1 {
				r.Action = action
			}
			return r
		})
		first, other := s.connect(), s.connect()
		first.send(metadataFrames(0, 1))
		other.send(metadataFrames(0, 1))
		other.receive(kmsg.NewPtrMetadataResponse(), 9, 0)
	}
}

// The handler gets dropped Produce requests, so that the journal can record them. It gets no
// other dropped requests.
func TestDroppedProduce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fired := []Firing{{Rule: "drop before produce"}}
		var dropped []string
		s := newTestServer(t, func(_ context.Context, req *Request) Reply {
			if !req.Mode.IsDropped() {
				return Reply{Action: DropAll, Fired: fired}
			}
			if diff := cmp.Diff(fired, req.Conn.DroppedBy()); diff != "" {
				t.Errorf("DroppedBy (-want +got):\n%s", diff)
			}
			dropped = append(dropped, req.Batches[0].Topic)
			return replyWith(req.Body.ResponseKind())
		})
		c := s.connect()
		for _, topic := range []string{"first", "second", "third"} {
			c.request(produceTo(topic, nil), 9, 1)
		}
		c.send(metadataFrames(3, 4))
		synctest.Wait()
		if diff := cmp.Diff([]string{"second", "third"}, dropped); diff != "" {
			t.Errorf("dropped requests (-want +got):\n%s", diff)
		}
		closeOpen(t, s, c)
	})
}
