package dependency

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
)

// maxBody is the number of bytes of a request's body that are compared. The server gets all of them.
const maxBody = 1 << 20

var (
	errCut = errors.New("the call was cut")
	silent = log.New(io.Discard, "", 0)
)

// An httpServer is a remote API, or a handler in this process.
type httpServer struct {
	address   address.Address // without a host for a handler
	transport http.RoundTripper
	options   Options
}

func remoteHTTP(a address.Address, options Options) *httpServer {
	// On a connection that it has used before, the transport would repeat a failed request by itself.
	return &httpServer{address: a, options: options, transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true}}
}

func localHTTP(h http.Handler, options Options) *httpServer {
	return &httpServer{address: address.Address{Scheme: "http"}, options: options, transport: localTransport{h}}
}

func (s *httpServer) host() (host, port string) { return s.address.HostPort() }
func (s *httpServer) close() error              { return nil }

func (s *httpServer) start(_ context.Context, p *Proxy) (handler, error) {
	if p.run.Stub != nil {
		s = localHTTP(p.run.Stub, s.options)
	}
	return &httpHandler{server: s, proxy: p, accepted: newAccepted(s.options, s.address.Path, p.run)}, nil
}

type httpHandler struct {
	server   *httpServer
	proxy    *Proxy
	accepted *accepted
}

func (h *httpHandler) close() {}

func (h *httpHandler) vars(port string) map[string]string {
	a, host := h.server.address, loopback
	if port == "" {
		host, port = h.server.host()
	} else {
		a = a.At(host, port)
		a.Scheme = "http"
	}
	return vars(h.proxy.name(), a, host, port, "")
}

func (h *httpHandler) serve(listener net.Listener, instance int) {
	var connections sync.WaitGroup
	server := &http.Server{
		Handler:     httpCaller{h, instance},
		ErrorLog:    silent,
		BaseContext: func(net.Listener) context.Context { return h.proxy.ctx },
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				connections.Add(1)
				h.proxy.countConnections(1)
			case http.StateClosed, http.StateHijacked:
				h.proxy.countConnections(-1)
				connections.Done()
			}
		},
	}
	server.Serve(listener)
	server.Close()
	connections.Wait()
}

func (h *httpHandler) rewrite(r *httputil.ProxyRequest) {
	if a := h.server.address; a.Host != "" {
		r.Out.URL.Scheme, r.Out.URL.Host, r.Out.Host = a.Protocol(), a.Host, a.Host
	}
	// Java's client offers HTTP/2 in this way. After the upgrade, the proxy would see no more calls.
	if strings.EqualFold(r.Out.Header.Get("Upgrade"), "h2c") {
		r.Out.Header.Del("Upgrade")
		r.Out.Header.Del("Connection")
	}
	// ReverseProxy removes these, but the server should get what the service sent.
	r.Out.URL.RawQuery = r.In.URL.RawQuery
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values, ok := r.In.Header[name]; ok {
			r.Out.Header[name] = values
		}
	}
}

// relocate replaces the server in a Location with the proxy, because the service would follow it past the proxy.
func (h *httpHandler) relocate(header http.Header, proxyHost string) {
	to, err := url.Parse(header.Get("Location"))
	if err != nil || to.Host == "" {
		return
	}
	server := h.server.address
	if named := (address.Address{Scheme: cmp.Or(to.Scheme, server.Scheme), Host: to.Host}); endpoint(named) == endpoint(server) {
		to.Scheme, to.Host = "http", proxyHost
		header.Set("Location", to.String())
	}
}

// endpoint is the same for two spellings of a server's host and port.
func endpoint(a address.Address) string {
	host, port := a.HostPort()
	if strings.EqualFold(host, "localhost") {
		host = loopback
	}
	return net.JoinHostPort(strings.ToLower(host), port)
}

// An httpCaller passes the calls of one instance on.
type httpCaller struct {
	*httpHandler
	instance int
}

func (h httpCaller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor == 2 { // the preface of a connection
		h.proxy.server.warnings.add("HTTP/2", fmt.Sprintf("the program speaks HTTP/2, as gRPC does, and the proxy rejects that. "+
			"Name a server without TLS as --dependency %s=HOST:PORT, and read its effects with --effects", h.proxy.name()))
		panic(http.ErrAbortHandler)
	}
	proxy := httputil.ReverseProxy{
		Rewrite:   h.rewrite,
		Transport: h,
		ModifyResponse: func(response *http.Response) error {
			h.relocate(response.Header, r.Host)
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }, // closes the connection
		ErrorLog:     silent,
	}
	proxy.ServeHTTP(w, r)
}

func (h httpCaller) RoundTrip(r *http.Request) (response *http.Response, err error) {
	body, err := peekBody(r)
	if err != nil {
		return nil, err
	}
	p, gone := h.proxy, r.Context().Done()
	carries := p.run.carries([]byte(unescape(r.URL.RequestURI())), []byte(readable(r, body)))
	c := p.begin(Call{Instance: h.instance, Shape: h.shape(r), Text: r.Method + " " + r.URL.Path, Writes: mayWrite(r), Carries: carries})
	defer func() { p.end(c, err == nil) }()
	if !c.pass(Before, gone) {
		switch own := h.server.options.Response; c.trap.action {
		case Unavailable:
			p.fail(c, "status 503")
			return localTransport{http.HandlerFunc(unavailable)}.RoundTrip(r)
		case Respond:
			p.fail(c, "status "+strconv.Itoa(own.status)+" of --response")
			return localTransport{own}.RoundTrip(r)
		}
		return nil, errCut
	}
	p.deliver(c)
	if response, err = h.server.transport.RoundTrip(r.WithContext(h.outlive(r.Context()))); err != nil {
		p.fail(c, "no response")
		if r.Context().Err() == nil { // or else a kill or the end of the run has caused it
			p.server.warnings.add("transport", explainTransport(err))
		}
		return nil, err
	}
	if response.StatusCode >= http.StatusBadRequest {
		p.fail(c, "status "+strconv.Itoa(response.StatusCode))
	}
	if err := h.accepted.add(r, body, response.StatusCode); err != nil {
		p.setErr(errors.New(p.name() + ": " + err.Error()))
	}
	if !c.pass(After, gone) || r.Context().Err() != nil {
		response.Body.Close()
		return nil, errCut
	}
	return response, nil
}

// explainTransport describes an error that the service sees only as a closed connection.
func explainTransport(err error) string {
	problem := "the proxy got no response from the server, and closed the program's connection: " + err.Error()
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		problem += ". Add the certificate to those of the system, or on Linux name its file in SSL_CERT_FILE"
	}
	return problem
}

// outlive returns a context that ends a while after that of the client. The server may accept the call of a service that
// was killed meanwhile, and only its response tells.
func (h httpCaller) outlive(client context.Context) context.Context {
	ctx, cancel := context.WithCancel(h.proxy.ctx)
	context.AfterFunc(client, func() { time.AfterFunc(maxSilence, cancel) })
	return ctx
}

// peekBody returns the beginning of a request's body, and leaves the body as it was.
func peekBody(r *http.Request) ([]byte, error) {
	if r.Body == nil {
		return nil, nil
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody))
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), r.Body), r.Body}
	return body, err
}

func (h *httpHandler) shape(r *http.Request) string {
	shape := []string{r.Method}
	for _, w := range words(r.URL.Path) {
		if h.proxy.run.isShapeWord(w) {
			shape = append(shape, w)
		}
	}
	return strings.Join(shape, " ")
}

func unavailable(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusServiceUnavailable)
	io.WriteString(w, `{"message": "fencepost: the service is unavailable"}`)
}
