package schema

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"
)

// ServeHTTP serves Confluent's REST API. srfake keeps the subjects, and treats a schema as text. spelling.go adds what needs its meaning.
//
// The registry checks no compatibility, has no import mode, and runs no rules of data contracts. It does not serve /v1/metadata/id,
// /subjects/SUBJECT/metadata or Apicurio's /apis/.
func (r *Registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	s := r.store
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxRequest))
	if err != nil {
		writeError(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("cannot read the request, which may have %d bytes: %v", maxRequest, err))
		return
	}
	if req.Method != http.MethodGet && !s.hasRoom(req.URL.Path, body) {
		writeFull(w)
		return
	}
	req = req.Clone(req.Context())
	// Confluent's registry ignores a slash at the end, and at the beginning from a URL that ends with one.
	req.URL.Path, req.URL.RawPath = "/"+strings.Trim(req.URL.Path, "/"), "/"+strings.Trim(req.URL.EscapedPath(), "/")
	switch req.URL.Path {
	case "/": // health checks ask for it
		writeJSON(w, http.StatusOK, struct{}{})
	case "/schemas/types":
		writeJSON(w, http.StatusOK, []sr.SchemaType{sr.TypeJSON, sr.TypeProtobuf, sr.TypeAvro})
	default:
		s.respond(w, req, s.handle(req, body))
	}
}

// handle passes a request to srfake, with the canonical text of its schema.
func (s *store) handle(req *http.Request, sent []byte) *httptest.ResponseRecorder {
	defer s.history.lock(req)()
	if s.history.isFull(req) {
		response := httptest.NewRecorder()
		writeFull(response)
		return response
	}
	spell := s.canonical
	if req.URL.Query().Get("normalize") == "true" {
		spell = s.normalized
	}
	body := replaceSchema(sent, spell)
	response := s.do(req, body)
	if response.Code < http.StatusBadRequest {
		s.saveRequest(req, body, response.Body.Bytes())
	}
	if isLookup, _ := path.Match("/subjects/*", req.URL.RawPath); isLookup && req.Method == http.MethodPost && response.Code == http.StatusNotFound {
		// A generated class finds the file that it was generated from.
		return s.do(req, replaceSchema(sent, s.withMaps))
	}
	if isRegistration(req) && response.Code == http.StatusOK {
		// srfake returns only the id. Clients that name a schema in a header need its GUID, which a lookup returns.
		req.URL.Path, req.URL.RawPath = strings.TrimSuffix(req.URL.Path, "/versions"), strings.TrimSuffix(req.URL.RawPath, "/versions")
		if found := s.do(req, body); found.Code == http.StatusOK {
			response = found
		}
	}
	return response
}

// do passes a request to srfake.
func (s *store) do(req *http.Request, body []byte) *httptest.ResponseRecorder {
	req.Body = io.NopCloser(bytes.NewReader(body))
	response := httptest.NewRecorder()
	s.subjects.Handler().ServeHTTP(response, req)
	return response
}

// respond sends a response of srfake as Confluent's registry would.
func (s *store) respond(w http.ResponseWriter, req *http.Request, response *httptest.ResponseRecorder) {
	body, bare := response.Body.Bytes(), ""
	switch {
	case response.Code >= http.StatusBadRequest && !json.Valid(body): // there is no such route
		writeError(w, response.Code, fmt.Sprintf("HTTP %d %s", response.Code, http.StatusText(response.Code)))
		return
	case strings.HasSuffix(req.URL.Path, "/schema") && json.Unmarshal(body, &bare) == nil:
		body = []byte(bare)
	case req.URL.Query().Get("format") == "serialized":
		body = replaceSchema(body, s.serialized)
	}
	maps.Copy(w.Header(), response.Header())
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(response.Code)
	_, _ = w.Write(body)
}

// hasRoom counts a request against MaxStored. A request that is sent again stores nothing more.
func (s *store) hasRoom(route string, body []byte) bool {
	hash, size := sha256.Sum256(append([]byte(route), body...)), max(len(route)+len(body), minStored)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.seen[hash] && s.size+size <= MaxStored {
		s.seen[hash] = true
		s.size += size
	}
	return s.seen[hash]
}

// replaceSchema returns a JSON object with another text in its field "schema". Other bodies stay as they are.
func replaceSchema(body []byte, replace func(sr.Schema) string) []byte {
	var fields map[string]json.RawMessage
	var stored sr.Schema
	if json.Unmarshal(body, &fields) != nil || json.Unmarshal(body, &stored) != nil || stored.Schema == "" {
		return body
	}
	fields["schema"], _ = json.Marshal(replace(stored))
	body, _ = json.Marshal(fields)
	return body
}

func writeFull(w http.ResponseWriter) {
	writeError(w, http.StatusInsufficientStorage, fmt.Sprintf("the registry is full: it takes %d MiB of schemas", MaxStored>>20))
}

func writeError(w http.ResponseWriter, status int, message string) {
	writeJSON(w, status, map[string]any{"error_code": status, "message": message})
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}
