package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web/overview"
)

// overviewFindings is how many findings of each topic an overview has by default. Each has a picture.
const overviewFindings = 10

// overview returns the verdict and the batches of one moment, as the page draws them.
func (s *Server) overview(w http.ResponseWriter, r *http.Request) error {
	q, parts, err := parseOverviewQuery(r.URL.Query())
	if err != nil {
		return err
	}
	extendDeadline(w, q.Wait)
	s.finish(r.Context(), q)
	in, err := s.o.Journal.Inspect(r.Context(), q)
	if err != nil {
		return err
	}
	c := s.conclude(&in.Report, q.Final)
	return writeJSON(w, http.StatusOK, overview.New(in, c.Result, failuresOf(c), parts))
}

// failuresOf returns the reasons for a failure that are not in the report.
func failuresOf(c suite.Conclusion) (all []string) {
	for _, st := range c.Unfired {
		all = append(all, st.Report())
	}
	if c.Details != "" {
		all = append(all, strings.TrimSpace(c.Details))
	}
	return all
}

func parseOverviewQuery(values url.Values) (q verdict.Query, parts overview.Query, err error) {
	parts.Topic, parts.Feature = values.Get("topic"), values.Get("feature")
	if q.Wait, err = parseDuration(values, "wait"); err != nil {
		return q, parts, err
	}
	if q.Final, err = parseBool(values, "final"); err != nil {
		return q, parts, err
	}
	if parts.Notable, err = parseBool(values, "notable"); err != nil {
		return q, parts, err
	}
	if parts.Findings, err = parseFindings(values, overviewFindings); err != nil {
		return q, parts, err
	}
	if values.Has("until") {
		parts.Until, err = parseEventNumber("until", values.Get("until"))
	}
	return q, parts, err
}
