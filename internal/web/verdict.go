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

	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Verdict is a verdict as JSON. If all clients have ended, it also reports the fault rules that never
// fired, and that nothing was produced.
type Verdict struct {
	verdict.Report
	Result  verdict.Result `json:"result"`
	OK      bool           `json:"ok"` // the result is passed
	Unfired []Rule         `json:"unfired"`
	Text    string         `json:"text"` // all of it, for people

	Warnings []string `json:"warnings,omitempty"` // about a test that has passed

	Needs verdict.Needs `json:"needs,omitzero"` // only if the result is undecided
}

// NewVerdict returns the verdict. Its text ends with the result.
func NewVerdict(r verdict.Report, c suite.Conclusion) Verdict {
	v := Verdict{Report: r, Result: c.Result, OK: c.Result == verdict.ResultPassed, Unfired: []Rule{}, Warnings: c.Warnings, Text: verdict.Text(r, c.Result)}
	if c.Result == verdict.ResultUndecided {
		v.Needs = verdict.NeedsOf(r)
	}
	for _, st := range c.Unfired {
		v.Unfired = append(v.Unfired, ruleOf(st))
		v.Text += st.Report() + "\n"
	}
	v.Text += c.Details + c.Result.Word()
	if c.Why != "" {
		v.Text += ": " + c.Why
	}
	v.Text += "\n"
	return v
}

// verdict returns the verdict on all topics or on some, as JSON or as text.
func (s *Server) verdict(w http.ResponseWriter, r *http.Request) error {
	q, err := parseQuery(r.URL.Query())
	if err != nil {
		return err
	}
	shown, err := parseFindings(r.URL.Query(), verdict.MaxFindings)
	if err != nil {
		return err
	}
	isTest, err := parseBool(r.URL.Query(), "test")
	if err != nil {
		return err
	}
	spell, err := parseLanguage(r.URL.Query())
	if err != nil {
		return err
	}
	extendDeadline(w, q.Wait)
	o, err := s.judge(r.Context(), q, isTest)
	if err != nil {
		return err
	}
	v := NewVerdict(spell(o.Report), o.Conclusion)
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

// parseFindings returns the parameter findings, which is how many of each topic are listed.
func parseFindings(values url.Values, byDefault int) (int, error) {
	text := values.Get("findings")
	if text == "" {
		return byDefault, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return 0, badRequest(fmt.Sprintf("invalid findings %q", text), "a number from 0 on", "")
	}
	return n, nil
}

// finish waits for the last requests of clients that have ended, unless the query waits by itself.
func (s *Server) finish(ctx context.Context, q verdict.Query) {
	if q.Final && q.Wait == 0 && s.o.Finish != nil {
		s.o.Finish(ctx)
	}
}

// extendDeadline lets the response take longer by the time that the request waits.
func extendDeadline(w http.ResponseWriter, wait time.Duration) {
	if wait > 0 {
		http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wait + writeTimeout)) // test servers do not support it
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

// judge returns an error for a topic without batches, because otherwise a misspelled topic would
// be reported as exactly once.
func (s *Server) judge(ctx context.Context, q verdict.Query, isTest bool) (o suite.Outcome, err error) {
	s.finish(ctx, q)
	if isTest {
		o, err = s.o.Suite.Judge(ctx, q)
	} else {
		o.Report, err = s.o.Journal.Verdict(ctx, q)
		o.Conclusion = s.conclude(&o.Report, q.Final)
	}
	if err != nil {
		return o, err
	}
	for _, name := range q.Topics {
		if !slices.ContainsFunc(o.Report.Topics, func(t verdict.Topic) bool { return t.Name == name }) {
			return o, unknownTopic(name, s.o.Journal.Topics())
		}
	}
	return o, nil
}

// conclude returns the conclusion from a report on the whole run.
func (s *Server) conclude(r *verdict.Report, isFinal bool) suite.Conclusion {
	if !isFinal {
		return suite.ConcludeSoFar(*r)
	}
	c := suite.ConcludeFinal(*r, s.o.Faults.Unfired())
	s.o.Suite.ConcludeWhole(&c, r)
	return c
}

// parseLanguage returns the function that words a report for the parameter language.
func parseLanguage(values url.Values) (func(verdict.Report) verdict.Report, error) {
	language := values.Get("language")
	if language == "" {
		return func(r verdict.Report) verdict.Report { return r }, nil
	}
	if !slices.Contains(verdict.Languages(), language) {
		return nil, badRequest(fmt.Sprintf("invalid language %q", language), "one of "+shortList(verdict.Languages()), "")
	}
	return func(r verdict.Report) verdict.Report { return verdict.InLanguage(r, language) }, nil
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
