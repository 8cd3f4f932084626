// Package httpfile reads a .http file, as VS Code's REST Client and JetBrains IDEs write it, and sends its requests.
// docs/input.md#files-of-requests describes the format.
//
// It connects only to loopback addresses. It resolves no name, uses no proxy, follows no redirect to another server and never retries.
// No error has a secret. The package knows nothing of Kafka or of faults.
package httpfile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// Limits, in bytes unless they count something else.
const (
	maxFile     = 16 << 20 // a .http file
	maxRequests = 10_000   // requests in a file
	maxBody     = 16 << 20 // a body, a URL or a header, with its files and variables
	maxResponse = 16 << 20 // a response with its headers
	maxDepth    = 32       // variables that refer to each other
	maxExpanded = 64 << 20 // all requests of a file, with their files and variables
)

// A File is a parsed .http file. It does not change.
type File struct {
	Path     string
	Requests []Request
	Warnings []string

	templates []requestTemplate // one for each request
	secrets   secretSet
}

// A Request describes a request of a file. It has no secrets.
type Request struct {
	Line    int
	Method  string
	Address string // host:port, with {port:NAME} left in; "" if it comes from a response
	Route   string // the method, and the path without its query and ids: POST /orders/{id}/pay
	Writes  bool   // the method is not GET, HEAD, OPTIONS or TRACE
	HasKey  bool   // it has a header such as Idempotency-Key, or one of Settings.Keys
	LikeKey string // the name of a header or a field that may be its key, if it has none
}

// String returns a text such as "POST /orders (line 12)".
func (r Request) String() string { return fmt.Sprintf("%s (line %d)", r.Route, r.Line) }

// Settings are what the user says about a file.
type Settings struct {
	Keys        []string          // the headers, parameters and fields that are idempotency keys
	Environment string            // its name in http-client.env.json; "" if that has only one
	Variables   map[string]string // they override all others
}

// Read reads a file. A body's "< file" and the environment files are relative to it.
func Read(path string, s Settings) (*File, error) {
	content, err := text.ReadFile(path, maxFile)
	if err != nil {
		return nil, err
	}
	f, err := s.parse(path, content)
	return f, text.ExplainFormat(err, path, content, "a .http file")
}

// Parse parses the content of a file without settings. The error has a line for each problem, which begins with "path:line: ".
func Parse(path string, content []byte) (*File, error) { return Settings{}.parse(path, content) }

func (settings Settings) parse(path string, content []byte) (*File, error) {
	var found problems
	decoded, err := text.Normalize(content)
	if len(content) > maxFile {
		err = errorAt(1, "the file has more than %d MiB", maxFile>>20)
	}
	if err != nil {
		found.add(err)
		return nil, found.inFile(path, nil)
	}
	env := readEnvironment(filepath.Dir(path), settings.Environment)
	if env.err != nil && settings.Environment != "" {
		return nil, env.err
	}
	s := split(decoded, &found)
	e, keys := newExpander(s, settings.Variables, env), newKeyFinder(settings.Keys)
	f := compile(path, s, e, keys)
	if err := cmp.Or(found.inFile(path, e.outsideSecrets()), e.checkGiven(), keys.check()); err != nil {
		return nil, err
	}
	return f, nil
}

// Secrets returns the values to keep out of reports that are known before any run.
func (f *File) Secrets() []string { return slices.Clone(f.secrets.values) }

// Texts returns the URL and the body of each request as one text, without their variables.
func (f *File) Texts() (all []string) {
	for _, t := range f.templates {
		var parts []string
		for _, p := range slices.Concat(t.url, t.body) {
			parts = append(parts, p.text)
		}
		all = append(all, strings.Join(parts, " "))
	}
	return all
}

// Body returns the body of the request with an index. It has 0 in place of each secret, and of each value of a run.
func (f *File) Body(i int) string {
	var body strings.Builder
	for _, p := range f.templates[i].body {
		if p.isUnknown() || p.secret {
			p.text = "0"
		}
		body.WriteString(p.text)
	}
	return strings.TrimSpace(body.String())
}

// Mentions reports whether the URL or the body of a request has a text.
func (f *File) Mentions(s string) bool {
	return slices.ContainsFunc(f.templates, func(t requestTemplate) bool { return t.mentions(s) })
}

// MentionsIn is Mentions for the request with an index.
func (f *File) MentionsIn(i int, s string) bool { return f.templates[i].mentions(s) }

func (r *requestTemplate) mentions(s string) bool {
	has := func(p part) bool { return strings.Contains(p.text, s) }
	return slices.ContainsFunc(r.url, has) || slices.ContainsFunc(r.body, has)
}
