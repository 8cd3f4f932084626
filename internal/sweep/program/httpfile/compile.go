package httpfile

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A requestTemplate is what a Caller makes a request from.
type requestTemplate struct {
	isNamed   bool
	noCookies bool
	url       template
	headers   []headerTemplate
	body      template
	secrets   []template // the values of secret variables

	noRedirects bool         // the file says so, or follows the redirect with a request of its own
	credentials []*reference // the values of its response that later requests send as credentials
}

type headerTemplate struct {
	name  string
	value template
}

// sketchHeader returns what is known of a header before a run, or "".
func (r *requestTemplate) sketchHeader(name string) string {
	for _, h := range r.headers {
		if strings.EqualFold(h.name, name) {
			return h.value.sketch()
		}
	}
	return ""
}

// compile returns a file that is only usable if the source has no problems.
func compile(path string, s *source, e *expander, keys *keyFinder) *File {
	f := &File{Path: path}
	f.secrets.add(e.outsideSecrets()...)
	for i, source := range s.requests {
		var t requestTemplate
		var r Request
		if !source.isBroken && !e.hasEnded() {
			var err error
			t, err = e.request(source, filepath.Dir(path))
			s.problems.add(err)
			r, err = describe(source, &t)
			if !slices.ContainsFunc(t.url, func(p part) bool { return p.isBroken }) && !e.hasEnded() {
				s.problems.add(err)
			}
		}
		if source.noEncoding && len(f.Warnings) == 0 {
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s:%d: @no-auto-encoding has no effect: a sign that no URL or form may have is still percent-encoded. "+
				`To send a body unchanged, write "< file"`, text.Printable(path), r.Line))
		}
		keys.find(&r, &t)
		e.assign(i, source.assignments)
		f.Requests, f.templates = append(f.Requests, r), append(f.templates, t)
		e.named[source.name] = i
		if earlier := f.followedBy(i); earlier >= 0 {
			f.templates[earlier].noRedirects = true
		}
		f.secrets.addRequest(&t, template.sketch)
		for _, c := range credentialsOf(&t) {
			if from := &f.templates[c.request]; !slices.ContainsFunc(from.credentials, c.equals) {
				from.credentials = append(from.credentials, c)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.variables)) { // also those that no request uses
		for _, l := range s.variables[name] {
			if isSecretName(name) && !strings.Contains(l.text, "{{") {
				f.secrets.add(l.text)
			}
		}
	}
	return f
}

// otherScheme matches an Authorization header that asks an editor to compute the real one.
var otherScheme = text.Regexp(`(?i)^(Digest|AWS|COGNITO|NTLM)\s+[^\s=]+\s+\S`)

func (e *expander) request(source *sourceRequest, dir string) (requestTemplate, error) {
	e.requestLine, e.secrets = source.url[0].number, nil
	r := requestTemplate{isNamed: source.name != "" || len(source.assignments) > 0, noCookies: source.noCookies, noRedirects: source.noRedirects}
	for _, l := range source.url {
		t, err := e.expand(l)
		if err != nil {
			return r, err
		}
		r.url = append(r.url, t...)
	}
	r.url = slices.DeleteFunc(r.url, func(p part) bool { return p.text == "" })
	escapeInURL(r.url)
	for _, h := range source.headers {
		value, err := e.expand(h.value)
		if err != nil {
			return r, err
		}
		if m := otherScheme().FindStringSubmatch(value.sketch()); m != nil && strings.EqualFold(h.name, "Authorization") {
			e.problems.add(errorAt(h.value.number, "%s authentication is not supported: use Basic or Bearer", m[1]))
		}
		r.headers = append(r.headers, headerTemplate{h.name, value})
	}
	var err error
	r.body, err = e.body(source.body, strings.ToLower(r.sketchHeader("Content-Type")), dir)
	r.secrets = e.secrets
	return r, err
}

// escapeInURL keeps a value of a run within its segment or its query parameter. A value elsewhere may be a path or a whole URL.
func escapeInURL(t template) {
	inQuery, last := false, ""
	for i, p := range t {
		switch {
		case !p.isUnknown():
			inQuery = inQuery || strings.Contains(p.text, "?")
		case p.escape != nil:
		case inQuery && !strings.HasSuffix(last, "?"):
			t[i].escape = percentEncode
		case strings.HasSuffix(last, "/") && !strings.HasSuffix(last, "://"):
			t[i].escape = func(s string) string { return strings.ReplaceAll(percentEncode(s), "%2F", "/") }
		}
		last = p.text
	}
}

// describe returns the description of a request, or an error if it is not for loopback.
func describe(source *sourceRequest, t *requestTemplate) (Request, error) {
	r := Request{Line: source.url[0].number, Method: source.method, Writes: !slices.Contains(readingMethods, source.method)}
	if strings.Contains(t.url.sketch(), "{{") {
		return r, errorAt(r.Line, "missing }} after {{")
	}
	to := sketchTarget(t.url, t.sketchHeader("Host"))
	hostIsKnown, portIsKnown := !strings.Contains(to.host, unknown), !strings.Contains(to.port, unknown)
	if hostIsKnown && portIsKnown {
		r.Address = to.address()
	}
	// A Caller checks the rest when it knows the values.
	if !hostIsKnown && strings.HasSuffix(to.host, unknown) {
		to.host = "localhost"
	}
	to.host = strings.ReplaceAll(to.host, unknown, "x")
	if !portIsKnown {
		to.port = ""
	}
	if err := to.check(); err != nil {
		return r, errorAt(r.Line, "%s", t.url.explain(err, to))
	}
	r.Route = r.Method + " " + to.routeWithout(t.url)
	return r, nil
}

// explain returns the text of an error about the target of a URL. It names the variable that has the host, and hides the host of a secret.
func (t template) explain(err error, to target) string {
	s := err.Error()
	if to.host == "" || to.loopbackIPs() != nil {
		return s
	}
	if slices.ContainsFunc(t, func(p part) bool { return p.secret }) {
		s = text.NewRedactor(to.host).Redact(s)
	}
	if i := slices.IndexFunc(t, func(p part) bool { return strings.Contains(strings.ToLower(p.text), to.host) }); i >= 0 && t[i].variable != "" {
		s += ", or set {{" + t[i].variable + "}} with --requests-var"
	}
	return s
}

// valueAfterPort matches a URL in which a value of a run follows the port. That value is the path.
var valueAfterPort = text.Regexp(`^((?:\w+://)?[^/?#\x00]*(?::\d+|\}))\x00`)

func sketchTarget(url template, hostHeader string) target {
	s := url.sketch()
	if strings.HasPrefix(s, unknown) && !strings.HasPrefix(s, unknown+":") {
		s = unknown + "/" + s // the value is a URL or a path
	}
	return splitURL(valueAfterPort().ReplaceAllString(s, "${1}/"+unknown), hostHeader)
}

// routeWithout returns the route, with {id} also for the values of the secret variables in a URL.
func (t target) routeWithout(url template) string {
	for _, p := range url {
		hidden := p.text
		if _, rest, isURL := strings.Cut(hidden, "://"); p.private && (isURL || hidden == url[0].text) { // it begins before the path
			_, hidden, _ = strings.Cut(cmp.Or(rest, hidden), "/")
		}
		if p.private {
			hidden = strings.Trim(hidden, "/")
		}
		if p.secret && hidden != "" {
			t.path = strings.ReplaceAll(t.path, hidden, unknown)
		}
	}
	return t.route()
}
