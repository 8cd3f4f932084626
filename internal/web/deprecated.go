package web

import "errors"

// useDeprecated takes the text of the rule from "sentence", the old name of the field "rule".
func (r *newRule) useDeprecated() error {
	switch {
	case r.Sentence == nil:
		return nil
	case r.Text != nil:
		return errors.New(`both "rule" and its old name "sentence" are set`)
	}
	r.Text = r.Sentence
	return nil
}
