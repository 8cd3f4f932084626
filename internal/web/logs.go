package web

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// Logs does at once what Kafka does to the log of a topic after some time.
type Logs interface {
	Compact(topic string) error
	ExpireRecords(topic string, after time.Duration) error
	ExpireProducers(topic string) error
}

func (s *Server) compact(w http.ResponseWriter, r *http.Request) error {
	return s.changeLog(w, r, s.o.Logs.Compact)
}

func (s *Server) expireProducers(w http.ResponseWriter, r *http.Request) error {
	return s.changeLog(w, r, s.o.Logs.ExpireProducers)
}

func (s *Server) expireRecords(w http.ResponseWriter, r *http.Request) error {
	after, err := parseDuration(r.URL.Query(), "after")
	if err != nil {
		return err
	}
	return s.changeLog(w, r, func(topic string) error { return s.o.Logs.ExpireRecords(topic, after) })
}

// changeLog calls change with the topic in the path of a request.
func (s *Server) changeLog(w http.ResponseWriter, r *http.Request, change func(topic string) error) error {
	name := r.PathValue("topic")
	if !slices.ContainsFunc(s.o.Topics(), func(t Topic) bool { return t.Name == name }) {
		return &Error{Status: http.StatusNotFound, Message: fmt.Sprintf("there is no topic %q", name)}
	}
	if err := change(name); err != nil {
		return &Error{Status: http.StatusConflict, Message: err.Error()}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
