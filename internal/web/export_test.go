package web

import (
	"path/filepath"
	"testing"
)

// A Browser is for the tests of the page with a whole broker, which this package cannot import.
type Browser struct{ b *browser }

func OpenBrowser(t *testing.T) Browser { return Browser{openBrowser(t)} }

// Visit opens a page until the end of a test, which fails if the console has an error.
func (b Browser) Visit(t *testing.T, url string) {
	parent := b.b.t
	b.b.t = t
	t.Cleanup(func() {
		defer func() { b.b.t = parent }()
		checkConsole(t, b.b)
		b.b.open("about:blank")
	})
	b.b.consoleErrors() // of the previous test
	b.b.open(url)
	b.b.await(isLive)
}

func (b Browser) Await(expression string) {
	b.b.t.Helper()
	b.b.await(expression)
}

func (b Browser) Says(label, selector string, n int) {
	b.b.t.Helper()
	b.b.says(label, selector, n)
}

func (b Browser) Run(script string, args ...any) string {
	b.b.t.Helper()
	return run[string](b.b, script, args...)
}

func (b Browser) SetTimeZone(name string) {
	b.b.devtools("Emulation.setTimezoneOverride", map[string]any{"timezoneId": name})
}

func (b Browser) CheckLayout(name string) { checkLayout(b.b, name) }

// checkLayout checks that everything fits into a wide and a narrow window. It also saves screenshots.
func checkLayout(b *browser, name string) {
	for _, c := range []struct {
		name   string
		scheme string
		width  int
	}{{"light", "light", 1280}, {"dark", "dark", 1280}, {"narrow", "light", 380}, {"narrow-dark", "dark", 380}} {
		b.devtools("Emulation.setEmulatedMedia", map[string]any{"features": []map[string]any{{"name": "prefers-color-scheme", "value": c.scheme}}})
		b.resize(c.width, 900)
		if over := run[int](b, `return document.documentElement.scrollWidth - innerWidth`); over > 0 {
			b.t.Errorf("%s: the page is %d pixels wider than the window", c.name, over)
		}
		for _, e := range run[[]string](b, `return `+tooWide) {
			b.t.Errorf("%s: the content does not fit into %s", c.name, e)
		}
		if *screenshots != "" {
			b.resize(c.width, run[int](b, `return document.documentElement.scrollHeight`))
			b.screenshot(filepath.Join(*screenshots, name+"-"+c.name+".png"))
		}
	}
}
