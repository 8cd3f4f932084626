package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Verdict is a verdict as JSON. If all clients have ended, it also reports the fault rules that never
// fired, and that nothing was produced.
type Verdict struct {
	verdict.Report
	OK      bool   `json:"ok"`
	Unfired []Rule `json:"unfired"`
	Text    string `json:"text"` // all of it, for people

	Warnings []string `json:"warnings,omitempty"` // about a test that has passed
}

// NewVerdict returns the verdict with the rules that never fired.
func NewVerdict(r verdict.Report, unfired []fault.Status) Verdict {
	v := Verdict{Report: r, OK: r.State.Passed() && len(unfired) == 0, Unfired: []Rule{}, Text: r.String()}
	for _, st := range unfired {
		v.Unfired = append(v.Unfired, ruleOf(st))
		v.Text += st.Report() + "\n"
	}
	return v
}

// finalVerdict returns the verdict after all clients have ended. It is not OK if nothing is stored,
// unless the number of records was expected.
func finalVerdict(r verdict.Report, unfired []fault.Status) Verdict {
	v := NewVerdict(r, unfired)
	if verdict.OnlyConsumed(&r) {
		return v
	}
	if len(r.Topics) == 0 && len(r.Ignored) > 0 {
		v.OK = false
		v.Text += verdict.AllIgnored + "\n"
	} else if lacksRecords(&r) {
		v.OK = false
		v.Text += "do the clients use this broker?\n"
	} else if v.OK && !r.Stored() {
		v.OK = false
		v.Text += verdict.NothingStored + "\n"
	}
	return v
}

// lacksRecords reports whether no record was produced or consumed, and no number of records was expected.
func lacksRecords(r *verdict.Report) bool {
	if r.Produced() || verdict.OnlyConsumed(r) {
		return false
	}
	if len(r.Topics) == 0 {
		return len(r.Ignored) == 0
	}
	return !slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Expected != nil })
}

// verdict returns the verdict on all topics or on some, as JSON or as text.
func (s *Server) verdict(w http.ResponseWriter, r *http.Request) error {
	q, err := parseQuery(r.URL.Query())
	if err != nil {
		return err
	}
	shown := verdict.MaxFindings
	if text := r.URL.Query().Get("findings"); text != "" {
		if shown, err = strconv.Atoi(text); err != nil || shown < 0 {
			return badRequest(fmt.Sprintf("invalid findings %q", text), "a number from 0 on", "")
		}
	}
	isTest, err := parseBool(r.URL.Query(), "test")
	if err != nil {
		return err
	}
	extendDeadline(w, q.Wait)
	report, err := s.computeVerdict(r.Context(), q)
	if err != nil {
		return err
	}
	v := NewVerdict(report, nil)
	if q.Final && isTest && s.o.Suite != nil {
		v = s.testVerdict(report, q.Strict)
	} else if q.Final {
		v = finalVerdict(report, s.o.Faults.Unfired())
	}
	for i := range v.Topics {
		all := &v.Topics[i].Findings
		*all = (*all)[:min(len(*all), shown)]
	}
	if accepts(r, typeJSON) || !accepts(r, typeText) {
		return writeJSON(w, http.StatusOK, v)
	}
	w.Header().Set("Content-Type", typeText+"; charset=utf-8")
	_, err = io.WriteString(w, v.Text)
	return err
}

// extendDeadline lets the response take longer by the time that the request waits.
func extendDeadline(w http.ResponseWriter, wait time.Duration) {
	if wait > 0 {
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wait + writeTimeout)) //nolint:errcheck // test servers do not support it
	}
}

// parseQuery reads the parameters topic, wait, final, ordered, strict, expect, ignore and records.
func parseQuery(values url.Values) (q verdict.Query, err error) {
	q.Topics, q.Expect, q.Ignore = values["topic"], verdict.Promise(values.Get("expect")), values["ignore"]
	if err := q.Check(); err != nil {
		if invalid, ok := errors.AsType[*verdict.QueryError](err); ok {
			return q, badRequest(invalid.Message, invalid.Want, "")
		}
		return q, badRequest(err.Error(), "", "")
	}
	if q.Wait, err = parseDuration(values, "wait"); err != nil {
		return q, err
	}
	for name, to := range map[string]*bool{"final": &q.Final, "ordered": &q.Ordered, "strict": &q.Strict} {
		if *to, err = parseBool(values, name); err != nil {
			return q, err
		}
	}
	q.Records = make(map[string]uint64)
	for _, text := range values["records"] {
		topic, n, ok := verdict.ParseRecords(text)
		if !ok {
			return q, badRequest(fmt.Sprintf("invalid records %q", text), "TOPIC=N, such as orders=10", "")
		}
		q.Records[topic] = n
	}
	return q, nil
}

// computeVerdict returns an error for a topic without batches, because otherwise a misspelled topic would
// be reported as exactly once.
func (s *Server) computeVerdict(ctx context.Context, q verdict.Query) (verdict.Report, error) {
	if q.Final && q.Wait == 0 && s.o.Finish != nil {
		s.o.Finish(ctx)
	}
	v, err := s.o.Journal.Verdict(ctx, q)
	if err != nil {
		return v, err
	}
	for _, name := range q.Topics {
		if !slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Name == name }) {
			return v, unknownTopic(name, s.o.Journal.Topics())
		}
	}
	return v, nil
}

func unknownTopic(name string, known []string) *Error {
	want := "a topic with batches; there is none yet"
	if len(known) > 0 {
		want = "one of " + shortList(known)
	}
	return &Error{
		Status: http.StatusNotFound, Message: fmt.Sprintf("nothing was produced to topic %q", name),
		Want: want, Suggestion: text.Suggest(name, known),
	}
}

// shortList lists at most ten names.
func shortList(names []string) string {
	const shown = 10
	var quoted []string
	for _, name := range names[:min(shown, len(names))] {
		quoted = append(quoted, strconv.Quote(name))
	}
	return text.ListMore(quoted, len(names)-shown)
}
