package web

import (
	"net/http"
	"time"
)

// Logs does at once what Kafka does to the log of a topic after some time.
type Logs interface {
	Compact(topic string) error
	ExpireRecords(topic string, after time.Duration) error
	ExpireProducers(topic string) error
}

func (s *Server) compact(w http.ResponseWriter, r *http.Request) error {
	return s.changeTopic(w, r, s.o.Logs.Compact)
}

func (s *Server) expireProducers(w http.ResponseWriter, r *http.Request) error {
	return s.changeTopic(w, r, s.o.Logs.ExpireProducers)
}

func (s *Server) expireRecords(w http.ResponseWriter, r *http.Request) error {
	after, err := parseDuration(r.URL.Query(), "after")
	if err != nil {
		return err
	}
	return s.changeTopic(w, r, func(topic string) error { return s.o.Logs.ExpireRecords(topic, after) })
}
