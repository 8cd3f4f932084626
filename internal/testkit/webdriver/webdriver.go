// Package webdriver lets tests control Chromium.
package webdriver

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A Browser is a headless Chromium that a test controls with the WebDriver protocol.
type Browser struct {
	t       testing.TB
	client  *http.Client
	session string // URL
}

// Timeout is how long a script may run.
const Timeout = time.Minute

// Open starts Chromium. The test is in the end-to-end tier.
func Open(t testing.TB) *Browser {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	var found [2]string
	for i, name := range []string{"chromedriver", "chromium"} {
		path, err := exec.LookPath(name)
		tier.Require(t, name, err == nil, ".ci/browser")
		found[i] = path
	}
	b := &Browser{t: t, client: &http.Client{Timeout: 2 * Timeout}}
	t.Cleanup(b.client.CloseIdleConnections)
	driver := startDriver(t, found[0])
	var made struct{ SessionID string }
	b.session = driver + "/session"
	b.Call("POST", "", map[string]any{"capabilities": map[string]any{"alwaysMatch": map[string]any{
		"goog:loggingPrefs": map[string]any{"browser": "ALL"},
		"goog:chromeOptions": map[string]any{"binary": found[1], "args": []string{
			"--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--no-first-run",
			"--disable-background-networking", "--disable-component-update", "--disable-sync", "--user-data-dir=" + t.TempDir(),
		}},
	}}}, &made)
	b.session += "/" + made.SessionID
	t.Cleanup(func() { b.Call("DELETE", "", nil, nil) })
	b.Call("POST", "/timeouts", map[string]any{"script": Timeout.Milliseconds()}, nil)
	return b
}

// startDriver starts chromedriver on a free port and returns its URL. With --port=0 it would take a port that is free for IPv6, and
// end if another test has that port for IPv4.
func startDriver(t testing.TB, path string) string {
	t.Helper()
	cmd := exec.Command(path, "--port="+servertest.FreePort(t))
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill() // it may have ended
		cmd.Wait()         // killed
	})
	port := regexp.MustCompile(`successfully on port (\d+)`)
	var printed []string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		printed = append(printed, lines.Text())
		if m := port.FindStringSubmatch(lines.Text()); m != nil {
			return "http://127.0.0.1:" + m[1]
		}
	}
	t.Fatalf("chromedriver did not print its port: %q", printed)
	return ""
}

// Call sends a WebDriver command, and decodes its result into value unless that is nil.
func (b *Browser) Call(method, path string, body, value any) {
	b.t.Helper()
	var payload bytes.Buffer
	if method == "POST" {
		if body == nil {
			body = struct{}{}
		}
		if err := json.NewEncoder(&payload).Encode(body); err != nil {
			b.t.Fatal(err)
		}
	}
	req, err := http.NewRequest(method, b.session+path, &payload)
	if err != nil {
		b.t.Fatal(err)
	}
	resp, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	var result struct{ Value json.RawMessage }
	if err := json.NewDecoder(resp.Body).Decode(&result); err != nil {
		b.t.Fatal(err)
	}
	if resp.StatusCode != http.StatusOK {
		b.t.Fatalf("%s %s: %s", method, path, result.Value)
	}
	if value != nil {
		if err := json.Unmarshal(result.Value, value); err != nil {
			b.t.Fatal(err)
		}
	}
}
