package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Redactor removes the secrets that the options have.
func (o *Options) Redactor() *text.Redactor { return o.Program.Redactor(o.Secrets...) }

// A redactedError has a text without passwords.
type redactedError struct {
	text  string
	cause error
}

func (e *redactedError) Error() string { return e.text }

func (e *redactedError) Unwrap() error { return e.cause }

// secrets also removes those that the requests and the tables have had so far.
func (s *session) secrets() *text.Redactor {
	o := s.options
	if s.spec == nil {
		return o.Redactor()
	}
	if s.spec.RequestFile != nil {
		o.Secrets = slices.Concat(o.Secrets, s.spec.RequestFile.KnownSecrets())
	}
	return o.Redactor().With(s.spec.FoundSecrets)
}

// redact returns a text of ours that is no part of a result without its secrets.
func (s *session) redact(message string) string {
	return s.secrets().Learn(message).RedactSentences(message)
}

func (s *session) redacted(err error) error {
	if err == nil {
		return nil
	}
	if hidden := s.redact(err.Error()); hidden != err.Error() {
		return &redactedError{hidden, err}
	}
	return err
}
