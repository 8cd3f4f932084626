package dependency

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

const (
	// maxAccepted and maxAcceptedBytes bound the calls that count in one run.
	maxAccepted      = 1_000_000
	maxAcceptedBytes = 256 << 20
	// maxPattern is the length of the longest pattern of --calls.
	maxPattern = 2048
	// maxRoutes bounds the routes that are kept although their calls have no id.
	maxRoutes = 100
)

// A pattern selects HTTP calls, as in POST /orders/*/charges.
type pattern struct {
	text, method string
	path         *regexp.Regexp
}

func parsePattern(text string) (pattern, error) {
	fields := strings.Fields(text)
	if len(text) > maxPattern {
		return pattern{}, fmt.Errorf("a pattern of --calls has more than %d bytes", maxPattern)
	}
	isNoLetter := func(r rune) bool { return r|0x20 < 'a' || r|0x20 > 'z' }
	if len(fields) != 2 || fields[0] != "*" && strings.ContainsFunc(fields[0], isNoLetter) || !strings.ContainsAny(fields[1][:1], "/*") {
		return pattern{}, fmt.Errorf("invalid --calls %q: want a method and a path, such as 'POST /charges'", text)
	}
	if strings.ContainsAny(fields[1], "?{") {
		return pattern{}, fmt.Errorf("invalid --calls %q: want a path without a query, and * for a part that varies", text)
	}
	path, err := regexp.Compile("^" + strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSuffix(fields[1], "/")), `\*`, ".*") + "/?$")
	if err != nil {
		return pattern{}, fmt.Errorf("invalid --calls %q: want UTF-8", text)
	}
	return pattern{text: text, method: strings.ToUpper(fields[0]), path: path}, nil
}

// CheckCalls checks the patterns of --calls. A * stands for any method, or for any part of a path.
func CheckCalls(patterns []string) error {
	for _, text := range patterns {
		if _, err := parsePattern(text); err != nil {
			return err
		}
	}
	return nil
}

// matches reports whether a request has the pattern's method and path. The path may leave out that of the dependency's URL.
func (p pattern) matches(r *http.Request, base string) bool {
	paths := []string{r.URL.Path, r.URL.EscapedPath(), strings.TrimPrefix(r.URL.Path, base)}
	return (p.method == "*" || p.method == r.Method) && slices.ContainsFunc(paths, p.path.MatchString)
}

// accepted has the HTTP calls of one run that are effects.
type accepted struct {
	patterns  []pattern
	base, key string
	run       Run

	mu           sync.Mutex
	calls        map[string][]acceptedCall // by pattern, or else by route
	known        map[[2]string]int         // the index in calls, by pattern and identity
	count, bytes int
	isFull       bool // some calls were not kept
	sharedKey    *SharedKey
}

func newAccepted(options Options, base string, run Run) *accepted {
	if _, hasTables := run.Stub.(database.Reader); hasTables {
		run.HasID = nil // its calls are statements, and its tables show what they have done
	}
	a := &accepted{base: strings.TrimSuffix(base, "/"), key: options.CallsKey, run: run, calls: map[string][]acceptedCall{}, known: map[[2]string]int{}}
	for _, text := range options.Calls {
		p, _ := parsePattern(text) // Open has checked it
		a.patterns, a.calls[text] = append(a.patterns, p), nil
	}
	return a
}

// nameOf returns the first pattern that selects a call. Without patterns it returns the route of a call that writes. Otherwise it returns "".
func (a *accepted) nameOf(r *http.Request) string {
	if i := slices.IndexFunc(a.patterns, func(p pattern) bool { return p.matches(r, a.base) }); i >= 0 {
		return a.patterns[i].text
	}
	if len(a.patterns) > 0 || a.run.HasID == nil || !mayWrite(r) {
		return ""
	}
	return a.routeOf(r)
}

// version matches a part of a path such as v1, which is no id although it has a digit.
var version = text.Regexp(`^v[0-9]$`)

// routeOf returns the pattern that selects a call, with * for each part of its path that may vary.
func (a *accepted) routeOf(r *http.Request) string {
	path := r.URL.Path
	if rest, hasBase := strings.CutPrefix(path+"/", a.base+"/"); hasBase { // the path of the dependency's URL may have a token
		path = rest
	}
	parts := strings.Split(strings.Trim(path, "/"), "/")
	for i, part := range parts {
		varies := slices.ContainsFunc(words(part), func(w string) bool { return !a.run.isShapeWord(w) }) && !version().MatchString(part)
		if varies || !plainPart().MatchString(part) {
			parts[i] = "*"
		}
	}
	return r.Method + " /" + strings.Join(parts, "/")
}

// plainPart matches a part of a path that a pattern can have, and that is no email address.
var plainPart = text.Regexp(`^[\w.:~$-]{0,64}$`)

func mayWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions
}

// add counts a call under its name, if the server has accepted it.
func (a *accepted) add(r *http.Request, body []byte, status int) error {
	name := a.nameOf(r)
	if name == "" || status/100 != 2 && status != http.StatusSeeOther {
		return nil
	}
	content := readable(r, body)
	call := acceptedCall{r.Method + " " + unescape(r.URL.RequestURI()), content, a.run.recordLines(content)}
	identity := [2]string{name, a.identity(r, content)}
	lacksID := len(a.patterns) == 0 && !a.run.HasID([]byte(call.String()))
	a.mu.Lock()
	defer a.mu.Unlock()
	if lacksID { // such as a metric on a timer; only its route is kept
		if _, isKnown := a.calls[name]; !isKnown && len(a.calls) < maxRoutes {
			a.calls[name] = nil
		}
		return nil
	}
	if at, repeated := a.known[identity]; repeated {
		if r.Method == http.MethodPut { // replaces the earlier one
			a.bytes += call.size() - a.calls[name][at].size()
			a.calls[name][at] = call
		}
		if header, key := a.keyOf(r); key != "" && a.sharedKey == nil && a.run.areOfDifferentRecords(a.calls[name][at].String(), call.String()) {
			a.sharedKey = &SharedKey{name, header, key}
		}
		return nil
	}
	if a.count++; a.count > maxAccepted || a.bytes > maxAcceptedBytes {
		if a.isFull = true; len(a.patterns) == 0 {
			return nil // nobody has asked for these calls, so the run goes on
		}
		return fmt.Errorf("--calls selects more than %d calls or %d MiB in one run", maxAccepted, maxAcceptedBytes>>20)
	}
	if identity[1] != "" {
		a.known[identity] = len(a.calls[name])
	}
	a.calls[name] = append(a.calls[name], call)
	a.bytes += call.size() + len(identity[1])
	return nil
}

// identity is the same for two calls that count once. It is "" for a call that counts each time.
func (a *accepted) identity(r *http.Request, content string) string {
	target := r.Method + " " + r.URL.RequestURI() + " "
	if isIdempotent(r) {
		// A repeated body may have a new time in it, so only the words of the input tell two bodies apart.
		isOther := func(w string) bool { return strings.Trim(w, "0123456789.") == "" || !a.run.isInputWord(w) }
		return target + strings.Join(slices.Sorted(slices.Values(slices.DeleteFunc(words(content), isOther))), " ")
	}
	if _, key := a.keyOf(r); key != "" {
		return r.Method + " " + r.URL.Path + " " + key
	}
	return ""
}

// isIdempotent reports whether a repeat of a request counts once without any key.
func isIdempotent(r *http.Request) bool {
	return r.Method == http.MethodPut || r.Method == http.MethodDelete
}

// keyOf returns the idempotency key by which a request counts once, or "".
func (a *accepted) keyOf(r *http.Request) (header, key string) {
	for _, header := range []string{a.key, "Idempotency-Key"} {
		if key := r.Header.Get(header); key != "" && !isIdempotent(r) {
			return header, key
		}
	}
	return "", ""
}

// readable returns a body so that the words of the input can be found in it.
func readable(r *http.Request, body []byte) string {
	if z, err := gzip.NewReader(bytes.NewReader(body)); err == nil { // an object such as orders.jsonl.gz has no Content-Encoding
		body, _ = io.ReadAll(io.LimitReader(z, maxBody))
	}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
		return unescape(string(body))
	}
	return string(body)
}

func unescape(s string) string {
	if plain, err := url.QueryUnescape(s); err == nil {
		return plain
	}
	return s
}

// list returns nil if there were too many calls.
func (a *accepted) list() map[string][]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isFull {
		return nil
	}
	all := map[string][]string{}
	for name, calls := range a.calls {
		all[name] = nil
		for _, call := range calls {
			all[name] = append(all[name], call.outputs()...)
		}
	}
	return all
}
