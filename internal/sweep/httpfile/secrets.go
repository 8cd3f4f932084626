package httpfile

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// maxSecretsInBody is how many secret fields of one body are collected. A list of thousands would make every report slow.
const maxSecretsInBody = 1000

var (
	// secretName leaves out a plain "key", which is mostly the key of a record.
	secretName   = text.Regexp(`(?i)(?:token|secret|pass(?:word|wd|phrase)|(?:^|[_.-])(?:pass|pwd|auth)|credentials?|authorization|jwt|bearer|cookie|(?:api|access|secret|private|auth)[_.-]?key)s?[_\d]*$`)
	secretHeader = text.Regexp(`(?i)(?:key|signature|session(?:-?id)?)$`)
	// setting matches the value of a cookie that is too common to be hidden everywhere.
	setting = text.Regexp(`(?i)^(?:.{1,3}|true|false|none|null)$`)

	jsonField      = text.Regexp(`"([\w.-]+)"\s*:\s*(?:("(?:[^"\\]|\\.)*")|(\d{4,}))`)
	formField      = text.Regexp(`(?:^|[?&#])([\w.%-]+)=([^&#\s]*)`)
	multipartField = text.Regexp(`; name="([^"]+)"\r\n(?:[^\r\n]+\r\n)*\r\n([^\r\n]*)`)
	xmlElement     = text.Regexp(`<([\w:.-]+)>([^<]+)</`)
)

func isIdempotencyKey(name string) bool { return strings.Contains(strings.ToLower(name), "idempoten") }

func isSecretName(name string) bool { return secretName().MatchString(name) && !isIdempotencyKey(name) }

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
			s.has[v] = true
			s.values = append(s.values, v)
		}
	}
}

// addKnown adds the secrets of a request that are known before a run.
func (s *secretSet) addKnown(r *requestTemplate) {
	for _, t := range r.secrets {
		s.add(t.sketch())
	}
	s.addURL(splitURL(r.url.sketch(), ""))
	for _, h := range r.headers {
		s.addHeader(h.name, h.value.sketch())
	}
	s.addBody(r.body.sketch())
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
	case isSecretName(name), secretHeader().MatchString(name) && !isIdempotencyKey(name):
		s.add(value)
	}
}

func (s *secretSet) addCookie(pair string) {
	_, value, _ := strings.Cut(pair, "=")
	if value = strings.Trim(value, `" `); !setting().MatchString(value) {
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
	s.addFields(jsonField().FindAllStringSubmatch, body, func(value string) string {
		_ = json.Unmarshal([]byte(value), &value) // a number stays as it is
		return value
	})
	s.addFields(multipartField().FindAllStringSubmatch, body, strings.TrimSpace)
	s.addFields(xmlElement().FindAllStringSubmatch, body, strings.TrimSpace)
	s.addForm(body)
}

func (s *secretSet) addForm(form string) {
	s.addFields(formField().FindAllStringSubmatch, form, unescape)
}

// addFields adds the values with a secret name, as written and decoded. The first group of a match is the name, and the others are the value.
func (s *secretSet) addFields(find func(string, int) [][]string, body string, decode func(string) string) {
	limit := len(s.values) + maxSecretsInBody
	for _, m := range find(body, -1) {
		if isSecretName(m[1]) && len(s.values) < limit {
			value := strings.Join(m[2:], "")
			s.add(strings.Trim(value, `"`), strings.Trim(decode(value), `"`))
		}
	}
}

func unescape(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return s
}
