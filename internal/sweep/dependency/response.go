package dependency

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/textproto"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// maxResponse is the size of the largest file with a response.
const maxResponse = 16 << 20

// A Response is a fixed HTTP response.
type Response struct {
	status int
	header http.Header
	body   []byte
}

func okResponse(body []byte, contentType string) *Response {
	return &Response{http.StatusOK, http.Header{"Content-Type": {contentType}}, body}
}

func (r *Response) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	maps.Copy(w.Header(), r.header.Clone())
	w.WriteHeader(r.status)
	w.Write(r.body)
}

// ReadResponse reads a body for status 200, or a whole response that begins with HTTP/.
func ReadResponse(file string) (r *Response, err error) {
	data, err := text.ReadFile(file, maxResponse)
	if err != nil {
		return nil, err
	}
	content, err := text.Normalize(data)
	if err != nil && filepath.Ext(file) == ".http" { // another file may be a body that is no text
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if content = strings.TrimLeft(content, " \t\n"); strings.HasPrefix(content, "HTTP/") {
		r, err = parseResponse(content)
	} else {
		r, err = parseBody(file, data)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return r, nil
}

// parseBody returns a response with status 200. JSON is sent as UTF-8, however an editor saved it. Anything else is sent as it is.
func parseBody(file string, data []byte) (*Response, error) {
	decoded, err := text.Decode(data)
	switch {
	case err == nil && json.Valid([]byte(decoded)):
		return okResponse([]byte(decoded), "application/json"), nil
	case filepath.Ext(file) == ".json":
		return nil, cmp.Or(err, json.Unmarshal([]byte(decoded), new(any)))
	}
	return okResponse(data, cmp.Or(mime.TypeByExtension(filepath.Ext(file)), http.DetectContentType(data))), nil
}

var statusLine = text.Regexp(`^HTTP/[0-9.]+[ \t]+([2-5][0-9][0-9])($|[ \t])`)

// transferHeaders describe how a response was sent. They do not fit a body that was saved or edited since.
var transferHeaders = []string{"Content-Length", "Content-Encoding", "Transfer-Encoding", "Connection"}

// parseResponse reads a response as curl -i prints it.
func parseResponse(content string) (*Response, error) {
	head, body, _ := strings.Cut(content, "\n\n")
	first, lines, _ := strings.Cut(head, "\n")
	match := statusLine().FindStringSubmatch(first)
	if match == nil {
		return nil, fmt.Errorf("invalid first line %.60q: want a status from 200 to 599, such as HTTP/1.1 429 Too Many Requests", first)
	}
	fields, err := textproto.NewReader(bufio.NewReader(strings.NewReader(lines + "\n\n"))).ReadMIMEHeader()
	if err != nil || strings.ContainsAny(strings.Join(slices.Collect(maps.Keys(fields)), ""), " ") {
		return nil, errors.New("invalid headers: want NAME: VALUE in each line, and an empty line before the body")
	}
	r := &Response{header: http.Header(fields), body: []byte(body)}
	r.status, _ = strconv.Atoi(match[1])
	for _, name := range transferHeaders {
		r.header.Del(name)
	}
	if r.status == http.StatusNoContent || r.status == http.StatusNotModified {
		r.body = nil
	}
	if r.header.Get("Content-Type") == "" && json.Valid(r.body) {
		r.header.Set("Content-Type", "application/json")
	}
	return r, nil
}
