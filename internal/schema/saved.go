package schema

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/saved"
	"github.com/twmb/franz-go/pkg/sr"
)

// A registry outlives a restart as the requests that have changed it, because srfake cannot export its state. The same requests give
// the same ids again, and RestoreRegistry checks that.

// A history saves the changes of a store.
type history struct {
	// mu is locked from a change until it is saved, and held for reading by other requests. So no client learns an id that a restart would undo.
	mu   sync.RWMutex
	save func(saved.Request)
	// repeatable has the requests that would change nothing now. Clients register their schemas at each start.
	repeatable map[saved.Request]bool
	size       int // of the saved requests
}

// RestoreRegistry returns the registry that some requests have made, and then registers the schemas of s. They may get other ids
// than Load gave them. save gets each further change.
func RestoreRegistry(s *Set, requests []saved.Request, save func(saved.Request)) (*Registry, error) {
	in := newStore()
	in.history = &history{save: func(saved.Request) {}, repeatable: map[saved.Request]bool{}}
	for _, r := range requests {
		if err := in.replay(r); err != nil {
			return nil, fmt.Errorf("this release cannot repeat %s %s in the schema registry (%w): start the release that wrote the folder", r.Method, r.Target, err)
		}
	}
	in.history.save = save
	s, err := s.register(in)
	if err != nil {
		return nil, fmt.Errorf("the saved schema registry rejects a schema (%w): start without --schema and --key-schema, and change that subject", err)
	}
	return &Registry{s, in}, nil
}

func (s *store) replay(r saved.Request) error {
	req, err := http.NewRequest(r.Method, string(r.Target), nil)
	if err != nil {
		return err
	}
	body := []byte(r.Body)
	replaceSchema(body, s.canonical) // the body is canonical already; this teaches the store its spelling
	response := s.do(req, body)
	if response.Code >= http.StatusBadRequest {
		return fmt.Errorf("status %d", response.Code)
	}
	if id := schemaID(req, response.Body.Bytes()); id != r.SchemaID {
		return fmt.Errorf("the schema gets the id %d, and had %d", id, r.SchemaID)
	}
	s.saveChange(r)
	return nil
}

// isRegistration reports whether a request adds a version to a subject. The path may begin with a context.
func isRegistration(req *http.Request) bool {
	parts := strings.Split(strings.Trim(req.URL.EscapedPath(), "/"), "/")
	for i, part := range parts {
		parts[i], _ = url.PathUnescape(part) // as the router does. EscapedPath is valid
	}
	if len(parts) > 2 && parts[0] == "contexts" {
		parts = parts[2:]
	}
	if req.Method != http.MethodPost || len(parts) != 3 {
		return false
	}
	return parts[0] == "subjects" && parts[2] == "versions"
}

// IsChange reports whether a request may change the registry. Other POST requests only look a schema up, or check it.
func IsChange(req *http.Request) bool {
	return req.Method == http.MethodPut || req.Method == http.MethodDelete || isRegistration(req)
}

// schemaID returns the id in the response to a registration, and 0 for other requests.
func schemaID(req *http.Request, response []byte) int {
	var r struct{ ID int }
	if isRegistration(req) {
		_ = json.Unmarshal(response, &r)
	}
	return r.ID
}

// lock must be held while a client's request is handled.
func (h *history) lock(req *http.Request) (unlock func()) {
	switch {
	case h == nil:
		return func() {}
	case IsChange(req):
		h.mu.Lock()
		return h.mu.Unlock
	}
	h.mu.RLock()
	return h.mu.RUnlock
}

// saveRequest must be called after srfake has accepted a request.
func (s *store) saveRequest(req *http.Request, body, response []byte) {
	if IsChange(req) {
		s.saveChange(saved.Request{Method: req.Method, Target: saved.Text(req.URL.RequestURI()), Body: saved.Text(body), SchemaID: schemaID(req, response)})
	}
}

// saveRegistration saves a registration that has come without a request.
func (s *store) saveRegistration(subject string, stored sr.Schema, id int) {
	body, _ := json.Marshal(stored)
	s.saveChange(saved.Request{Method: http.MethodPost, Target: saved.Text("/subjects/" + url.PathEscape(subject) + "/versions"), Body: saved.Text(body), SchemaID: id})
}

func (s *store) saveChange(r saved.Request) {
	h := s.history
	if h == nil || h.repeatable[r] {
		return
	}
	if r.Method != http.MethodPost {
		clear(h.repeatable) // for example, a registration after a deletion adds a version
	}
	if r.Method != http.MethodDelete { // a second deletion of "latest" removes another version
		h.repeatable[r] = true
	}
	h.size += max(len(r.Target)+len(r.Body), minStored)
	h.save(r)
}

// isFull reports whether the saved requests have reached MaxStored. Deletions do not free them.
func (h *history) isFull(req *http.Request) bool {
	return h != nil && IsChange(req) && h.size >= MaxStored
}
