package web

import (
	"fmt"
	"net/http"

	"github.com/fencepostmq/fencepost/internal/fault"
)

// An Error is the body of every response with a status of 400 or higher.
type Error struct {
	Status     int    `json:"-"`
	Message    string `json:"error"`                // what is wrong
	Want       string `json:"want,omitempty"`       // what would be right
	Suggestion string `json:"suggestion,omitempty"` // what the client probably meant
	Text       string `json:"text"`                 // all of this, as the command prints it

	// Syntax has the position of the error in a fault rule.
	Syntax *fault.SyntaxError `json:"syntax,omitempty"`
}

func badRequest(message, want, suggestion string) *Error {
	return &Error{Status: http.StatusBadRequest, Message: message, Want: want, Suggestion: suggestion}
}

func (e *Error) Error() string {
	if e.Syntax != nil {
		return e.Syntax.Error()
	}
	text := e.Message
	if e.Want != "" {
		text += ": want " + e.Want
	}
	if e.Suggestion != "" {
		text += fmt.Sprintf("; did you mean %q?", e.Suggestion)
	}
	return text
}

func (e *Error) write(w http.ResponseWriter) {
	if e.Status == http.StatusServiceUnavailable {
		w.Header().Set("Connection", "close") // there are too many connections
	}
	e.Text = e.Error()
	writeJSON(w, e.Status, e) // the client closed the connection
}
