package schema

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"

	"github.com/jhump/protoreflect/v2/protoprint"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
)

// ServeHTTP serves Confluent's REST API. srfake keeps the subjects, and treats a schema as text. This file adds what needs its meaning.
func (r *Registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	s := r.store
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxRequest))
	if err != nil {
		writeError(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("cannot read the request, which may have %d bytes: %v", maxRequest, err))
		return
	}
	if req.Method != http.MethodGet && !s.hasRoom(req.URL.Path, body) {
		writeError(w, http.StatusInsufficientStorage, fmt.Sprintf("the registry is full: it takes %d MiB of schemas", MaxStored>>20))
		return
	}
	req, body = req.Clone(req.Context()), replaceSchema(body, s.canonical)
	// Confluent's registry ignores a slash at the end, and at the beginning from a URL that ends with one.
	req.URL.Path, req.URL.RawPath = "/"+strings.Trim(req.URL.Path, "/"), "/"+strings.Trim(req.URL.EscapedPath(), "/")
	if req.URL.Path == "/" { // health checks ask for it
		writeJSON(w, http.StatusOK, struct{}{})
		return
	}
	response := s.do(req, body)
	if isRegistration, _ := path.Match("/subjects/*/versions", req.URL.RawPath); isRegistration && req.Method == http.MethodPost && response.Code == http.StatusOK {
		// srfake returns only the id. Clients that name a schema in a header need its GUID, which a lookup returns.
		req.URL.Path, req.URL.RawPath = strings.TrimSuffix(req.URL.Path, "/versions"), strings.TrimSuffix(req.URL.RawPath, "/versions")
		if found := s.do(req, body); found.Code == http.StatusOK {
			response = found
		}
	}
	s.respond(w, req, response)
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

// canonical returns the same text for schemas that mean the same, so that a client finds a schema which another has registered.
// A schema that cannot be parsed stays as it is, because the client's library may accept more than ours.
func (s *store) canonical(stored sr.Schema) string {
	switch stored.Type {
	case sr.TypeProtobuf:
		if file, err := s.compile(stored); err == nil {
			if printed, err := new(protoprint.Printer).PrintProtoToString(file.FileDescriptor); err == nil {
				return printed
			}
		}
	case sr.TypeAvro:
		if c, err := s.parse(stored); err == nil && len(stored.References) == 0 {
			c.types.qualify(c.root, "")
			if fingerprint, err := json.Marshal(c.root); err == nil {
				first, _ := s.spelling.LoadOrStore(sha256.Sum256(fingerprint), stored.Schema)
				return first.(string)
			}
		}
	}
	return stored.Schema
}

// serialized returns a Protobuf schema as its descriptor in base64, for clients that have no parser.
func (s *store) serialized(stored sr.Schema) string {
	if stored.Type != sr.TypeProtobuf {
		return stored.Schema
	}
	file, err := s.compile(stored)
	if err != nil {
		return stored.Schema
	}
	d := protodesc.ToFileDescriptorProto(file.FileDescriptor)
	d.Name = new("default")
	data, _ := proto.Marshal(d)
	return base64.StdEncoding.EncodeToString(data)
}

func writeError(w http.ResponseWriter, status int, message string) {
	writeJSON(w, status, map[string]any{"error_code": status, "message": message})
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}
