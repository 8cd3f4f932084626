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

// secrets also removes the tokens and cookies that the requests have had so far.
func (s *session) secrets() *text.Redactor {
	o := s.options
	if s.spec != nil && s.spec.RequestFile != nil {
		o.Secrets = slices.Concat(o.Secrets, s.spec.RequestFile.KnownSecrets())
	}
	return o.Redactor()
}

func (s *session) redacted(err error) error {
	if err == nil {
		return nil
	}
	if hidden := s.secrets().Learn(err.Error()).Redact(err.Error()); hidden != err.Error() {
		return &redactedError{hidden, err}
	}
	return err
}
