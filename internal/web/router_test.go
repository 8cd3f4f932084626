package web

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRouterErrors(t *testing.T) {
	h := newHarness(t)
	const wantPath = "a path that /openapi.yaml lists"
	for _, c := range []struct {
		method, path string
		status       int
		allow        string
		want         Error
	}{
		{"GET", "/fault", 404, "", Error{Message: "there is nothing at /fault", Want: wantPath, Suggestion: "/faults"}},
		{"GET", "/Verdict", 404, "", Error{Message: "there is nothing at /Verdict", Want: wantPath, Suggestion: "/verdict"}},
		{"GET", "/nothing", 404, "", Error{Message: "there is nothing at /nothing", Want: wantPath}},
		{"POST", "/", 405, "GET, HEAD", Error{Message: "/ does not support POST", Want: "GET, HEAD"}},
		{"PUT", "/faults", 405, "DELETE, GET, HEAD, POST", Error{Message: "/faults does not support PUT", Want: "DELETE, GET, HEAD, POST"}},
		{"PUT", "/faults/a", 405, "DELETE, GET, HEAD", Error{Message: "/faults/a does not support PUT", Want: "DELETE, GET, HEAD"}},
		{"GET", "/reset", 405, "POST", Error{Message: "/reset does not support GET", Want: "POST"}},
		{"OPTIONS", "/verdict", 405, "GET, HEAD", Error{Message: "/verdict does not support OPTIONS", Want: "GET, HEAD"}},
		{"GET", "/healthz?verbose=1", 400, "", Error{Message: `unknown parameter "verbose"`, Want: "no parameters"}},
		{"GET", "/verdict?topics=a", 400, "", Error{Message: `unknown parameter "topics"`, Want: "topic, wait, final, test, expect, ignore, ordered, strict, language, records, findings", Suggestion: "topic"}},
	} {
		t.Run(c.method+c.path, func(t *testing.T) {
			w := h.do(httpCall{method: c.method, path: c.path})
			if got := w.Header().Get("Allow"); got != c.allow {
				t.Errorf("got Allow %q, want %q", got, c.allow)
			}
			wantError(t, w, c.status, c.want)
		})
	}
}

func TestHead(t *testing.T) {
	h := newHarness(t)
	s := httptest.NewServer(h.server.handler)
	defer s.Close()
	for _, path := range []string{"/", "/verdict", "/events", "/faults", "/metrics", "/healthz"} {
		resp, err := s.Client().Head(s.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK || len(body) != 0 {
			t.Errorf("HEAD %s: got status %d and %d bytes", path, resp.StatusCode, len(body))
		}
	}
}

// TestAssets also checks that the page uses no other server, and no inline code, because
// contentPolicy forbids both.
func TestAssets(t *testing.T) {
	h := newHarness(t)
	for path, mediaType := range map[string]string{
		"/": "text/html; charset=utf-8", "/page/app.js": "text/javascript; charset=utf-8",
		"/page/style.css": "text/css; charset=utf-8", "/page/icon.svg": "image/svg+xml", "/openapi.yaml": "application/yaml",
	} {
		w := h.get(path)
		if w.Code != http.StatusOK || w.Header().Get("Content-Type") != mediaType {
			t.Errorf("%s: got status %d and type %q", path, w.Code, w.Header().Get("Content-Type"))
		}
		if path == "/openapi.yaml" {
			continue
		}
		text := strings.ReplaceAll(w.Body.String(), "http://www.w3.org/2000/svg", "")
		for _, forbidden := range []string{"//www.", "http:", "https:", "<script>", " style=", " onclick="} {
			if strings.Contains(text, forbidden) {
				t.Errorf("%s contains %q", path, forbidden)
			}
		}
	}
}

// TestPageSize checks that the page loads fast over a slow connection, and that nobody embeds a library. The page only links
// to openapi.yaml, and does not load it.
func TestPageSize(t *testing.T) {
	size := 0
	files, err := page.ReadDir("page")
	for _, f := range files {
		if f.Name() == "openapi.yaml" {
			continue
		}
		info, infoErr := f.Info()
		err = errors.Join(err, infoErr)
		size += int(info.Size())
	}
	if err != nil || size > 150_000 {
		t.Errorf("the page has %d bytes, want at most 150000 (%v)", size, err)
	}
}
