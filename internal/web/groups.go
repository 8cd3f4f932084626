package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"go.uber.org/zap"
)

// A Group is a consumer group.
type Group = admin.Group

// A GroupPartition is how far a group has come in a partition.
type GroupPartition = admin.GroupPartition

// Clients shows what the clients of a cluster have done, and ends what they have left behind.
type Clients interface {
	RemoveMembers(ctx context.Context, group string, members ...string) error
	Positions() []admin.Position
	Transactions(context.Context) ([]admin.Transaction, error)
	AbortTransaction(ctx context.Context, transactionalID string) error
	WaitAssigned(ctx context.Context, group string, members int) error
	WaitConsumed(ctx context.Context, group, topic string) error
	WaitRecords(ctx context.Context, topic string, n int) error
}

func (s *Server) listGroups(w http.ResponseWriter, r *http.Request) error {
	all, err := s.o.Groups(r.Context())
	if err != nil {
		return adminError("the groups cannot be listed", err)
	}
	isRunning := func(b cluster.Broker) bool { return b.Running }
	if len(all) == 0 && !slices.ContainsFunc(s.o.Cluster.Cluster().Brokers, isRunning) { // each broker lists the groups that it coordinates
		return &Error{Status: http.StatusConflict, Message: "the groups cannot be listed: no broker is running"}
	}
	return writeJSON(w, http.StatusOK, append([]Group{}, all...))
}

func (s *Server) deleteGroup(w http.ResponseWriter, r *http.Request) error {
	group := r.PathValue("group")
	err := s.o.DeleteGroup(r.Context(), group)
	if errors.Is(err, admin.ErrNotFound) {
		return &Error{Status: http.StatusNotFound, Message: err.Error()}
	}
	if err != nil {
		return &Error{Status: http.StatusConflict, Message: err.Error()}
	}
	s.o.Log.Info("group deleted", zap.String("group", group))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) removeMembers(w http.ResponseWriter, r *http.Request) error {
	group, members := r.PathValue("group"), r.URL.Query()["member"]
	if err := s.o.Clients.RemoveMembers(r.Context(), group, members...); err != nil {
		return adminError("the members cannot be removed", err)
	}
	s.o.Log.Info("members removed", zap.String("group", group), zap.String("members", cmp.Or(strings.Join(members, ","), "all but static ones")))
	w.WriteHeader(http.StatusNoContent)
	return nil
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

func (s *Server) listPositions(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, append([]admin.Position{}, s.o.Clients.Positions()...))
}

func (s *Server) listTransactions(w http.ResponseWriter, r *http.Request) error {
	all, err := s.o.Clients.Transactions(r.Context())
	if err != nil {
		return adminError("the transactions cannot be listed", err)
	}
	return writeJSON(w, http.StatusOK, append([]admin.Transaction{}, all...))
}

func (s *Server) abortTransaction(w http.ResponseWriter, r *http.Request) error {
	id, asked := r.PathValue("id"), time.Now()
	if err := s.o.Clients.AbortTransaction(r.Context(), id); err != nil {
		return adminError("the transaction cannot be aborted", err)
	}
	s.o.Journal.AbortedByHand(id, asked)
	s.o.Log.Info("transaction aborted", zap.String("transactional_id", id))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func adminError(what string, err error) *Error {
	if errors.Is(err, admin.ErrNotFound) {
		return &Error{Status: http.StatusNotFound, Message: err.Error()}
	}
	return &Error{Status: http.StatusInternalServerError, Message: what + ": " + err.Error()}
}
