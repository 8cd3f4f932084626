package sweep

import (
	"errors"
	"fmt"
	"slices"
)

// This file adds hints to the error of a sweep. It leaves out a hint that the sweep has already printed as a note.

// A shortError lacks a sentence that Options.Progress has got.
type shortError struct {
	error
	sentence string
}

func (e *shortError) Unwrap() error { return e.error }

// withRefusals puts the refusals before the error of a run without faults.
func (s *session) withRefusals(err error) error {
	if err == nil {
		return nil
	}
	for _, cause := range slices.Backward(s.spec.Policy.Causes()) {
		err = s.unlessNoticed(err, cause, fmt.Errorf("%s\n%w", cause, err))
	}
	return err
}

// unlessNoticed returns longer, which is err with a sentence, unless a note has had that sentence.
func (s *session) unlessNoticed(err error, sentence string, longer error) error {
	if _, isNoticed := s.noticed.Load(sentence); isNoticed {
		return &shortError{err, sentence}
	}
	return longer
}

// wholeText is for a reader who has not seen the notes, such as that of a JSON report.
func wholeText(err error) (text string) {
	for short, ok := errors.AsType[*shortError](err); ok; short, ok = errors.AsType[*shortError](short.error) {
		text += short.sentence + "\n"
	}
	return text + err.Error()
}
