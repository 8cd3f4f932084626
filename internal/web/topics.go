package web

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A Topic is a topic in the response of GET /topics.
type Topic struct {
	Name       string `json:"topic"`
	Partitions int    `json:"partitions"`
	Records    int64  `json:"records"` // of a real cluster: the offsets in use, also those of transaction markers
}

// A TopicAdmin creates and deletes topics.
type TopicAdmin interface {
	// CreateTopic takes NAME[:PARTITIONS[:key=value,...]].
	CreateTopic(spec string) error
	DeleteTopic(ctx context.Context, name string) error
}

func (s *Server) listTopics(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, s.o.Topics())
}

func (s *Server) createTopic(w http.ResponseWriter, r *http.Request) error {
	body, err := readText(w, r)
	if err != nil {
		return err
	}
	spec := strings.TrimSpace(body)
	name, _, _ := strings.Cut(spec, ":")
	if name == "" || strings.HasPrefix(name, "{") {
		return badRequest("invalid topic", "the text NAME[:PARTITIONS[:key=value,...]], such as orders:3", "")
	}
	if s.o.HasTopic(name) {
		return &Error{Status: http.StatusConflict, Message: fmt.Sprintf("the topic %q exists already", name)}
	}
	if err := s.o.TopicAdmin.CreateTopic(spec); err != nil {
		return badRequest(err.Error(), "", "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) deleteTopic(w http.ResponseWriter, r *http.Request) error {
	return s.changeTopic(w, r, func(topic string) error { return s.o.TopicAdmin.DeleteTopic(r.Context(), topic) })
}

// changeTopic calls change with the topic in the path of a request.
func (s *Server) changeTopic(w http.ResponseWriter, r *http.Request, change func(topic string) error) error {
	name := r.PathValue("topic")
	if !s.o.HasTopic(name) {
		return &Error{Status: http.StatusNotFound, Message: fmt.Sprintf("there is no topic %q", name), Suggestion: text.Suggest(name, s.topicNames())}
	}
	if err := change(name); err != nil {
		return &Error{Status: http.StatusConflict, Message: err.Error()}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) topicNames() (names []string) {
	for _, t := range s.o.Topics() {
		names = append(names, t.Name)
	}
	return names
}
