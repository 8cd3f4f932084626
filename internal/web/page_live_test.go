package web

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestPageIsLive tests that the page follows the server, or says that it does not.
func TestPageIsLive(t *testing.T) {
	tier.Need(t, tier.Full)
	b := openBrowser(t)
	for _, c := range []struct {
		name string
		test func(*testing.T, *browser)
	}{
		{"double click", testDoubleClick},
		{"reset from elsewhere", testResetFromElsewhere},
		{"hidden tabs", testHiddenTabs},
		{"server hangs or fails", testServerHangs},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, b) })
	}
	b.t = t
}

// clickMouse clicks an element with the mouse. count is 2 for the second click of a double click.
func (b *browser) clickMouse(selector string, count int) {
	b.t.Helper()
	at := run[[2]float64](b, `const e = document.querySelector(arguments[0]);
		e.scrollIntoView({ block: "center", behavior: "instant" });
		const box = e.getBoundingClientRect();
		return [box.x + box.width / 2, box.y + box.height / 2]`, selector)
	for _, kind := range []string{"mousePressed", "mouseReleased"} {
		b.devtools("Input.dispatchMouseEvent", map[string]any{"type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": count})
	}
}

func testDoubleClick(t *testing.T, b *browser) {
	h := b.visit(t)
	run[any](b, `const send = fetch;
		window.changes = [];
		window.fetch = (path, options) => {
			if (options.method !== "GET") changes.push(options.method + " " + path);
			return send(path, options);
		}`)
	sent := func(want string) {
		t.Helper()
		if got := run[string](b, `return changes.splice(0).join(", ")`); got != want {
			t.Errorf("the page sent %q, want %q", got, want)
		}
	}
	// The server responds between the two clicks.
	doubleClick := func(selector, done string) {
		t.Helper()
		b.clickMouse(selector, 1)
		b.await(done)
		b.clickMouse(selector, 2)
	}
	const add = "#add [type=submit]"

	h.addRule("drop after fetch name=first")
	run[any](b, `document.getElementById("rule").value = "drop after produce"; for (const _ of [1, 2]) document.querySelector(arguments[0]).click()`, add)
	b.await(`document.getElementById("rule").value === ""`)
	sent("POST /faults?beside=true")

	run[any](b, `document.getElementById("rule").value = "drop before produce"`)
	doubleClick(add, fmt.Sprintf(`%s === 3`, ruleCount))
	sent("POST /faults?beside=true")

	doubleClick("#rules [data-do=remove-rule]", fmt.Sprintf(`%s === 2`, ruleCount))
	sent("DELETE /faults/first")

	run[any](b, `document.querySelector("#topic-list [data-topic=orders]").click(); document.getElementById("write").parentNode.open = true`)
	doubleClick("#write [type=submit]", `document.getElementById("written").innerText.startsWith("Written")`)
	sent("POST /records/orders")

	doubleClick("#brokers button", `document.querySelector("#brokers button").innerText === "Start"`)
	sent("POST /brokers/1/stop")
	checkConsole(t, b)
}

func testResetFromElsewhere(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceExamples()
	b.await(rows + ` === 6 && document.querySelectorAll("#verdict .topic").length === 2`)
	h.do(httpCall{method: "POST", path: "/reset"})
	b.await(rows + ` === 0 && document.querySelectorAll("#verdict .topic").length === 0`)
	b.await(`!document.querySelector("[data-details=examples]").open`)
	checkConsole(t, b)
}

// openTab shows a new tab, which hides the others. The returned function closes it.
func (b *browser) openTab(url string) (closeTab func()) {
	b.t.Helper()
	var previous string
	var tab struct{ Handle string }
	b.call("GET", "/window", nil, &previous)
	b.call("POST", "/window/new", map[string]any{"type": "tab"}, &tab)
	b.call("POST", "/window", map[string]any{"handle": tab.Handle}, nil)
	b.open(url)
	return func() {
		b.call("DELETE", "/window", nil, nil)
		b.call("POST", "/window", map[string]any{"handle": previous}, nil)
	}
}

func testHiddenTabs(t *testing.T, b *browser) {
	h := b.visit(t)
	h.produceExamples()
	b.await(rows + ` === 6`)
	url := run[string](b, `window.oldest = document.querySelector("#batches > li:last-child");
		window.titles = [];
		document.addEventListener("visibilitychange", () => titles.push(document.title));
		return location.href`)
	func() {
		for range 6 { // a browser opens six connections to a server
			defer b.openTab(url)() // all stay open until the batch is written
			b.await(isLive)
		}
		h.produceNonidempotent(1)
		b.await(rows + ` === 7`)
	}()
	b.await(isLive + ` && ` + rows + ` === 7 && oldest.isConnected && titles[0] === "Paused – Fencepost" && document.title !== titles[0]`)

	closeTab := b.openTab("about:blank")
	h.journal.Reset()
	h.produceNonidempotent(9) // more events than before the reset
	closeTab()
	b.await(rows + ` === 9 && !document.getElementById("batches").innerText.includes("orders")`)
	checkConsole(t, b)
}

// testServerHangs keeps the event stream open, as a suspended process does.
func testServerHangs(t *testing.T, b *browser) {
	const banner = `document.getElementById("gone").innerText`
	h := newHarness(t)
	var hangs, fails atomic.Bool
	resumed, resume := context.WithCancel(t.Context())
	defer resume()
	b.visitServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hangs.Load() {
			<-resumed.Done()
		}
		if fails.Load() && r.URL.Path == "/faults" {
			(&Error{Status: http.StatusInternalServerError, Message: "no <b>rules</b>"}).write(w)
			return
		}
		h.server.handler.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { h.server.Shutdown(t.Context()) }) // only event streams are open
	hangs.Store(true)
	b.await(banner + `.startsWith("The broker does not respond.")`)
	h.produceNonidempotent(1)
	resume()
	b.await(banner + ` === "" && ` + rows + ` === 1`)

	fails.Store(true)
	h.produceNonidempotent(1)
	b.await(banner + ` === "The page is not up to date: no <b>rules</b>"`)
	fails.Store(false)
	h.produceNonidempotent(1)
	b.await(banner + ` === ""`)
}
