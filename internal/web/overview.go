package web

import (
	"net/http"
	"net/url"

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
	return writeJSON(w, http.StatusOK, overview.New(in, s.runOf(&in.Report, q.Final), parts))
}

// runOf returns what is known of the run besides its report.
func (s *Server) runOf(r *verdict.Report, isFinal bool) *overview.Run {
	o := s.o.Suite.Outlook(r)
	run := &overview.Run{
		Result: s.conclude(r, isFinal).Result, IsFinal: isFinal, Untested: o.Untested,
		DropsAcks: o.DropsAcks, IsInForce: o.IsInForce, Summary: o.Summary,
	}
	for _, status := range o.Unfired {
		run.Failures = append(run.Failures, status.Report())
	}
	if o.Failure != "" && (isFinal || r.State.Passed()) { // else the records may be on their way
		run.Failures = append(run.Failures, o.Failure)
	}
	for _, remark := range o.Damage {
		run.Earlier = append(run.Earlier, overview.Damage(remark))
	}
	return run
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
