package dependency

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func readResponse(t *testing.T, name, content string) (*Response, error) {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadResponse(path)
}

func TestReadResponse(t *testing.T) {
	const whole = "HTTP/1.1 429 Too Many Requests\nRetry-After: 1\nContent-Length: 99\nContent-Encoding: gzip\n\n{}\n"
	for name, c := range map[string]struct {
		content          string
		status           int
		retryAfter, body string
	}{
		"a body":            {`{"errors": true}`, 200, "", `{"errors": true}`},
		"a byte order mark": {"\ufeff{}\r\n", 200, "", "{}\n"},
		"a whole response":  {whole, 429, "1", "{}\n"},
		"from Windows":      {"\ufeff\r\n" + strings.ReplaceAll(whole, "\n", "\r\n"), 429, "1", "{}\n"},
		"UTF-16":            {"\xff\xfe" + strings.Join(strings.Split(whole, ""), "\x00") + "\x00", 429, "1", "{}\n"},
		"only a status":     {"HTTP/2 409", 409, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := readResponse(t, "response.json", c.content)
			if err != nil {
				t.Fatal(err)
			}
			got, _ := localTransport{r}.RoundTrip(&http.Request{})
			body, _ := io.ReadAll(got.Body)
			isJSON := got.Header.Get("Content-Type") == "application/json"
			if got.StatusCode != c.status || string(body) != c.body || isJSON != (c.body != "") {
				t.Errorf("status %d with %v and %q", got.StatusCode, got.Header, body)
			}
			if got.Header.Get("Retry-After") != c.retryAfter || got.Header.Get("Content-Encoding") != "" {
				t.Errorf("headers %v", got.Header)
			}
		})
	}
}

// A whole response that cannot be decoded must not be sent as a binary body with status 200.
func TestResponseWithoutByteOrderMark(t *testing.T) {
	content := strings.Join(strings.Split("HTTP/1.1 429\n", ""), "\x00") + "\x00"
	if _, err := readResponse(t, "declined.http", content); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
		t.Errorf("got %v", err)
	}
}

func TestInvalidResponse(t *testing.T) {
	for content, want := range map[string]string{
		"HTTP/1.1 OK\n\n{}":                   "want a status from 200 to 599",
		"HTTP/1.1 100 Continue\n":             "want a status from 200 to 599",
		"HTTP/1.1 200 OK\n{\"errors\": true}": "an empty line before the body",
		`{"errors": true`:                     "response.json: unexpected end of JSON input",
		strings.Repeat(" ", maxResponse+1):    "more than 16777216 bytes",
	} {
		if _, err := readResponse(t, "response.json", content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %q", content, err, want)
		}
	}
}
