package gateway

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	lengthBytes = 4
	// maxResponse is the largest response in bytes. A Fetch response may have 50 MiB (fetch.max.bytes) and one
	// more batch. For the others see wire.MaxResponse.
	maxResponse = 256 << 20
	// firstRead is the first allocation for a response. Larger ones follow when the bytes have arrived.
	firstRead = 1 << 20
	// maxKeptResponse is the largest buffer that is kept for the next response: enough for a Fetch of 1 MiB, the default
	// of clients.
	maxKeptResponse = 2 << 20
	// maxIdleResponse is the largest buffer that is kept while no response comes for idleTime.
	maxIdleResponse = 64 << 10
	idleTime        = time.Second
	// maxKeptBuffer is the largest buffer that is kept for the next request.
	maxKeptBuffer = 1 << 20
	// largeRequest is from which size on a request is written without a copy.
	largeRequest = 16 << 10

	// clientPollInterval is how often to check whether the client has closed its connection while pipelined requests are in flight that may
	// change something. For others it is idleTime.
	clientPollInterval = 50 * time.Millisecond
	// lastResponseTime is how long a broker may take for a response when the client is gone.
	lastResponseTime = 500 * time.Millisecond
	// acks0Time is how long a broker may take for all requests without acknowledgements. It reads them also when the client is gone.
	acks0Time = 10 * time.Second
)

var errClosed = errors.New("the connection is closed")

// A conn is the connection to a broker for one connection of a client. The goroutine that handles the requests of the
// client sends them. Another one reads the responses. It also finishes the pipelined requests.
type conn struct {
	upstream net.Conn
	client   *wire.Conn

	// The goroutine that handles requests uses these.
	authenticates bool   // the client has sent SaslHandshake
	encoded       []byte // the last request that was encoded again; the memory is reused
	unwritten     []byte // requests with their lengths
	correlation   int32

	// The other one uses these.
	response  []byte        // the response to the pipelined request that is being finished, or nil
	responses chan []byte   // to other requests; closed when no more will come
	ended     chan struct{} // closed when all requests have a result

	mu        sync.Mutex    // guards the fields below
	sent      []sentRequest // without a response, the oldest first
	acks0     bool          // the client wants no acknowledgements, and the broker gets acks0Time
	hurries   bool          // this process ends, and all responses that come within lastResponseTime count
	progress  time.Time     // since when the broker owes a response
	poll      *time.Timer   // calls pollClient; nil before the first time
	pollAfter time.Duration // what poll was set to; 0 after it has fired
	closing   bool          // the client's connection has ended
	err       error         // why no more responses will come
}

// A sentRequest is a request that the broker has not responded to.
type sentRequest struct {
	pipelined bool
	changes   bool // it may change something, so that its result matters even if the client is gone
	endsTxn   bool
}

func newSentRequest(body kmsg.Request, pipelined bool) sentRequest {
	r := sentRequest{pipelined: pipelined, changes: true}
	switch body.(type) {
	case *kmsg.FetchRequest, *kmsg.ShareFetchRequest, *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		r.changes = false // until there are records or group members, for which the broker may wait long
	case *kmsg.EndTxnRequest:
		r.endsTxn = true
	}
	return r
}

func newConn(upstream net.Conn, client *wire.Conn) *conn {
	c := &conn{upstream: upstream, client: client, responses: make(chan []byte, 1), ended: make(chan struct{})}
	client.BeforeRead(c.flush)
	go c.read()
	return c
}

// close is called when the client's connection ends. The result of a batch counts even if nobody reads the response, so
// the broker gets some time. If the client is gone, and the broker has not responded for that long already, it hangs. Then the connection
// ends at once, because the client sends the requests in flight again, and the broker must not store them when it goes on.
func (c *conn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closing = true
	if !c.awaitsResultLocked() {
		c.upstream.Close()
	}
	end := c.progress.Add(lastResponseTime)
	switch {
	case c.hurries:
		end = time.Now().Add(lastResponseTime)
	case c.endsTxnLocked():
		end = time.Time{} // none
	case c.acks0:
		end = time.Now().Add(acks0Time)
	}
	c.upstream.SetDeadline(end) // it may be closed
}

// endRequests closes the connection, and waits for its end. If the client is gone and wanted no acknowledgements, its last requests are
// read first.
func (c *conn) endRequests() {
	c.mu.Lock()
	waits := c.acks0 && (c.closing || c.client.HasClosed() || runtime.GOOS == "windows") // where HasClosed does not know
	c.mu.Unlock()
	if waits {
		select {
		case <-c.ended:
		case <-time.After(acks0Time):
		}
	}
	c.stopWaiting()
	c.close()
	<-c.ended
}

// stopWaiting gives the broker lastResponseTime for all responses, because this process or the program has ended.
func (c *conn) stopWaiting() {
	c.mu.Lock()
	c.hurries = true
	closing := c.closing
	c.mu.Unlock()
	if closing {
		c.close()
	}
}

// pollClient closes the connection if the client has closed its own while requests are in flight. The goroutine that reads
// requests may not notice that, because it waits for the broker, too.
func (c *conn) pollClient() {
	c.mu.Lock()
	defer c.mu.Unlock()
	after := c.pollAfter
	c.pollAfter = 0
	if c.err == nil && !c.closing && !(c.watchesClient() && c.client.EndIfClosed(after)) { // which calls close
		c.pollLaterLocked()
	}
}

// watchesClient reports whether the connection ends when the client closes its own. A client that closes only its sending half counts
// as gone, so its last requests may not reach the cluster. No known Kafka client does that.
func (c *conn) watchesClient() bool { return len(c.sent) > 0 && !c.acks0 && !c.endsTxnLocked() }

// endsTxnLocked reports whether the broker handles EndTxn. Then the connection stays open without the client, because the verdict needs the
// result.
func (c *conn) endsTxnLocked() bool { return len(c.sent) > 0 && c.sent[0].endsTxn }

// pollLaterLocked sets the timer for pollClient, unless it fires early enough.
func (c *conn) pollLaterLocked() {
	after := idleTime
	if c.awaitsResultLocked() && c.sent[0].pipelined {
		after = clientPollInterval
	}
	switch {
	case !c.watchesClient() || c.pollAfter > 0 && c.pollAfter <= after:
		return
	case c.poll == nil:
		c.poll = time.AfterFunc(after, c.pollClient)
	default:
		c.poll.Reset(after)
	}
	c.pollAfter = after
}

// read reads responses until the connection ends. Then the client's connection ends, too, as without a gateway.
func (c *conn) read() {
	err := c.readResponses()
	c.upstream.Close()
	c.mu.Lock()
	c.err = err
	withoutResponse := c.sent
	c.mu.Unlock()
	close(c.responses)
	for _, r := range withoutResponse {
		if r.pipelined {
			c.client.FinishNext(false)
		}
	}
	c.client.EndUpstream()
	close(c.ended)
}

func (c *conn) readResponses() error {
	var toPipelined, toOthers []byte // the last responses, whose memory is reused
	for r := bufio.NewReader(c.upstream); ; {
		if max(cap(toPipelined), cap(toOthers)) > maxIdleResponse && c.isIdle(r) {
			toPipelined, toOthers = nil, nil
		}
		size, err := nextSize(r)
		if err != nil {
			return err
		}
		pipelined, err := c.next()
		switch {
		case err != nil:
			return err
		case pipelined:
			if toPipelined, err = readResponse(r, toPipelined, size); err != nil {
				return err
			}
			c.response = toPipelined[lengthBytes:]
			c.client.FinishNext(hasFrame(r))
			if c.response = nil; cap(toPipelined) > maxKeptResponse {
				toPipelined = nil
			}
		default:
			if toOthers, err = readResponse(r, toOthers, size); err != nil {
				return err
			}
			c.responses <- toOthers[lengthBytes:]
			if cap(toOthers) > maxKeptResponse {
				toOthers = nil
			}
		}
		if c.end() {
			return errClosed
		}
	}
}

// isIdle waits for the next response, and reports whether none has come for idleTime.
func (c *conn) isIdle(r *bufio.Reader) bool {
	if r.Buffered() > 0 {
		return false
	}
	c.setReadDeadline(time.Now().Add(idleTime))
	_, err := r.Peek(1)
	c.setReadDeadline(time.Time{})
	return err != nil
}

// setReadDeadline does nothing if close has set another deadline.
func (c *conn) setReadDeadline(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closing {
		c.upstream.SetReadDeadline(t) // a broken connection fails at the next read
	}
}

// awaitsResult reports whether a request has no response yet that may have changed something.
func (c *conn) awaitsResult() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.awaitsResultLocked()
}

func (c *conn) awaitsResultLocked() bool {
	return slices.ContainsFunc(c.sent, func(r sentRequest) bool { return r.changes })
}

// begin counts a request of the client that will be sent.
func (c *conn) begin(body kmsg.Request, pipelined bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return &notSentError{c.err}
	}
	if c.closing {
		return &notSentError{errClosed}
	}
	if len(c.sent) == 0 {
		c.progress = time.Now()
	}
	if produce, ok := body.(*kmsg.ProduceRequest); ok {
		c.acks0 = produce.Acks == 0
	}
	c.sent = append(c.sent, newSentRequest(body, pipelined))
	c.pollLaterLocked()
	return nil
}

// next reports whether the next response is to a pipelined request.
func (c *conn) next() (pipelined bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.sent) == 0 {
		return false, errors.New("the broker sent a response without a request")
	}
	return c.sent[0].pipelined, nil
}

// end counts a response. It reports whether to close the connection after that of the client has ended. A broker that cannot respond to a
// client drops its other requests, so they must not be stored through a gateway either.
func (c *conn) end() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sent = slices.Delete(c.sent, 0, 1)
	c.progress = time.Now()
	return c.closing && (!c.awaitsResultLocked() || !c.hurries && !c.acks0)
}

// hasFrame reports whether a whole response is in the read buffer.
func hasFrame(r *bufio.Reader) bool {
	if r.Buffered() < lengthBytes {
		return false
	}
	length, _ := r.Peek(lengthBytes)
	return uint64(binary.BigEndian.Uint32(length)) <= uint64(r.Buffered()-lengthBytes)
}

// nextSize returns the size of the next response with its length.
func nextSize(r *bufio.Reader) (int, error) {
	length, err := r.Peek(lengthBytes)
	if err != nil {
		return 0, err
	}
	size := int(int32(binary.BigEndian.Uint32(length)))
	if size < lengthBytes || size > maxResponse {
		return 0, fmt.Errorf("invalid response size %d: want %d to %d", size, lengthBytes, maxResponse)
	}
	return lengthBytes + size, nil
}

// readResponse reads a response of size bytes into buf. It allocates more than firstRead only for bytes that have arrived.
//
// The length is in buf, too, so that the records have the same offset as in the response to the client. If the offsets differ by a few bytes,
// some processors take several times as long to copy the records to the socket.
func readResponse(r *bufio.Reader, buf []byte, size int) ([]byte, error) {
	for buf = buf[:0]; len(buf) < size; {
		if len(buf) == cap(buf) {
			buf = slices.Grow(buf, min(size, max(firstRead, 2*cap(buf)))-len(buf))
		}
		n, err := io.ReadFull(r, buf[len(buf):min(size, cap(buf))])
		if buf = buf[:len(buf)+n]; err != nil {
			return nil, err
		}
	}
	return buf, nil
}

// send sends a request, of which frame is everything but the length. Small requests are sent by flush.
func (c *conn) send(frame []byte) {
	c.unwritten = binary.BigEndian.AppendUint32(c.unwritten, uint32(len(frame)))
	if len(frame) < largeRequest {
		c.unwritten = append(c.unwritten, frame...)
		return
	}
	buffers := net.Buffers{c.unwritten, frame}
	_, err := buffers.WriteTo(c.upstream)
	c.endWrite(err)
}

// flush writes the requests that are not written yet.
func (c *conn) flush() {
	if len(c.unwritten) > 0 {
		_, err := c.upstream.Write(c.unwritten)
		c.endWrite(err)
	}
}

// endWrite ends the connection if requests could not be written, so that they get no response.
func (c *conn) endWrite(err error) {
	if err != nil {
		c.upstream.Close()
	}
	c.unwritten = c.unwritten[:0]
}

// encode returns a request without its length. It is valid until the next call.
func (c *conn) encode(req *wire.Request, body kmsg.Request) []byte {
	if cap(c.encoded) > maxKeptBuffer {
		c.encoded = nil
	}
	c.correlation++
	c.encoded = kmsg.NewRequestFormatter(kmsg.FormatterClientID(req.Client)).AppendRequest(c.encoded[:0], body, c.correlation)
	return c.encoded[lengthBytes:]
}

// correlationOf returns the correlation id of a request without its length. It follows the API key and the version.
func correlationOf(frame []byte) int32 { return int32(binary.BigEndian.Uint32(frame[4:])) }

// sendPipelined sends a request as it came, unless it has changed. It returns a function that returns the response when that has come.
func (c *conn) sendPipelined(req *wire.Request, body kmsg.Request) (response func() (kmsg.Response, error), err error) {
	if err := c.begin(req.Body, true); err != nil {
		return nil, err
	}
	frame := req.Frame
	if body != req.Body || frame == nil {
		frame = c.encode(req, body)
	}
	c.send(frame)
	correlation := correlationOf(frame)
	return func() (kmsg.Response, error) {
		if c.response == nil {
			return nil, c.err
		}
		resp := responseTo(body)
		return resp, wire.DecodeResponse(c.response, correlation, resp)
	}, nil
}

// roundTrip sends a request and returns the response.
func (c *conn) roundTrip(req *wire.Request, body kmsg.Request) (kmsg.Response, error) {
	req.Conn.Flush() // the earlier responses must not wait, and the memory of the last one will be reused
	if err := c.begin(req.Body, false); err != nil {
		return nil, err
	}
	c.send(c.encode(req, body))
	c.flush()
	frame, ok := <-c.responses
	if !ok {
		return nil, c.err
	}
	resp := body.ResponseKind()
	return resp, wire.DecodeResponse(frame, c.correlation, resp)
}
