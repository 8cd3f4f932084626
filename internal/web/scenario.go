package web

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Values of the parameter when of POST /scenario. Without it the broker does not know whether a test runs.
const (
	BeforeTest = "before-test"
	AfterTest  = "after-test"
	AfterSuite = "after-suite"
	InSweep    = "in-sweep"
)

// A ScenarioStep has the parameters of POST /scenario. Each may be "".
type ScenarioStep struct {
	When  string
	Scope suite.Scope
}

// startScenario gives the next test a fresh state.
func (s *Server) startScenario(w http.ResponseWriter, r *http.Request) error {
	when, known := r.URL.Query().Get("when"), []string{BeforeTest, AfterTest, AfterSuite, InSweep}
	if r.URL.Query().Has("when") && !slices.Contains(known, when) {
		return badRequest(fmt.Sprintf("invalid when %q", when), "one of "+shortList(known), text.Suggest(when, known))
	}
	scope, scopes := r.URL.Query().Get("scope"), []string{string(suite.TestScope), string(suite.ClassScope), string(suite.WholeScope)}
	if r.URL.Query().Has("scope") && !slices.Contains(scopes, scope) {
		return badRequest(fmt.Sprintf("invalid scope %q", scope), "one of "+shortList(scopes), text.Suggest(scope, scopes))
	}
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	if len(body) > 0 && (when == AfterTest || when == AfterSuite) {
		return badRequest("unexpected body with when="+when, "none, because no test begins", "")
	}
	if err := s.o.OnScenario(r.Context(), ScenarioStep{When: when, Scope: suite.Scope(scope)}, body); err != nil {
		return badRequest(err.Error(), "", "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
