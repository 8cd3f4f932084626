package dependency

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"path/filepath"
	"strconv"

	"github.com/fencepostmq/fencepost/internal/text"
)

// maxStub is the size of the largest file of a stub.
const maxStub = 16 << 20

// openStub returns a server that responds to every request with 200 and a file, or with {} if there is none.
func openStub(file string, options Options) (upstream, error) {
	body, contentType := []byte("{}"), "application/json"
	if file != "" {
		if !filepath.IsAbs(file) {
			file = filepath.Join(options.Dir, file)
		}
		var err error
		if body, err = text.ReadFile(file, maxStub); err != nil {
			return nil, err
		}
		// JSON is sent as UTF-8, however an editor saved it. Anything else is sent as it is.
		decoded, err := text.Decode(body)
		if err == nil && json.Valid([]byte(decoded)) {
			body = []byte(decoded)
		} else if filepath.Ext(file) == ".json" {
			return nil, fmt.Errorf("%s: %w", file, cmp.Or(err, json.Unmarshal([]byte(decoded), new(any))))
		} else {
			contentType = cmp.Or(mime.TypeByExtension(filepath.Ext(file)), http.DetectContentType(body))
		}
	}
	return localHTTP(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		w.Write(body)
	}), options), nil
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
