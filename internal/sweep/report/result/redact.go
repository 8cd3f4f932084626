package result

import (
	"reflect"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
)

// SetSecrets sets what Redact and RedactCommand remove.
func (r *Result) SetSecrets(secrets *text.Redactor) { r.secrets = secrets }

// Redact removes secrets from all texts of a result.
func (r *Result) Redact() {
	command, notRun := r.Command, r.NotRun
	r.Command, r.NotRun = nil, nil
	r.secrets = RedactTexts(r, r.secrets)
	r.Command, r.NotRun = r.RedactCommand(command), notRun
}

// RedactCommand returns the words of a command without the secrets that the sweep has come to know.
func (r *Result) RedactCommand(words []string) []string {
	return r.secrets.Learn(words...).RedactCommand(words)
}

// Redact removes secrets from all texts of a single run.
func (r *SingleResult) Redact(secrets *text.Redactor) { r.secrets = RedactTexts(r, secrets) }

// Secrets returns what Redact has removed.
func (r *SingleResult) Secrets() *text.Redactor { return r.secrets }

// Redact removes secrets from all texts of a finding.
func (f *Finding) Redact(secrets *text.Redactor) { RedactTexts(f, secrets) }

// RedactTexts hides in all texts behind a pointer what is a secret in one of them, and returns the Redactor that does so.
func RedactTexts(result any, secrets *text.Redactor) *text.Redactor {
	var texts []string
	eachText(reflect.ValueOf(result), false, func(v reflect.Value, _ bool) { texts = append(texts, v.String()) })
	secrets = secrets.Learn(texts...)
	eachText(reflect.ValueOf(result), false, func(v reflect.Value, isUsers bool) {
		if isUsers {
			v.SetString(secrets.Redact(v.String()))
		} else {
			v.SetString(secrets.RedactSentences(v.String()))
		}
	})
	return secrets
}

// A textVisitor gets a string. isUsers says that it has no word of ours, which the tag text:"user" declares for a field and all that is in it.
type textVisitor func(v reflect.Value, isUsers bool)

// eachText visits each exported string that a value has, so that a new field cannot be forgotten. It skips cells and the strings with a type of their
// own, such as outcomes, because they are the sweep's own words.
func eachText(v reflect.Value, isUsers bool, visit textVisitor) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		eachText(v.Elem(), isUsers, visit)
	case !v.CanSet(), v.Type() == reflect.TypeFor[cell.Cell]():
	case v.Type() == reflect.TypeFor[string]():
		visit(v, isUsers)
	case kind == reflect.Slice:
		for i := range v.Len() {
			eachText(v.Index(i), isUsers, visit)
		}
	case v.Type() == reflect.TypeFor[Remedies]() && !v.IsNil():
		v.Set(reflect.ValueOf(visitRemedies(v.Interface().(Remedies), visit)))
	case kind == reflect.Struct:
		for i := range v.NumField() {
			eachText(v.Field(i), isUsers || v.Type().Field(i).Tag.Get("text") == "user", visit)
		}
	}
}

// visitRemedies also visits the keys, because they have to stay equal to the phrases of Result.Untested.
func visitRemedies(all Remedies, visit textVisitor) Remedies {
	visited := Remedies{}
	for phrase, remedy := range all {
		visit(reflect.ValueOf(&phrase).Elem(), false)
		visit(reflect.ValueOf(&remedy).Elem(), false)
		visited[phrase] = remedy
	}
	return visited
}
