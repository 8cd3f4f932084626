package httpfile

import (
	"errors"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A line is a text with the number of its line in the file.
type line struct {
	number int
	text   string
}

// A source is a file that is split into its parts. Its variables are not yet filled in.
type source struct {
	variables map[string][]line // the definitions of each name, in order
	requests  []*sourceRequest
	problems  *problems
}

type sourceRequest struct {
	name        string
	noCookies   bool
	noRedirects bool
	noEncoding  bool
	method      string
	url         []line // with its continuation lines
	headers     []sourceHeader
	body        []line
	assignments []assignment // of its handlers
	isBroken    bool         // a problem has ended the reading
}

type sourceHeader struct {
	name  string
	value line
}

// \pZ matches the no-break spaces of text that was copied from a web page.
var (
	definition     = text.Regexp(`^@([^\s\pZ={}]+)[\s\pZ]*=[\s\pZ]*(.*)$`)
	directive      = text.Regexp(`^(?:#+|//+)[\s\pZ]*@([\w-]+)[\s\pZ=]*(.*)$`)
	statusLine     = text.Regexp(`^HTTP/\d(?:\.\d)? \d{3}\b`)
	responseOutput = text.Regexp(`^(?:>>!?|<>)\s+\S`)
	httpVersion    = text.Regexp(`(?i)(?:^|[\s\pZ]+)HTTP/\d(?:\.\d)?(?: \(Prior Knowledge\))?$`)
	headerLine     = text.Regexp("^([\\w!#$%&'*+.^`|~-]+)\\s*:\\s*(.*)$")
	methodAndURL   = text.Regexp(`^([A-Za-z]+)(?:[\s\pZ]+(.*))?$`)
	nextRequest    = text.Regexp(`^(?:GET|POST|PUT|PATCH|DELETE)[\s\pZ]+(?:https?://|\{\{)`)
)

var readingMethods = []string{"GET", "HEAD", "OPTIONS", "TRACE"}

// Methods are those that a request may have.
var Methods = append([]string{"POST", "PUT", "PATCH", "DELETE", "QUERY", "COPY", "MOVE", "LOCK", "UNLOCK", "MKCOL", "PROPFIND", "PROPPATCH"}, readingMethods...)

const graphQLProblem = `the GraphQL form is not supported: write a POST with the JSON body {"query": "..."}`

func split(content string, found *problems) *source {
	s := &source{variables: map[string][]line{}, problems: found}
	var block []line
	number := 0
	for l := range strings.Lines(content + "\n###") {
		number++
		if !strings.HasPrefix(strings.TrimSpace(l), "###") {
			block = append(block, line{number, strings.TrimRight(l, " \t\n")})
			continue
		}
		s.addBlock(block)
		block = nil
		if len(s.requests) > maxRequests || found.isFull() {
			return &source{problems: found} // its variables are not all known
		}
	}
	if len(s.requests) == 0 && len(*found) == 0 {
		found.add(errorAt(1, "the file has no request: write one such as POST %s/orders", exampleURL))
	}
	return s
}

// addBlock adds the lines between two separators.
func (s *source) addBlock(lines []line) {
	r := new(sourceRequest)
	for _, l := range lines {
		if err := l.checkEncoding(); err != nil {
			s.problems.add(err)
			r.isBroken = true
		}
	}
	for lines = s.takeScripts(r, lines); len(lines) > 0 && lines[0].isOutsideRequest(); lines = lines[1:] {
		s.define(lines[0])
		s.problems.add(r.readDirective(lines[0]))
	}
	if len(lines) == 0 {
		return
	}
	end := len(lines)
	for lines[end-1].isOutsideRequest() {
		end--
	}
	for _, l := range lines[end:] {
		s.define(l)
	}
	if statusLine().MatchString(lines[0].trimmed()) { // a pasted response
		return
	}
	s.requests = append(s.requests, r)
	if len(s.requests) > maxRequests {
		s.problems.add(errorAt(lines[0].number, "the file has more than %d requests", maxRequests))
	}
	if !r.isBroken {
		err := r.read(slices.DeleteFunc(lines[:end], line.isComment))
		s.problems.add(err)
		r.isBroken = err != nil
	}
}

func (s *source) define(l line) {
	if m := definition().FindStringSubmatch(l.trimmed()); m != nil {
		s.variables[m[1]] = append(s.variables[m[1]], line{l.number, m[2]})
	}
}

// checkEncoding returns an error unless the line is text. A comment may have any encoding, because it is not sent.
func (l line) checkEncoding() error {
	if e, ok := errors.AsType[*text.Error](text.Check(l.text)); ok && !l.isComment() {
		return errorAt(l.number, "%s", e.Problem)
	}
	return nil
}

func (l line) trimmed() string { return strings.TrimSpace(l.text) }

func (l line) isComment() bool {
	return strings.HasPrefix(l.trimmed(), "#") || strings.HasPrefix(l.trimmed(), "//")
}

func (l line) isOutsideRequest() bool {
	return l.trimmed() == "" || l.isComment() || definition().MatchString(l.trimmed()) || responseOutput().MatchString(l.text)
}

// continuesURL reports whether a line after the request line is a part of the URL.
func (l line) continuesURL(before line) bool {
	isIndented, isOpen := l.text != l.trimmed(), strings.TrimRight(before.text, "?&/") != before.text
	return strings.IndexAny(l.trimmed(), "?&/") == 0 || isIndented && isOpen && !headerLine().MatchString(l.trimmed())
}

// readDirective reads a comment such as "# @name login". It ignores those that only concern an editor.
func (r *sourceRequest) readDirective(l line) error {
	m := directive().FindStringSubmatch(l.trimmed())
	if m == nil {
		return nil
	}
	switch m[1] {
	case "name":
		r.name = m[2]
	case "no-cookie-jar":
		r.noCookies = true
	case "no-redirect":
		r.noRedirects = true
	case "no-auto-encoding":
		r.noEncoding = true
	case "prompt":
		return errorAt(l.number, "@prompt is not supported: write @name = value, or @name = {{$processEnv NAME}}")
	}
	return nil
}

// read reads a request from its request line on.
func (r *sourceRequest) read(lines []line) error {
	if err := r.readRequestLine(lines[0]); err != nil {
		return err
	}
	for lines = lines[1:]; len(lines) > 0 && lines[0].continuesURL(r.url[len(r.url)-1]); lines = lines[1:] {
		r.addToURL(lines[0].number, lines[0].trimmed())
	}
	for ; len(lines) > 0 && lines[0].trimmed() != ""; lines = lines[1:] {
		if err := r.readHeader(lines[0]); err != nil {
			return err
		}
	}
	for len(lines) > 0 && lines[0].trimmed() == "" {
		lines = lines[1:]
	}
	r.body = lines
	return nil
}

func (r *sourceRequest) readRequestLine(l line) error {
	m := methodAndURL().FindStringSubmatch(l.trimmed())
	if m == nil {
		r.method = "GET"
		r.addToURL(l.number, l.trimmed())
		return nil
	}
	r.method = strings.ToUpper(m[1])
	switch r.method {
	case "GRAPHQL":
		return errorAt(l.number, graphQLProblem)
	case "IMPORT", "RUN":
		return errorAt(l.number, "%s is not supported: copy the request to this place", m[1])
	case "GRPC", "WEBSOCKET", "CURL":
		return errorAt(l.number, "%s is not supported: write an HTTP request such as POST %s/orders", m[1], exampleURL)
	}
	if !slices.Contains(Methods, r.method) {
		return errorAt(l.number, "unknown method%s: want a request such as POST %s/orders", didYouMean(r.method, Methods), exampleURL)
	}
	r.addToURL(l.number, m[2])
	return nil
}

func (r *sourceRequest) addToURL(number int, s string) {
	r.url = append(r.url, line{number, httpVersion().ReplaceAllString(s, "")})
}

func (r *sourceRequest) readHeader(l line) error {
	m := headerLine().FindStringSubmatch(l.trimmed())
	switch {
	case nextRequest().MatchString(l.text):
		return missingSeparator(l)
	case m == nil:
		return errorAt(l.number, `want a header such as "Content-Type: application/json", or an empty line before the body`)
	case strings.EqualFold(m[1], "X-Request-Type") && strings.EqualFold(m[2], "GraphQL"):
		return errorAt(l.number, graphQLProblem)
	case strings.EqualFold(m[1], "Upgrade") && strings.EqualFold(m[2], "websocket"):
		return errorAt(l.number, "WebSocket is not supported")
	}
	r.headers = append(r.headers, sourceHeader{m[1], line{l.number, m[2]}})
	return nil
}

func missingSeparator(l line) error {
	return errorAt(l.number, "missing ### between two requests")
}

func didYouMean(word string, candidates []string) string {
	if s := text.Suggest(word, candidates); s != "" {
		return " (did you mean " + s + "?)"
	}
	return ""
}
