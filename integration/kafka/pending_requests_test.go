package kafka

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A pendingRequest is one whose response is read by a later step.
type pendingRequest struct {
	conn *conn
	req  kmsg.Request
	name string
	save func(s *scriptState, resp kmsg.Response)
}

// waitCheckTime is how long a pending request must get no response.
const waitCheckTime = 250 * time.Millisecond

// sendPending sends a request over the connection with this name. The broker must not
// respond yet. The step responseTo reads the response.
func sendPending(name string, st step) step {
	pending := prepareStep("over "+name+": "+st.name, func(s *scriptState) error {
		using := s.connection
		s.connection, s.sendOnly = name, true
		_, err := st.play(s)
		s.connection, s.sendOnly = using, false
		if err != nil {
			return err
		}
		request := s.pending[name]
		request.name, request.save = st.name, st.save
		s.pending[name] = request
		if !request.conn.receivesNothing(waitCheckTime) {
			return errors.New("the response came too early")
		}
		return nil
	})
	pending.timed = true
	return pending
}

// send sends a request over the current connection without reading the response.
func (s *scriptState) send(c *conn, req kmsg.Request, h requestHeader) error {
	if _, busy := s.pending[s.connection]; busy {
		return fmt.Errorf("connection %q has a pending request already", s.connection)
	}
	s.pending[s.connection] = pendingRequest{conn: c, req: req}
	c.send(req, h)
	return nil
}

// receivesNothing reports whether nothing arrives for this time. It waits in many parts, so that one stall of the machine does not use up the
// time in which the broker reads the request. The next request would then overtake it.
func (c *conn) receivesNothing(d time.Duration) bool {
	const parts = 25
	for range parts {
		c.SetReadDeadline(time.Now().Add(d / parts)) // a connection of TCP has deadlines
		if _, err := c.r.Peek(1); !errors.Is(err, os.ErrDeadlineExceeded) {
			return false
		}
	}
	return true
}

// responseTo reads the response to the request that sendPending sent over this connection.
func responseTo(name string) step {
	return step{name: "response to " + name, play: func(s *scriptState) (kmsg.Response, error) {
		request, ok := s.pending[name]
		if !ok {
			return nil, fmt.Errorf("connection %q has no pending request", name)
		}
		delete(s.pending, name)
		s.pendingName = request.name + ", which waited"
		resp, err := request.conn.readResponse(request.req, responseTimeout)
		if err == nil && request.save != nil {
			request.save(s, resp)
		}
		return resp, err
	}}
}

// stepName returns the name of the step. A response that was pending gets the name of its
// request.
func (s *scriptState) stepName(words string) string {
	if s.pendingName != "" {
		words, s.pendingName = s.pendingName, ""
	}
	return words
}
