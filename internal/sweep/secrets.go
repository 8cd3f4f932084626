package sweep

import (
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	// setting matches the value of a variable that is too common to be hidden everywhere.
	setting = text.Regexp(`(?i)^(?:.{1,3}|true|false|none)$`)
	// hasPlaceholder matches a value that is another in each run, such as {dir}/tls.key.
	hasPlaceholder = text.Regexp(`\{[A-Za-z_][\w.:-]*\}`)
	// nameInURL matches the scheme, the user, the host and the database of a URL.
	nameInURL = text.Regexp(`(?:^|[:/@+]|[?&;]user(?:name)?=)([\w.-]+)`)
	// token matches a part of a path with a digit or a capital letter after its beginning. It also needs minToken characters.
	token = text.Regexp(`^.+[\dA-Z]`)
)

const minToken = 8

// Redactor removes the secrets that the options and PGPASSWORD have.
func (o *Options) Redactor() *text.Redactor {
	secrets, public := slices.Clone(o.Secrets), []string{"password", "postgres", os.Getenv("PGUSER")}
	for _, entry := range slices.Concat(o.Env, assignmentsIn(o.Processes), []string{"PGPASSWORD=" + os.Getenv("PGPASSWORD")}) {
		name, value, _ := strings.Cut(entry, "=")
		if text.IsSecretName(name) && !hasPlaceholder().MatchString(value) {
			secrets = append(secrets, value)
		}
		if setting().MatchString(value) {
			public = append(public, value)
		}
	}
	for _, entry := range o.Dependencies {
		d, _ := dependency.Parse(entry) // Run reports the error
		if secrets = append(secrets, d.Secrets()...); d.Kind() == dependency.HTTP {
			secrets = append(secrets, pathTokens(d.URL)...)
			continue
		}
		for _, match := range nameInURL().FindAllStringSubmatch(text.NewRedactor().Redact(d.URL), -1) {
			public = append(public, match[1])
		}
	}
	return text.NewRedactor(secrets...).Public(public...)
}

// assignment matches NAME=VALUE in a shell line, with a value that may be in quotes and is no other variable.
var assignment = text.Regexp(`(?:^|[\s;&(])(\w+)=(?:'([^']*)'|"([^"$]*)"|([^\s;&|'"$]+))`)

// assignmentsIn returns the variables that the commands of some processes set, as NAME=VALUE.
func assignmentsIn(processes []string) (entries []string) {
	for _, spec := range processes {
		_, line, _ := strings.Cut(spec, "=")
		for _, m := range assignment().FindAllStringSubmatch(line, -1) {
			entries = append(entries, m[1]+"="+m[2]+m[3]+m[4])
		}
	}
	return entries
}

// pathTokens returns the parts of a URL's path that look like a token, as in the URL of a webhook.
func pathTokens(url string) []string {
	url, _, _ = strings.Cut(url, "?")
	_, rest, _ := strings.Cut(url, "://")
	return slices.DeleteFunc(strings.Split(rest, "/")[1:], func(part string) bool {
		isNumber := strings.Trim(part, "0123456789.-") == ""
		return len(part) < minToken || isNumber || !token().MatchString(part) || hasPlaceholder().MatchString(part)
	})
}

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
	if s.spec != nil && s.spec.requests != nil {
		o.Secrets = slices.Concat(o.Secrets, s.spec.requests.knownSecrets())
	}
	return o.Redactor()
}

func (s *session) redacted(err error) error {
	if err == nil || s.secrets().Redact(err.Error()) == err.Error() {
		return err
	}
	return &redactedError{s.secrets().Redact(err.Error()), err}
}

// redact removes secrets from all texts of a result.
func (r *Result) redact(secrets *text.Redactor) {
	command, notRun := secrets.RedactCommand(r.Command), r.NotRun
	r.Command, r.NotRun = nil, nil
	redactTexts(reflect.ValueOf(r), secrets)
	r.Command, r.NotRun = command, notRun
}

func (r *SingleResult) redact(secrets *text.Redactor) { redactTexts(reflect.ValueOf(r), secrets) }

// redactTexts changes each exported string that a value has, so that a new field cannot be forgotten. Cells and the strings with a type of their
// own, such as outcomes, stay, because they are the sweep's own words.
func redactTexts(v reflect.Value, secrets *text.Redactor) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		redactTexts(v.Elem(), secrets)
	case !v.CanSet(), v.Type() == reflect.TypeFor[Cell]():
	case v.Type() == reflect.TypeFor[string]():
		v.SetString(secrets.Redact(v.String()))
	case kind == reflect.Slice:
		for i := range v.Len() {
			redactTexts(v.Index(i), secrets)
		}
	case kind == reflect.Struct:
		for i := range v.NumField() {
			redactTexts(v.Field(i), secrets)
		}
	}
}
