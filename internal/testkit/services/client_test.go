package services

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The times of the model's clients are the defaults of the usual ones.
const (
	latency         = time.Millisecond
	backoff         = 100 * time.Millisecond
	requestTimeout  = 30 * time.Second
	deliveryTimeout = 2 * time.Minute
)

// A client sends Kafka's requests, each on an idle connection. A stock client cannot be paused in virtual time, because it would hold its locks.
type client struct {
	*proc
	idle []net.Conn
}

func (p *proc) connect(address string) (c net.Conn, err error) {
	p.block(func() {
		if c, err = p.world.dial(address); err == nil {
			p.own(c)
		}
	})
	return c, err
}

// send sends a request once.
func (c *client) send(req kmsg.Request, timeout time.Duration) (resp kmsg.Response, err error) {
	var conn net.Conn
	c.sleep(latency)
	if n := len(c.idle); n > 0 {
		conn, c.idle = c.idle[n-1], c.idle[:n-1]
	} else if conn, err = c.connect(c.env["KAFKA_BOOTSTRAP_SERVERS"]); err != nil {
		return nil, err
	}
	c.block(func() { resp, err = exchange(conn, req, timeout) })
	if err != nil {
		conn.Close()
		return nil, err
	}
	c.idle = append(c.idle, conn)
	return resp, nil
}

func exchange(conn net.Conn, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	conn.SetDeadline(time.Now().Add(timeout))
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("billing")).AppendRequest(nil, req, 1)); err != nil {
		return nil, err
	}
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil {
		return nil, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil, err
	}
	resp, body := req.ResponseKind(), frame[4:]
	if resp.IsFlexible() {
		body = body[1:]
	}
	return resp, resp.ReadFrom(body)
}

// request repeats a request after a disconnect or a retriable error.
func (c *client) request(req kmsg.Request) (resp kmsg.Response, err error) {
	for end := time.Now().Add(deliveryTimeout); time.Now().Before(end); c.sleep(backoff) {
		if resp, err = c.send(req, requestTimeout); err != nil {
			continue
		}
		if err = errorOf(resp); !kerr.IsRetriable(err) && !errors.Is(err, kerr.ConcurrentTransactions) {
			break
		}
	}
	return resp, err
}

func errorOf(resp kmsg.Response) error {
	if r, ok := resp.(*kmsg.AddOffsetsToTxnResponse); ok {
		return kerr.ErrorForCode(r.ErrorCode)
	}
	if r, ok := resp.(*kmsg.OffsetFetchResponse); ok && r.ErrorCode != 0 {
		return kerr.ErrorForCode(r.ErrorCode)
	}
	code, _ := simtest.ErrorCode(resp, 0)
	return kerr.ErrorForCode(code)
}

// call sends a statement or a request to the store, and reads the response into result unless that is nil. key may be "".
func (p *proc) call(statement, key string, body, result any) error {
	method, path, _ := strings.Cut(p.world.statement(statement), " ")
	data := p.world.encode(body)
	req, _ := http.NewRequest(method, p.env[storeVariable]+path, bytes.NewReader(data))
	if req.Close = true; key != "" {
		req.Header.Set("Idempotency-Key", key)
	}
	p.sleep(latency)
	conn, err := p.connect(p.env[storeVariable])
	if err != nil {
		return err
	}
	defer conn.Close()
	if d := p.world.design; d != nil && d.CallTimeout > 0 {
		defer time.AfterFunc(d.CallTimeout, func() { conn.Close() }).Stop()
	}
	p.block(func() { data, err = roundTrip(conn, req) })
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(data, result)
}

func roundTrip(conn net.Conn, req *http.Request) ([]byte, error) {
	conn.SetDeadline(time.Now().Add(deliveryTimeout))
	if err := req.Write(conn); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %d", resp.StatusCode)
	}
	return io.ReadAll(resp.Body)
}
