package web

import (
	"net/http"

	"github.com/fencepostmq/fencepost/internal/admin"
	"go.uber.org/zap"
)

// A Group is a consumer group.
type Group = admin.Group

// A GroupPartition is how far a group has come in a partition.
type GroupPartition = admin.GroupPartition

func (s *Server) listGroups(w http.ResponseWriter, r *http.Request) error {
	all, err := s.o.Groups(r.Context())
	if err != nil {
		return &Error{Status: http.StatusInternalServerError, Message: "the groups cannot be listed: " + err.Error()}
	}
	return writeJSON(w, http.StatusOK, append([]Group{}, all...))
}

func (s *Server) rebalance(w http.ResponseWriter, r *http.Request) error {
	group := r.URL.Query().Get("group")
	if err := s.o.Rebalance(group); err != nil {
		return &Error{Status: http.StatusNotFound, Message: err.Error(), Want: "/rebalance?group=NAME"}
	}
	s.o.Log.Info("consumer group rebalances", zap.String("group", group))
	w.WriteHeader(http.StatusNoContent)
	return nil
}
