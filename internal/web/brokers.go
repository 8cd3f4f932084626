package web

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
)

func (s *Server) listBrokers(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, s.o.Cluster.Cluster())
}

// controlBroker returns a handler that stops or starts a broker.
func (s *Server) controlBroker(control func(c Cluster, id int) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		id, err := brokerID(r)
		if err != nil {
			return err
		}
		return s.clusterChanged(w, r, control(s.o.Cluster, id))
	}
}

func (s *Server) crashBroker(w http.ResponseWriter, r *http.Request) error {
	id, err := brokerID(r)
	if err != nil {
		return err
	}
	var c cluster.Crash
	for name, to := range map[string]*time.Duration{"detect": &c.Detect, "down": &c.Down} {
		if *to, err = parseDuration(r.URL.Query(), name); err != nil {
			return err
		}
	}
	return s.clusterChanged(w, r, s.o.Cluster.CrashBroker(id, c))
}

func brokerID(r *http.Request) (int, error) {
	id, err := strconv.Atoi(r.PathValue("id"))
	if err != nil {
		return 0, badRequest(fmt.Sprintf("invalid broker %q", r.PathValue("id")), "its id, such as 1", "")
	}
	return id, nil
}

// partitionOf returns the partition in the path of a request, such as orders-0.
func partitionOf(r *http.Request) (topic string, partition int32, err error) {
	name := r.PathValue("partition")
	dash := strings.LastIndexByte(name, '-')
	n, err := strconv.ParseInt(name[dash+1:], 10, 32)
	if err != nil || n < 0 || dash < 0 {
		return "", 0, badRequest(fmt.Sprintf("invalid partition %q", name), "TOPIC-NUMBER, such as orders-0", "")
	}
	return name[:dash], int32(n), nil
}

func (s *Server) moveLeader(w http.ResponseWriter, r *http.Request) error {
	topic, partition, err := partitionOf(r)
	if err != nil {
		return err
	}
	to, text := cluster.NextReplica, r.URL.Query().Get("to")
	if text != "" {
		if to, err = strconv.Atoi(text); err != nil || to < int(s.o.Cluster.Cluster().Brokers[0].ID) {
			return badRequest(fmt.Sprintf("invalid to %q", text), "the id of a broker", "")
		}
	}
	return s.clusterChanged(w, r, s.o.Cluster.MoveLeader(topic, int(partition), to))
}

// clusterChanged responds with the new state, or with the error that nothing has changed.
func (s *Server) clusterChanged(w http.ResponseWriter, r *http.Request, err error) error {
	if err != nil {
		return &Error{Status: http.StatusConflict, Message: err.Error()}
	}
	return s.listBrokers(w, r)
}
