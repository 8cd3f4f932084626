package web

import (
	"cmp"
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
	Result  verdict.Result `json:"result"`
	OK      bool           `json:"ok"` // the result is passed
	Unfired []Rule         `json:"unfired"`
	Text    string         `json:"text"` // all of it, for people

	Warnings []string `json:"warnings,omitempty"` // about a test that has passed

	Needs verdict.Needs `json:"needs,omitzero"` // only if the result is undecided
}

// A Conclusion is what a run comes to, by its report and by all else that is known of it.
type Conclusion struct {
	Result  verdict.Result
	Unfired []fault.Status // the rules that had to fire
	Details string         // lines that follow the report
	Why     string         // a clause that follows the result, or ""
}

// Conclude returns the conclusion from a report and the rules that never fired.
func Conclude(r verdict.Report, unfired []fault.Status) Conclusion {
	c := Conclusion{Result: r.State.Result(), Unfired: unfired}
	if len(unfired) > 0 {
		c.Result = verdict.ResultFailed
	}
	return c
}

// Fail makes the run fail, with a line that says why.
func (c *Conclusion) Fail(line string) {
	c.Result, c.Details, c.Why = verdict.ResultFailed, c.Details+line+"\n", ""
}

// NewVerdict returns the verdict. Its text ends with the result.
func NewVerdict(r verdict.Report, c Conclusion) Verdict {
	v := Verdict{Report: r, Result: c.Result, OK: c.Result == verdict.ResultPassed, Unfired: []Rule{}, Text: verdict.Text(r, c.Result)}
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

// concludeSoFar returns the conclusion while clients may run.
func concludeSoFar(r verdict.Report) Conclusion {
	c := Conclude(r, nil)
	if slices.ContainsFunc(r.Topics, func(t verdict.Topic) bool { return t.Pending > 0 }) && r.State == verdict.Pending {
		c.Why = "ask again with --wait 70s, or with --final if all clients have ended"
	}
	return c
}

// concludeFinal returns the conclusion after all clients have ended. The run fails if nothing is stored,
// unless the number of records was expected.
func concludeFinal(r verdict.Report, unfired []fault.Status) Conclusion {
	c := Conclude(r, unfired)
	switch {
	case verdict.OnlyConsumed(&r):
	case len(r.Topics) == 0 && len(r.Ignored) > 0:
		c.Fail(verdict.AllIgnored)
	case lacksRecords(&r):
		c.Fail(cmp.Or(verdict.Denial(&r), "do the clients use this broker?"))
	case r.Suite != nil: // a test may abort all its transactions on purpose
	case c.Result == verdict.ResultPassed && !r.Stored():
		c.Fail(verdict.NothingStored)
	}
	return c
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
	shown, err := parseFindings(r.URL.Query(), verdict.MaxFindings)
	if err != nil {
		return err
	}
	isTest, err := parseBool(r.URL.Query(), "test")
	if err != nil {
		return err
	}
	language := r.URL.Query().Get("language")
	if language != "" && !slices.Contains(verdict.Languages(), language) {
		return badRequest(fmt.Sprintf("invalid language %q", language), "one of "+shortList(verdict.Languages()), "")
	}
	if isTest && s.o.Suite != nil {
		q = verdict.WithSharing(q, s.o.Suite.Sharing())
	}
	isIdle := isTest && s.o.Suite != nil && s.isIdleTest()
	if isIdle {
		q.Wait, q.Final = 0, false
	}
	extendDeadline(w, q.Wait)
	report, err := s.computeVerdict(r.Context(), q)
	if err != nil {
		return err
	}
	if language != "" {
		report = verdict.InLanguage(report, language)
	}
	var v Verdict
	switch {
	case isIdle:
		v = NewVerdict(report, Conclusion{Result: verdict.ResultPassed})
	case !q.Final:
		v = NewVerdict(report, concludeSoFar(report))
	case isTest && s.o.Suite != nil:
		v = s.testVerdict(report, q.Strict)
	default:
		c := concludeFinal(report, s.o.Faults.Unfired())
		c.EndSuite(&report)
		v = NewVerdict(report, c)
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

// computeVerdict returns an error for a topic without batches, because otherwise a misspelled topic would
// be reported as exactly once.
func (s *Server) computeVerdict(ctx context.Context, q verdict.Query) (verdict.Report, error) {
	s.finish(ctx, q)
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
