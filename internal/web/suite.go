package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	// maxTestName is the length in bytes at which the name of a test is rejected.
	maxTestName = 64 << 10
	// longestTurn is how long the beginning or end of a test may wait for others, besides its own wait.
	longestTurn = time.Minute
)

// A SuiteEnd is the response to POST /suite/end, and the body of POST /suite/parts.
type SuiteEnd struct {
	Result   verdict.Result `json:"result"`
	OK       bool           `json:"ok"`
	ExitCode int            `json:"exit_code"`
	Text     string         `json:"text"`
	Part     *suite.Part    `json:"part"`
}

// parseTest reads the parameters name and label.
func parseTest(values url.Values) (name string, isLabel bool, err error) {
	name = values.Get("name")
	isLabel, err = parseBool(values, "label")
	switch {
	case err != nil:
	case len(name) >= maxTestName:
		err = badRequest("the name of the test is too long", fmt.Sprintf("less than %d bytes", maxTestName), "")
	case isLabel && name == "":
		err = badRequest("a label has no name", "name=TEST", "")
	}
	return name, isLabel, err
}

// parseQuestion reads the parameters wait and language, and lets the response take that long.
func parseQuestion(w http.ResponseWriter, values url.Values) (q suite.Question, err error) {
	if q.Wait, err = parseDuration(values, "wait"); err != nil {
		return q, err
	}
	extendDeadline(w, q.Wait+longestTurn)
	q.Spell, err = parseLanguage(values)
	return q, err
}

// respondDone responds to a request that has no result.
func respondDone(w http.ResponseWriter, err error) error {
	if err != nil {
		return badRequest(err.Error(), "", "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// beginTest begins a test of a suite whose tests share their records.
func (s *Server) beginTest(w http.ResponseWriter, r *http.Request) error {
	name, isLabel, err := parseTest(r.URL.Query())
	if err != nil {
		return err
	}
	isAlone, err := parseBool(r.URL.Query(), "alone")
	if err != nil {
		return err
	}
	scenario, err := readBody(w, r)
	if err != nil {
		return err
	}
	if isLabel {
		return respondDone(w, s.o.Suite.Label(name))
	}
	test, err := s.o.ReadTest(scenario)
	if err == nil {
		test.Name, test.IsAlone = name, isAlone
		extendDeadline(w, longestTurn)
		err = s.o.Suite.Begin(r.Context(), test)
	}
	return respondDone(w, err)
}

// endTest ends a test. It returns the verdict on one that has a name.
func (s *Server) endTest(w http.ResponseWriter, r *http.Request) error {
	name, isLabel, err := parseTest(r.URL.Query())
	if err != nil {
		return err
	}
	hasFailed, err := parseBool(r.URL.Query(), "failed")
	if err != nil {
		return err
	}
	q, err := parseQuestion(w, r.URL.Query())
	switch {
	case err != nil:
		return err
	case isLabel:
		return respondDone(w, s.o.Suite.Unlabel(name))
	case name == "":
		return respondDone(w, s.o.Suite.Leave())
	case hasFailed:
		q.Wait = 0
	}
	o, err := s.o.Suite.EndTest(r.Context(), name, q)
	if err != nil {
		return badRequest(err.Error(), "", "")
	}
	return writeJSON(w, http.StatusOK, NewVerdict(o.Report, o.Conclusion))
}

// parseExtent reads the parameter partial.
func parseExtent(values url.Values) (suite.Extent, error) {
	if values.Get("partial") == "maybe" {
		return suite.MaybePartial, nil
	}
	isPartial, err := parseBool(values, "partial")
	if isPartial {
		return suite.Partial, err
	}
	return suite.Whole, err
}

func (s *Server) endSuite(w http.ResponseWriter, r *http.Request) error {
	extent, err := parseExtent(r.URL.Query())
	if err != nil {
		return err
	}
	q, err := parseQuestion(w, r.URL.Query())
	if err != nil {
		return err
	}
	e, err := s.o.Suite.EndSuite(r.Context(), q, extent)
	if err != nil {
		return err
	}
	var lines strings.Builder
	for _, remark := range slices.Concat(e.Damage, e.Untested) {
		fmt.Fprintf(&lines, "fencepost: %s\n", remark)
	}
	fmt.Fprintf(&lines, "fencepost: %s\n", e.Summary)
	return writeJSON(w, http.StatusOK, SuiteEnd{Result: e.Result, OK: e.Result == verdict.ResultPassed, ExitCode: e.ExitCode(), Text: lines.String(), Part: &e.Part})
}

func (s *Server) ownPart(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, map[string]suite.Part{"part": s.o.Suite.PartSoFar()})
}

func (s *Server) includePart(w http.ResponseWriter, r *http.Request) error {
	const want = "the response to POST /suite/end"
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	var other SuiteEnd
	if err := json.Unmarshal(body, &other); err != nil {
		return badRequest("invalid JSON: "+err.Error(), want, "")
	}
	if other.Part == nil {
		return badRequest(`missing field "part"`, want, "")
	}
	s.o.Suite.Include(*other.Part)
	return respondDone(w, nil)
}

func (s *Server) warnings(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, append([]string{}, s.o.Suite.Warnings()...))
}
