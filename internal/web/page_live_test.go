package web

import (
	"fmt"
	"testing"
)

// TestPageIsLive tests that the page follows the server, or says that it does not.
func TestPageIsLive(t *testing.T) {
	b := openBrowser(t)
	for _, c := range []struct {
		name string
		test func(*testing.T, *browser)
	}{
		{"double click", testDoubleClick},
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
	sent("POST /faults")

	run[any](b, `document.getElementById("rule").value = "drop before produce"`)
	doubleClick(add, fmt.Sprintf(`%s === 3`, ruleCount))
	sent("POST /faults")

	doubleClick("#rules [data-do=remove-rule]", fmt.Sprintf(`%s === 2`, ruleCount))
	sent("DELETE /faults/first")

	run[any](b, `document.querySelector("#topic-list [data-topic=orders]").click(); document.getElementById("write").parentNode.open = true`)
	doubleClick("#write [type=submit]", `document.getElementById("written").innerText.startsWith("Written")`)
	sent("POST /records/orders")

	doubleClick("#brokers button", `document.querySelector("#brokers button").innerText === "Start"`)
	sent("POST /brokers/1/stop")
	checkConsole(t, b)
}
