package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Redactor removes the passwords that the options have.
func (o *Options) Redactor() *text.Redactor {
	specs, _ := o.dependencies() // Run reports the error
	secrets := slices.Clone(o.Secrets)
	for _, d := range specs {
		secrets = append(secrets, d.Secrets()...)
	}
	return text.NewRedactor(secrets...)
}

// A redactedError has a text without passwords.
type redactedError struct {
	text  string
	cause error
}

func (e *redactedError) Error() string { return e.text }

func (e *redactedError) Unwrap() error { return e.cause }

func (s *session) redacted(err error) error {
	if err == nil || s.redactor.Redact(err.Error()) == err.Error() {
		return err
	}
	return &redactedError{s.redactor.Redact(err.Error()), err}
}

// redact removes passwords from everything that comes from the user's commands.
func (r *Result) redact(secrets *text.Redactor) {
	r.Command = slices.Clone(r.Command)
	texts := []*string{&r.Error}
	for i := range r.Command {
		texts = append(texts, &r.Command[i])
	}
	for i := range r.Notes {
		texts = append(texts, &r.Notes[i].Text)
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		texts = append(texts, &c.Output, &c.FirstOutput)
		if c.Outcome == CouldNotRun || c.Outcome == NotReached { // their texts may have the output of a command
			texts = append(texts, &c.Report, &c.Note)
			for j := range c.Problems {
				texts = append(texts, &c.Problems[j].Text)
			}
		}
	}
	for _, s := range texts {
		*s = secrets.Redact(*s)
	}
}

// redact removes secrets from the texts of a single run.
func (r *SingleResult) redact(secrets *text.Redactor) {
	r.Note = secrets.Redact(r.Note)
}
