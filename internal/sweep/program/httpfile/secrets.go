package httpfile

import (
	"encoding/base64"
	"net/url"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// maxSecretsInBody is how many secret fields of one body are collected. A list of thousands would make every report slow.
const maxSecretsInBody = 1000

func isSecretName(name string) bool { return text.IsSecretField(name, "") }

// A secretSet has values in the order in which they were added.
type secretSet struct {
	values []string
	has    map[string]bool
}

func (s *secretSet) add(values ...string) {
	if s.has == nil {
		s.has = map[string]bool{}
	}
	for _, v := range values {
		v = strings.TrimSpace(v)
		if v != "" && !s.has[v] && !strings.Contains(v, unknown) {
			v = strings.Clone(v) // it may be a part of a large body
			s.has[v] = true
			s.values = append(s.values, v)
		}
	}
}

// addRequest adds the secrets of a request before a run. sketch returns the text of a template.
func (s *secretSet) addRequest(r *requestTemplate, sketch func(template) string) {
	for _, t := range r.secrets {
		s.add(sketch(t))
	}
	s.addURL(splitURL(sketch(r.url), ""))
	for _, h := range r.headers {
		s.addHeader(h.name, sketch(h.value))
	}
	s.addBody(sketch(r.body))
}

func (s *secretSet) addURL(t target) {
	if _, password, ok := strings.Cut(t.userinfo, ":"); ok {
		s.add(password, unescape(password))
	}
	s.addForm(t.path)
}

func (s *secretSet) addHeader(name, value string) {
	switch name = strings.ToLower(name); {
	case name == "cookie":
		for pair := range strings.SplitSeq(value, ";") {
			s.addCookie(pair)
		}
	case name == "set-cookie":
		pair, _, _ := strings.Cut(value, ";")
		s.addCookie(pair)
	case name == "location":
		s.addForm(value)
	case strings.HasSuffix(name, "authorization"):
		s.addAuthorization(value)
	case isSecretName(name), text.MayNameSecret(name):
		s.add(value)
	}
}

func (s *secretSet) addCookie(pair string) {
	_, value, _ := strings.Cut(pair, "=")
	value = strings.Trim(value, `" `)
	if !text.IsTooCommonToHide(value) {
		s.add(value, unescape(value))
	}
}

func (s *secretSet) addAuthorization(value string) {
	if strings.Contains(value, unknown) {
		return
	}
	scheme, credentials, ok := strings.Cut(encodeBasic(value), " ")
	if !ok {
		s.add(value)
		return
	}
	s.add(credentials)
	if decoded, err := base64.StdEncoding.DecodeString(credentials); err == nil && strings.EqualFold(scheme, "Basic") {
		_, password, _ := strings.Cut(string(decoded), ":")
		s.add(password)
	}
}

func (s *secretSet) addBody(body string) {
	for _, f := range []format{jsonFormat, multipartFormat, xmlFormat} {
		s.addFields(f, body, text.IsSecretField)
	}
	s.addForm(body)
}

func (s *secretSet) addForm(form string) { s.addFields(formFormat, form, text.IsSecretParameter) }

// addFields adds the secret values of a body, as written and decoded.
func (s *secretSet) addFields(f format, body string, isSecret func(name, value string) bool) {
	limit := len(s.values) + maxSecretsInBody
	for name, value := range f.fields(body) {
		if len(s.values) >= limit {
			return
		}
		if !s.has[value] && isSecret(name, value) {
			s.add(strings.Trim(value, `"`), strings.Trim(f.decode(value), `"`))
		}
	}
}

func unescape(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return s
}
