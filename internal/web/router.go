package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A route is one method of one path. page/openapi.yaml describes all routes.
type route struct {
	method string
	path   string
	params []string // the query parameters that it has
	handle func(http.ResponseWriter, *http.Request) error
}

func (s *Server) routes() []route {
	return []route{
		{"GET", "/", nil, asset("index.html")},
		{"GET", "/page/{file}", nil, pageFile},
		{"GET", "/verdict", []string{"topic", "wait", "final", "test", "expect", "ignore", "ordered", "strict", "language", "records", "findings"}, s.verdict},
		{"GET", "/overview", []string{"wait", "final", "findings", "topic", "notable", "until", "feature"}, s.overview},
		{"GET", "/events", []string{"since", "follow", "limit", "topic", "client", "faults-only"}, s.events},
		{"GET", "/faults", nil, s.listFaults},
		{"POST", "/faults", []string{"beside"}, s.addFault},
		{"DELETE", "/faults", nil, s.clearFaults},
		{"GET", "/faults/{name}", []string{"fired", "wait"}, s.getFault},
		{"DELETE", "/faults/{name}", nil, s.removeFault},
		{"POST", "/faults/{name}/release", nil, s.releaseFault},
		{"POST", "/rebalance", []string{"group"}, s.rebalance},
		{"POST", "/users/{name}", nil, s.setUser},
		{"DELETE", "/users/{name}", nil, s.removeUser},
		{"GET", "/brokers", nil, s.listBrokers},
		{"POST", "/brokers/{id}/stop", nil, s.controlBroker(Cluster.StopBroker)},
		{"POST", "/brokers/{id}/start", nil, s.controlBroker(Cluster.StartBroker)},
		{"POST", "/brokers/{id}/crash", []string{"detect", "down"}, s.crashBroker},
		{"POST", "/leaders/{partition}", []string{"to"}, s.moveLeader},
		{"GET", "/groups", nil, s.listGroups},
		{"DELETE", "/groups/{group}", nil, s.deleteGroup},
		{"DELETE", "/groups/{group}/members", []string{"member"}, s.removeMembers},
		{"GET", "/positions", nil, s.listPositions},
		{"GET", "/transactions", nil, s.listTransactions},
		{"POST", "/transactions/{id}/abort", nil, s.abortTransaction},
		{"GET", "/wait/assigned", []string{"group", "members", "timeout"}, s.waitAssigned},
		{"GET", "/wait/consumed", []string{"group", "topic", "timeout"}, s.waitConsumed},
		{"GET", "/wait/records", []string{"topic", "count", "timeout"}, s.waitRecords},
		{"GET", "/producers/{partition}", nil, s.producers},
		{"POST", "/advertise", []string{"address"}, s.advertise},
		{"GET", "/topics", nil, s.listTopics},
		{"POST", "/topics", nil, s.createTopic},
		{"DELETE", "/topics/{topic}", nil, s.deleteTopic},
		{"GET", "/topics/{topic}/partitions", nil, s.listPartitions},
		{"GET", "/topics/{topic}/records", []string{"committed", "partition", "offset", "before", "limit", "contains", "decode", "event"}, s.recordPage},
		{"POST", "/topics/{topic}/compact", nil, s.compact},
		{"POST", "/topics/{topic}/expire-records", []string{"after"}, s.expireRecords},
		{"POST", "/topics/{topic}/expire-producers", nil, s.expireProducers},
		{"GET", "/records/{topic}", []string{"committed", "partition", "offset", "limit", "contains", "decode"}, s.records},
		{"POST", "/records/{topic}", nil, s.writeRecords},
		{"POST", "/scenario", []string{"when", "scope"}, s.startScenario},
		{"POST", "/tests", []string{"name", "label", "alone"}, s.beginTest},
		{"DELETE", "/tests", []string{"name", "label", "failed", "wait", "language"}, s.endTest},
		{"POST", "/suite/end", []string{"partial", "wait", "language"}, s.endSuite},
		{"GET", "/suite/parts", nil, s.ownPart},
		{"POST", "/suite/parts", nil, s.includePart},
		{"GET", "/warnings", nil, s.warnings},
		{"POST", "/reset", nil, s.reset},
		{"GET", "/metrics", nil, s.metrics.serve},
		{"GET", "/command", nil, s.command},
		{"GET", "/healthz", nil, s.healthz},
		{"GET", "/openapi.yaml", nil, asset("openapi.yaml")},
	}
}

// newRouter returns a handler for the routes. All errors are JSON, also those for an unknown path
// or method.
func newRouter(routes []route) http.Handler {
	mux := http.NewServeMux()
	var paths []string
	for _, r := range routes {
		pattern := r.method + " " + r.path
		if r.path == "/" {
			pattern += "{$}" // else it would match every path
		} else {
			paths = append(paths, r.path)
		}
		mux.HandleFunc(pattern, r.serve)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h, pattern := mux.Handler(r)
		if pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		h.ServeHTTP(headerWriter{w}, r) // sets the header Allow if the path has other methods
		if allowed := w.Header().Get("Allow"); allowed != "" {
			(&Error{
				Status: http.StatusMethodNotAllowed, Message: fmt.Sprintf("%s does not support %s", r.URL.Path, r.Method), Want: allowed,
			}).write(w)
			return
		}
		(&Error{
			Status: http.StatusNotFound, Message: fmt.Sprintf("there is nothing at %s", r.URL.Path),
			Want: "a path that /openapi.yaml lists", Suggestion: text.Suggest(r.URL.Path, paths),
		}).write(w)
	})
}

// A headerWriter passes on the headers and drops the status and the body, so that newRouter can write an Error instead.
type headerWriter struct{ http.ResponseWriter }

func (headerWriter) WriteHeader(int)             {}
func (headerWriter) Write(b []byte) (int, error) { return len(b), nil }

func (o *route) serve(w http.ResponseWriter, r *http.Request) {
	err := o.checkParams(r)
	if err == nil {
		err = o.handle(w, r)
	}
	var e *Error
	if errors.As(err, &e) {
		e.write(w)
	}
	// Any other error means that the client closed the connection.
}

// checkParams rejects unknown query parameters, because a misspelled one would have no effect.
func (o *route) checkParams(r *http.Request) error {
	for _, name := range slices.Sorted(maps.Keys(r.URL.Query())) {
		if slices.Contains(o.params, name) {
			continue
		}
		want := "no parameters"
		if len(o.params) > 0 {
			want = strings.Join(o.params, ", ")
		}
		return badRequest(fmt.Sprintf("unknown parameter %q", name), want, text.Suggest(name, o.params))
	}
	return nil
}

func writeJSON(w http.ResponseWriter, status int, v any) error {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false) // nosniff keeps browsers from reading JSON as HTML
	return e.Encode(v)
}
