package web

import (
	"encoding/base64"
	"fmt"
	"os"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/testkit/webdriver"
)

// A browser is a headless Chromium.
type browser struct {
	t    testing.TB
	call func(method, path string, body, value any)
}

// browserTimeout is how long a script may run. await waits half as long.
const browserTimeout = webdriver.Timeout

func openBrowser(t testing.TB) *browser {
	t.Helper()
	return &browser{t, webdriver.Open(t).Call}
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.call("POST", "/url", map[string]any{"url": url}, nil)
}

// run runs a script in the page and returns its result.
func run[T any](b *browser, script string, args ...any) (value T) {
	b.t.Helper()
	b.call("POST", "/execute/sync", map[string]any{"script": script, "args": append([]any{}, args...)}, &value)
	return value
}

// await waits until a JavaScript expression is true. If it takes too long, the test fails and prints
// the text of the page.
func (b *browser) await(expression string) {
	b.t.Helper()
	const script = `
		const done = arguments[arguments.length - 1], end = Date.now() + arguments[0];
		const holds = () => { try { return %s; } catch { return false; } };
		const look = () => {
			if (holds()) done("");
			else if (Date.now() > end) done(document.body.innerText);
			else setTimeout(look, 20);
		};
		look();`
	var shown string
	b.call("POST", "/execute/async", map[string]any{
		"script": fmt.Sprintf(script, expression), "args": []any{browserTimeout.Milliseconds() / 2},
	}, &shown)
	if shown != "" {
		b.t.Fatalf("still false: %s\nthe page shows\n%s", expression, shown)
	}
}

// says waits until a selector has n elements, and compares their texts with a saved copy. It is for the sentences of the verdict.
// The selector, or an earlier wait, must rule out every earlier state of the page.
func (b *browser) says(label, selector string, n int) {
	b.t.Helper()
	b.await(fmt.Sprintf(`(window.found = [...document.querySelectorAll(%q)].map((e) => e.innerText || e.textContent)).length === %d`, selector, n))
	savedtext.Check(b.t, label, run[string](b, `return found.map((text) => text.replace(/\s+/g, " ").trim()).join("\n")`))
}

// looks waits until the verdict has a look, such as good.
func (b *browser) looks(look string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`document.getElementById("verdict").className === %q`, look))
}

// press presses a key, such as "\uE007" for Enter.
func (b *browser) press(key string) {
	b.t.Helper()
	b.call("POST", "/actions", map[string]any{"actions": []any{map[string]any{
		"type": "key", "id": "keyboard", "actions": []any{map[string]any{"type": "keyDown", "value": key}, map[string]any{"type": "keyUp", "value": key}},
	}}}, nil)
}

// devtools sends a command of the Chrome DevTools protocol.
func (b *browser) devtools(command string, params map[string]any) {
	b.t.Helper()
	b.call("POST", "/goog/cdp/execute", map[string]any{"cmd": command, "params": params}, nil)
}

// resize changes the size of the window.
func (b *browser) resize(width, height int) {
	b.t.Helper()
	b.devtools("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
	b.await(fmt.Sprintf("innerWidth === %d", width))
}

// screenshot saves a PNG file.
func (b *browser) screenshot(file string) {
	b.t.Helper()
	var shot string
	b.call("GET", "/screenshot", nil, &shot)
	png, err := base64.StdEncoding.DecodeString(shot)
	if err == nil {
		err = os.WriteFile(file, png, 0o644)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// consoleErrors returns the new messages of the browser's console, such as violations of contentPolicy.
func (b *browser) consoleErrors() (all []string) {
	b.t.Helper()
	var entries []struct{ Level, Message string }
	b.call("POST", "/se/log", map[string]any{"type": "browser"}, &entries)
	for _, e := range entries {
		all = append(all, e.Level+": "+e.Message)
	}
	return all
}
