package web

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/fault"
	"go.uber.org/zap"
)

// A Rule is a fault rule with its counters.
type Rule struct {
	Text        string `json:"rule"` // the rule in its canonical form
	Description string `json:"description"`
	Name        string `json:"name,omitempty"`
	Observer    bool   `json:"observer,omitempty"` // it only counts requests, and is no fault
	Shared      bool   `json:"shared,omitempty"`   // it is a rule of the suite; only in GET /faults
	Seen        int    `json:"seen"`               // requests of its API
	Matched     int    `json:"matched"`            // of Seen, the requests that the rule matches
	Fired       int    `json:"fired"`
	NoEffect    int    `json:"no_effect"` // times that it should have fired, but there was no response to change
	Held        int    `json:"held"`      // requests and responses that wait until the rule is released

	NearMiss string `json:"near_miss,omitempty"` // why it has not fired yet
	Closest  string `json:"closest,omitempty"`   // what the user probably meant, such as topic=orders
}

func ruleOf(s fault.Status) Rule {
	return Rule{
		Text: s.Rule.String(), Description: s.Rule.Describe(), Name: s.Rule.Name, Observer: s.Rule.IsObserver(),
		Seen: s.Seen, Matched: s.Matched, Fired: s.Fired, NoEffect: s.NoEffect, Held: s.Held,
		NearMiss: s.NearMiss, Closest: s.Closest,
	}
}

func (s *Server) listFaults(w http.ResponseWriter, _ *http.Request) error {
	rules, own := []Rule{}, map[string]int{}
	for _, st := range s.o.Faults.OwnStatus() {
		own[st.Rule.String()]++
	}
	for _, st := range s.o.Faults.Status() {
		r := ruleOf(st)
		r.Shared = !r.Observer && own[r.Text] == 0 // of equal rules, that of the suite is the last
		own[r.Text]--
		rules = append(rules, r)
	}
	return writeJSON(w, http.StatusOK, rules)
}

func (s *Server) addFault(w http.ResponseWriter, r *http.Request) error {
	text, err := readRule(w, r)
	if err != nil {
		return err
	}
	isBeside, err := parseBool(r.URL.Query(), "beside")
	if err != nil {
		return err
	}
	rule, err := fault.Parse(text)
	if err == nil {
		rule, err = s.o.Suite.AddRule(rule, isBeside)
	}
	if err != nil {
		return faultError(err)
	}
	s.o.Log.Info("fault rule added", zap.Stringer("rule", rule))
	w.Header().Set("Location", "/faults/"+url.PathEscape(ruleID(rule)))
	return writeJSON(w, http.StatusCreated, ruleOf(fault.Status{Rule: rule}))
}

// ruleID returns the name or the text of a rule, for DELETE /faults/{name}.
func ruleID(r fault.Rule) string {
	if r.Name != "" {
		return r.Name
	}
	return r.String()
}

func (s *Server) clearFaults(w http.ResponseWriter, _ *http.Request) error {
	s.o.Faults.Clear()
	s.o.Log.Info("all fault rules removed")
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// getFault returns a rule. With the parameter fired, it first waits until the rule has fired so often.
func (s *Server) getFault(w http.ResponseWriter, r *http.Request) error {
	name, query := r.PathValue("name"), r.URL.Query()
	wait, err := parseDuration(query, "wait")
	if err != nil {
		return err
	}
	if text := query.Get("fired"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return badRequest(fmt.Sprintf("invalid fired %q", text), "a number from 1 on", "")
		}
		extendDeadline(w, wait)
		ctx, cancel := context.WithTimeout(r.Context(), wait)
		defer cancel()
		defer context.AfterFunc(s.ctx, cancel)()
		if err := s.o.Faults.WaitFired(ctx, name, n); err != nil {
			return faultError(err)
		}
	}
	st, err := s.o.Faults.Lookup(name)
	if err != nil {
		return faultError(err)
	}
	return writeJSON(w, http.StatusOK, ruleOf(st))
}

func (s *Server) releaseFault(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	if err := s.o.Faults.Release(name); err != nil {
		return faultError(err)
	}
	s.o.Log.Info("fault rule released", zap.String("rule", name))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) removeFault(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	if err := s.o.Faults.Remove(name); err != nil {
		return faultError(err)
	}
	s.o.Log.Info("fault rule removed", zap.String("rule", name))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// faultError converts an error of package fault.
func faultError(err error) *Error {
	var syntax *fault.SyntaxError
	switch {
	case errors.As(err, &syntax):
		return &Error{Status: http.StatusBadRequest, Message: syntax.Problem, Want: syntax.Want, Suggestion: syntax.Suggestion, Syntax: syntax}
	case errors.Is(err, fault.ErrNameTaken):
		return &Error{Status: http.StatusConflict, Message: err.Error(), Want: "another name, or none"}
	case errors.Is(err, fault.ErrFull):
		return &Error{Status: http.StatusConflict, Message: err.Error(), Want: "DELETE /faults first"}
	case errors.Is(err, fault.ErrNothingHeld):
		return &Error{Status: http.StatusConflict, Message: err.Error(), Want: "GET /faults/NAME?fired=1&wait=30s first"}
	case errors.Is(err, fault.ErrNotFired):
		return &Error{Status: http.StatusGatewayTimeout, Message: err.Error()}
	case errors.Is(err, fault.ErrNoSuchRule):
		return &Error{Status: http.StatusNotFound, Message: err.Error(), Want: "the name or the text of a rule that GET /faults lists"}
	}
	return &Error{Status: http.StatusConflict, Message: err.Error()} // ErrNeverFires, or this cluster cannot move leaders
}

// readRule returns the fault rule in the body of a request. The body is the rule, or {"rule": "..."}.
func readRule(w http.ResponseWriter, r *http.Request) (string, error) {
	body, err := readText(w, r)
	if err != nil || !strings.HasPrefix(strings.TrimSpace(body), "{") {
		return body, err
	}
	return ruleText([]byte(body))
}

// newRule is the body of POST /faults in JSON.
type newRule struct {
	Text *string `json:"rule"`
}

// ruleText returns the text of the rule in {"rule": "..."}.
func ruleText(body []byte) (string, error) {
	var rule newRule
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(&rule)
	if _, more := d.Token(); err == nil && more != io.EOF {
		err = errors.New("there is text after the object")
	}
	if err == nil && rule.Text == nil {
		err = errors.New(`missing field "rule"`)
	}
	if err != nil {
		return "", badRequest("invalid JSON: "+err.Error(), `{"rule": "disconnect after produce attempt=1 times=all"}`, "")
	}
	return *rule.Text, nil
}
