package dependency

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/text"
)

// openStub returns a server that responds to every request with 200 and a file, or with {} if there is none.
func openStub(file string, options Options) (upstream, error) {
	if file == "" {
		return localHTTP(okResponse([]byte("{}"), "application/json"), options), nil
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(options.Dir, file)
	}
	data, err := text.ReadFile(file, maxResponse)
	if err != nil {
		return nil, err
	}
	response, err := parseBody(file, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return localHTTP(response, options), nil
}

// A localTransport gets its responses from a handler. The handler has returned before a trap holds its response.
type localTransport struct{ handler http.Handler }

func (t localTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := &recorder{header: http.Header{}}
	t.handler.ServeHTTP(w, r)
	w.header.Set("Content-Length", strconv.Itoa(w.body.Len()))
	return &http.Response{
		StatusCode: cmp.Or(w.status, http.StatusOK), Header: w.header, Body: io.NopCloser(&w.body), ContentLength: int64(w.body.Len()), Request: r,
	}, nil
}

type recorder struct {
	status int
	header http.Header
	body   bytes.Buffer
}

func (r *recorder) Header() http.Header         { return r.header }
func (r *recorder) WriteHeader(status int)      { r.status = cmp.Or(r.status, status) }
func (r *recorder) Write(p []byte) (int, error) { return r.body.Write(p) }
