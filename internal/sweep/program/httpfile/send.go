package httpfile

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	maxExcerpt = 200 // characters
	// excerptSource is how many bytes of a body are masked to make an excerpt.
	excerptSource = 64 << 10
)

// A Call is a request that is ready to be sent.
type Call struct {
	message
	caller *Caller
	index  int
	bytes  []byte
	hops   int // the redirects that have led to it
}

// A Response is the result of a send.
type Response struct {
	Status  int    // 0 without a whole response
	Partial bool   // a status has come, but no whole response
	Refused bool   // no connection was made, so nothing was delivered
	Err     error  // why there is no status, without secrets
	Excerpt string // the beginning of the body of a status from 400 on: one printable line without secrets

	Outline Outline // of a status below 400
	LogsIn  bool    // later requests send a value of it as a credential, or it sets a cookie in return for a secret
}

// Send sends the request once, on a new connection, and follows a 307 or 308 to the same server.
// It may be called again, also concurrently, and sends the same bytes.
func (c *Call) Send(ctx context.Context) Response {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(c.caller.closed, cancel)
	defer stop()
	conn, err := c.dial(ctx)
	if err != nil {
		return Response{Refused: c.hops == 0, Err: c.masked(err)}
	}
	began := time.Now()
	response, body, err := c.exchange(ctx, conn)
	if err != nil {
		return Response{Partial: response != nil, Err: c.failure(cmp.Or(ctx.Err(), err), response, time.Since(began))}
	}
	c.storeSecrets(response, body)
	if next := c.redirected(response); next != nil {
		response.Header.Del("Location") // a later request wants that of the last response
		c.storeValues(response, body)
		return next.Send(ctx)
	}
	if response.StatusCode < http.StatusBadRequest {
		c.storeValues(response, body)
		return Response{Status: response.StatusCode, Outline: c.caller.outline(response.Header.Get("Location"), body), LogsIn: c.logsIn(response)}
	}
	return Response{Status: response.StatusCode, Excerpt: c.excerpt(string(body[:min(len(body), excerptSource)]))}
}

// failure says why there is no whole response. response is nil unless its headers have come.
func (c *Call) failure(err error, response *http.Response, waited time.Duration) error {
	isLate, waited := errors.Is(err, context.DeadlineExceeded), waited.Round(time.Second)
	switch {
	case isLate && response != nil:
		return &maskedError{fmt.Sprintf("status %d came, but its body had not ended after %s", response.StatusCode, waited), err}
	case isLate:
		return &maskedError{fmt.Sprintf("no status had come after %s", waited), err}
	case response != nil:
		err = fmt.Errorf("status %d came, but %w", response.StatusCode, err)
	}
	return c.masked(err)
}

// dial passes only loopback IP addresses to Options.Dial, so that no name is resolved.
func (c *Call) dial(ctx context.Context) (net.Conn, error) {
	if err := cmp.Or(c.caller.closed.Err(), ctx.Err(), c.target.check()); err != nil {
		return nil, err
	}
	var first error
	for _, ip := range c.target.loopbackIPs() {
		conn, err := c.caller.options.Dial(ctx, "tcp", net.JoinHostPort(ip, c.target.portOrDefault()))
		if err == nil {
			return conn, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// exchange closes the connection. It uses no http.Transport, because that may send a request again.
func (c *Call) exchange(ctx context.Context, conn net.Conn) (*http.Response, []byte, error) {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	var stream io.ReadWriter = conn
	if c.target.scheme == "https" {
		// The server is on this machine, and its certificate is usually self-signed.
		stream = tls.Client(conn, &tls.Config{ServerName: c.target.host, InsecureSkipVerify: true})
	}
	written := make(chan struct{})
	go func() { // a server may respond before it has read the body
		defer close(written)
		_, _ = stream.Write(c.bytes) // the read fails, too
	}()
	limited := &io.LimitedReader{R: stream, N: maxResponse + 1}
	response, body, err := readResponse(bufio.NewReader(limited), c.caller.file.Requests[c.index].Method)
	conn.Close()
	<-written
	switch {
	case limited.N == 0:
		err = fmt.Errorf("the response has more than %d MiB", maxResponse>>20)
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = fmt.Errorf("the connection was closed without a whole response: %w", err)
	}
	return response, body, err
}

func readResponse(r *bufio.Reader, method string) (*http.Response, []byte, error) {
	for {
		response, err := http.ReadResponse(r, &http.Request{Method: method})
		if err != nil {
			return nil, nil, err
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode >= http.StatusOK { // a 1xx precedes the response
			return response, body, err
		}
	}
}

// storeSecrets stores the cookies and secrets of a response.
func (c *Call) storeSecrets(response *http.Response, body []byte) {
	caller, t := c.caller, &c.caller.file.templates[c.index]
	var found secretSet
	for name, values := range response.Header {
		for _, value := range values {
			found.addHeader(name, value)
		}
	}
	stored := &storedResponse{target: c.target, header: response.Header, body: body}
	for _, r := range t.credentials {
		found.addCredential(r, stored)
	}
	found.addBody(string(body))
	caller.mu.Lock()
	defer caller.mu.Unlock()
	caller.secrets.add(found.values...)
	if !t.noCookies {
		caller.cookies.SetCookies(c.target.cookieURL(), response.Cookies())
	}
}

// storeValues stores a response if later requests can refer to it.
func (c *Call) storeValues(response *http.Response, body []byte) {
	caller := c.caller
	if !caller.file.templates[c.index].isNamed {
		return
	}
	caller.mu.Lock()
	defer caller.mu.Unlock()
	stored := &storedResponse{target: c.target, header: response.Header, body: body}
	if before := caller.responses[c.index]; c.hops > 0 && before != nil {
		stored.redirect = cmp.Or(before.redirect, before)
	}
	caller.responses[c.index] = stored
}

func (c *Call) logsIn(response *http.Response) bool {
	if len(c.caller.file.templates[c.index].credentials) > 0 {
		return true
	}
	var sent secretSet
	if len(response.Cookies()) > 0 {
		sent.addBody(c.body)
		sent.addAuthorization(c.header("Authorization"))
	}
	return len(sent.values) > 0
}

// excerpt masks before it shortens, so that no part of a secret remains.
func (c *Call) excerpt(s string) string {
	line := []rune(text.Printable(strings.Join(strings.Fields(c.caller.mask(text.StripEscapes(s))), " ")))
	if len(line) > maxExcerpt {
		return string(line[:maxExcerpt-len("...")]) + "..."
	}
	return string(line)
}

// A maskedError has a text without secrets. Errors of net/http quote what the server sent.
type maskedError struct {
	text  string
	cause error
}

func (e *maskedError) Error() string { return e.text }

func (e *maskedError) Unwrap() error { return e.cause }

func (c *Call) masked(err error) error {
	s := err.Error()
	return &maskedError{c.excerpt(s[:min(len(s), excerptSource)]), err}
}
