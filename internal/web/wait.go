package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// DefaultWaitTimeout is how long the requests under /wait wait.
const DefaultWaitTimeout = 30 * time.Second

func (s *Server) waitAssigned(w http.ResponseWriter, r *http.Request) error {
	query, members := r.URL.Query(), 1
	if query.Has("members") {
		var err error
		if members, err = parseCount(r, "members", 1); err != nil {
			return err
		}
	}
	return s.wait(w, r, func(ctx context.Context) error { return s.o.Clients.WaitAssigned(ctx, query.Get("group"), members) }, "group")
}

func (s *Server) waitConsumed(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	return s.wait(w, r, func(ctx context.Context) error {
		return s.o.Clients.WaitConsumed(ctx, query.Get("group"), query.Get("topic"))
	}, "group", "topic")
}

func (s *Server) waitRecords(w http.ResponseWriter, r *http.Request) error {
	count, err := parseCount(r, "count", 0)
	if err != nil {
		return err
	}
	return s.wait(w, r, func(ctx context.Context) error {
		return s.o.Clients.WaitRecords(ctx, r.URL.Query().Get("topic"), count)
	}, "topic")
}

func parseCount(r *http.Request, name string, least int) (int, error) {
	text := r.URL.Query().Get(name)
	n, err := strconv.Atoi(text)
	if err != nil || n < least {
		return 0, badRequest(fmt.Sprintf("invalid %s %q", name, text), fmt.Sprintf("a number from %d on", least), "")
	}
	return n, nil
}

// wait responds when until returns. Its context ends with the timeout of the request, or with the server.
func (s *Server) wait(w http.ResponseWriter, r *http.Request, until func(context.Context) error, required ...string) error {
	query := r.URL.Query()
	for _, name := range required {
		if query.Get(name) == "" {
			return badRequest("missing parameter "+name, name+"=NAME", "")
		}
	}
	timeout, err := parseDuration(query, "timeout")
	if err != nil {
		return err
	}
	if query.Get("timeout") == "" {
		timeout = DefaultWaitTimeout
	}
	extendDeadline(w, timeout)
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	if err := until(ctx); err != nil {
		return &Error{Status: http.StatusGatewayTimeout, Message: err.Error()}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
